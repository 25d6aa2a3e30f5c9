// Package transport moves bytes between MQTT clients and the broker: listeners for TCP and TLS, a WebSocket handler,
// and one connection type for all of them. It knows the fixed header of MQTT packets, and PUBACK, but no other part
// of MQTT.
//
// Outgoing bytes take the same path on every transport:
//
//	Queue ──> pending ──> [WebSocket frame] ──> [TLS record ──> sealed] ──> wire ──> one send or sendmsg
//	          (mu)                                  (mu)                   (wmu, or the background goroutine)
//
// Compressed packets join this path as finished frames (deflate_queue.go).
//
// Queue and Flush never wait for a client. When the socket is full, the Conn starts a temporary background goroutine.
// It owns wire, sends the rest as the client reads, and then calls the owner's callback. An idle Conn holds no buffer
// in either direction.
//
// Lock order within a Conn: wmu, then the lock inside tls.Conn, then mu. mu is held at most for a copy of bytes.
package transport
