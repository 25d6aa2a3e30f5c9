// Package faults tests whole nodes in simulated time, with the default timeouts. Nodes lose their network, power, disk
// or time, and are replaced or restarted. Package chaos does the same with real processes.
package faults
