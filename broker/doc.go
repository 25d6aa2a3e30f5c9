// Package broker serves MQTT. It accepts connections and keeps their sessions. It turns packets of clients into calls
// of hooks and commands for the log. Package delivery sends clients what their subscriptions cover.
//
// From mochi-mqtt it uses only the packet codec.
//
// # Goroutines
//
//	reader     one per connection: reads and decodes packets, checks them, proposes commands.
//	dispatcher one: takes the changes of Apply from the store's watcher and passes them to the workers of delivery.
//
// The path of a message is: reader -> log -> store -> dispatcher -> worker -> socket. Nothing in this package blocks
// Apply, and no reader waits for the socket of another connection.
//
// Lock order: Broker.mu before the lock of a client's Answers.
package broker
