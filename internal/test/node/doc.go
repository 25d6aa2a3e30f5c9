// Package node tests one node from outside, over MQTT and HTTP. Some tests also run on three nodes. It contains only tests.
package node
