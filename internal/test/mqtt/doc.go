// Package mqtt tests what MQTT clients see of whole nodes: connections, sessions, delivery and limits. Some tests also
// run on three nodes. The files plain_* test plain topics.
package mqtt
