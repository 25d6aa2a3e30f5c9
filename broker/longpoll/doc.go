// Package longpoll carries the bytes of MQTT in HTTP requests, for browsers behind a proxy that refuses WebSocket.
// web/client/src/http-socket.ts is its client.
//
// Every request is a POST to one path. Its body is one line, which the client's bytes may follow:
//
//	request                  body of the response
//	open                     the id of a new connection
//	send ID OFFSET, bytes    the number of bytes that the node has taken since the opening
//	read ID OFFSET           the node's bytes from OFFSET on; empty if none came within 25 s
//	close ID OFFSET, bytes   as for send; the connection ends once the node has taken these bytes
//
// A read acknowledges the bytes before its offset, and a send skips those that the node has already. So a client may
// repeat each request. Status 410 means that the connection has ended, or never existed.
//
// The id is a secret, and so stands in the body: proxies log URLs, and a header would need a CORS preflight. It also
// names the node that has the connection. Any other node forwards the request there.
//
// Each response is complete within 25 s, so a proxy may buffer it.
package longpoll
