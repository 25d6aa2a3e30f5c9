// Package limit has the names and values of the limits, and counts the refusals of each. The name of a limit is its
// configuration key. It is part of the refusal, and a label of the metrics.
package limit

import "sync/atomic"

// Key identifies a limit. The zero value stands for no limit.
type Key uint8

// The limits, in the order of the documentation.
const (
	None Key = iota
	Message
	Packet
	ConnectPacket
	AckWait
	InFlight
	InFlightBytes
	PendingBytes
	OutboundBytes
	ConnectionBytes
	Window
	QoS0Lag
	QoS0LagTime
	Stalled
	RoomsPerUser
	Contacts
	ContactsPerDay
	RoomsPerDay
	ReportsPerDay
	SessionsPerUser
	SessionExpiry
	WillDelay
	FiltersPerSubscribe
	FiltersPerSession
	TopicLevels
	TopicLength
	ClientID
	StateKeys
	StateValue
	DiskFree
	Connections
	ConnectionsPerAddress
	ConnectRate
	ConnectQueue
	RegisterRate
	ConnectTimeout
	KeepaliveMin
	KeepaliveMax
	MessagesPerSecond
	BytesPerSecond
	KeyMessagesPerSecond
	KeyBytesPerSecond
	FloodRefusals
	RoomMessagesPerSecond
	RoomBytesPerSecond
	AddressMessagesPerSecond
	AddressBytesPerSecond
	PlainMessagesPerSecond
	PlainBytesPerSecond
	Retained
	RetainedBytes
	SharedGroups
	GuestSessions
	ConnectionsPerNamespace
	PlainMessage
	PlainFilters
	PlainSessions
	File
	FileBytesPerUser
	UploadsPerUser
	Uploads
	VisitorsPerHour
	VisitorMessage
	VisitorMessagesPerMinute
	VisitorFileBytes
	Tickets
	end
)

var names = [end]string{
	Message: "message", Packet: "packet", ConnectPacket: "connect_packet", AckWait: "ack_wait", InFlight: "in_flight",
	InFlightBytes: "in_flight_bytes", PendingBytes: "pending_bytes", OutboundBytes: "outbound_bytes",
	ConnectionBytes: "connection_bytes", Window: "window", QoS0Lag: "qos0_lag", QoS0LagTime: "qos0_lag_time", Stalled: "stalled",
	RoomsPerUser: "rooms_per_user", Contacts: "contacts", ContactsPerDay: "contacts_per_day", RoomsPerDay: "rooms_per_day",
	ReportsPerDay: "reports_per_day", SessionsPerUser: "sessions_per_user", SessionExpiry: "session_expiry", WillDelay: "will_delay",
	FiltersPerSubscribe: "filters_per_subscribe", FiltersPerSession: "filters_per_session", TopicLevels: "topic_levels",
	TopicLength: "topic_length", ClientID: "client_id", StateKeys: "state_keys", StateValue: "state_value", DiskFree: "disk_free",
	Connections: "connections", ConnectionsPerAddress: "connections_per_address", ConnectRate: "connect_rate",
	ConnectQueue: "connect_queue", FloodRefusals: "flood_refusals",
	RegisterRate: "register_rate", ConnectTimeout: "connect_timeout", KeepaliveMin: "keepalive_min", KeepaliveMax: "keepalive_max",
	MessagesPerSecond: "messages_per_second", BytesPerSecond: "bytes_per_second",
	KeyMessagesPerSecond: "key_messages_per_second", KeyBytesPerSecond: "key_bytes_per_second",
	RoomMessagesPerSecond: "room_messages_per_second", RoomBytesPerSecond: "room_bytes_per_second",
	AddressMessagesPerSecond: "address_messages_per_second", AddressBytesPerSecond: "address_bytes_per_second",
	PlainMessagesPerSecond: "plain_messages_per_second", PlainBytesPerSecond: "plain_bytes_per_second", Retained: "retained",
	PlainMessage: "plain_message", PlainFilters: "plain_filters", PlainSessions: "plain_sessions",
	RetainedBytes: "retained_bytes", SharedGroups: "shared_groups", GuestSessions: "guest_sessions",
	ConnectionsPerNamespace: "connections_per_namespace",

	File: "file", FileBytesPerUser: "file_bytes_per_user", UploadsPerUser: "uploads_per_user", Uploads: "uploads",
	VisitorsPerHour: "visitors_per_hour", VisitorMessage: "visitor_message", VisitorMessagesPerMinute: "visitor_messages_per_minute",
	VisitorFileBytes: "visitor_file_bytes", Tickets: "tickets",
}

// prefix is the common prefix of the configuration keys.
const prefix = "limits."

// String returns the configuration key, "" for None.
func (k Key) String() string {
	if k == None || k >= end {
		return ""
	}
	return prefix + names[k]
}

// Keys returns all limits.
func Keys() []Key {
	all := make([]Key, 0, end-1)
	for k := None + 1; k < end; k++ {
		all = append(all, k)
	}
	return all
}

var byName = func() map[string]Key {
	m := make(map[string]Key, end)
	for _, k := range Keys() {
		m[k.String()] = k
	}
	return m
}()

// Named returns the limit with a configuration key, or None.
func Named(key string) Key { return byName[key] }

// Refusals counts for each limit how often it refused, delayed, cut or ended something. It is safe for concurrent use.
// A nil Refusals counts nothing.
type Refusals struct {
	n       [end]atomic.Uint64
	victims victims
}

// Add increments the counter of a limit. It ignores None.
func (r *Refusals) Add(k Key) {
	if r != nil && k != None && k < end {
		r.n[k].Add(1)
	}
}

// Count returns the count of a limit.
func (r *Refusals) Count(k Key) uint64 {
	if r == nil || k >= end {
		return 0
	}
	return r.n[k].Load()
}
