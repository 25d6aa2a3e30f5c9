// Package beforesend implements the before-send hook. It asks another program whether a message may be sent, and with
// which data.
//
//	reader ──> Queue ──> Client ──> a limited number of questions at once ──> receiver
//	            │                  (behind a circuit breaker)
//	            └── keeps the order of later messages; then the log
//
// The receiver is asked by a signed POST, in the same format as webhooks:
//
//	{"type":"message.before_send","timestamp":"..","namespace":"chat","data":{"room","from":{"user","name","guest"},"type","cid","target","data"}}
//
// It answers {"action":"allow"}, {"action":"deny","reason":".."} or {"action":"replace","data":..}. If the answer is
// late or invalid, the setting of the room decides whether the message is accepted, else the configuration.
//
// The receiver is a hooks.MessageHook (httpHook). A Go program can add another, which is asked first (SetProgram).
//
// The hook is asked about all messages and edits of users, whether they come by MQTT or HTTP. It is not asked about
// deletions, or about reactions that are one emoji. It is asked about a will when the client connects, because the log
// later publishes the will without asking.
//
// A repeated message is detected by the hash of the data that was sent, not of the replacement. Another answer of the
// hook therefore does not turn a repetition into a new message. The hook is not asked about a message whose cid already
// exists in the room, since that message was decided before.
package beforesend
