// Package api serves /api/v1 over HTTP. Package api/ops serves the listener for operators.
//
//	request ─> Front: Host is this node's? ─> /mqtt: WebSocket; /mqtt/http: package longpoll
//	                                       ─> everything else:
//	           headers, CORS ─> recover ─> known path and method? ─> node ready? (held up to 5 s)
//	        ─> huma: authentication ─> quota ─> params and body ─> calls.Calls ─> JSON or a problem (RFC 9457)
//
// Package calls implements the calls, also for MQTT. Most routes come from its table (calls.go). This package adds what
// is specific to HTTP: headers, sizes of bodies, time limits, and the memory of all requests together (budget.go).
//
// Every refusal is application/problem+json, also for an unknown path. Only requests that net/http cannot parse (400,
// 417, 431, 501, 505) are answered by net/http itself.
//
// A request without the header Authorization comes from a guest, who may read where guests are allowed, and may not
// write.
//
// OpenAPIPath describes the routes for programs, and DocsPath for people. Both come from the same document. The tests
// compare every answer with it (conform_test.go).
package api
