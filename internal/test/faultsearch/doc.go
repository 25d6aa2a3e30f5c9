// Package faultsearch looks for faults of the cluster. A seed chooses overlapping faults of links, disks, clocks and
// processes, while each node takes writes in simulated time. README.md lists the checks and the commands.
//
// Each operation of a node on its network, disk or logger is an event. Most faults are rules that delay some events.
// Begin to read at world.search, and then at the table in faults_test.go.
package faultsearch
