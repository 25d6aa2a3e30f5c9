//go:build real

// Package interop tests whole nodes with independent clients: the mosquitto tools, the two Paho libraries for Go, and
// MQTT.js in Node and in a browser. The tests cannot control which packets these clients send, so each test follows a
// real use. The package contains only tests.
package interop
