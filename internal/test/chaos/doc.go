// Package chaos tests whole clusters under load. Nodes crash, hang, lose their network, power, disk or time, and are
// replaced or restarted. Each test checks that all acknowledged messages exist and that every reader gets them.
//
// TestChaos... tests run processes, in network namespaces if the test may create them. TestCrash... tests run one node
// inside the test, on the wall clock: after a fault of its disk, Pebble's goroutines never end. Package faults has the
// tests in simulated time.
package chaos
