// Package chaos tests whole clusters under load. Nodes crash, hang, lose their network, power, disk or time, and are
// replaced or restarted. Each test checks that all acknowledged messages exist and that every reader gets them.
//
// TestCluster... tests run the nodes inside the test. TestChaos... tests run processes, in network namespaces if the
// test may create them.
package chaos
