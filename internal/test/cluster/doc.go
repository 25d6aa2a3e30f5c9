// Package cluster tests several nodes from outside, over MQTT and HTTP. In the files fault_*, nodes lose their network,
// power, disk or time in simulated time. Package chaos does that with real processes.
package cluster
