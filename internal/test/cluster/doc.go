// Package cluster tests several nodes from outside, over MQTT and HTTP. It contains only tests.
package cluster
