// Package plain tests plain MQTT topics on whole nodes.
package plain
