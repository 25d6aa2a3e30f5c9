//go:build linux

// Package bench loads an MQTT broker and measures it: deliveries per second and per CPU-second, lost messages, order,
// latency and memory per connection.
//
// The load generator runs on the same machine as the broker, so it must use little CPU time. One goroutine drives all
// connections over plain TCP with one epoll. It reads packets into one shared buffer and parses them in place. A
// stamp at a known offset identifies each message. TLS and WebSocket connections use two goroutines each.
//
// Every MQTT broker can be measured, because the scenarios use only CONNECT, SUBSCRIBE and PUBLISH. The topics for
// publishing and for subscribing can differ. Latency is measured from the time at which a message was due, not from
// the time at which it was sent. Otherwise a broker that stops reading would seem fast.
package bench
