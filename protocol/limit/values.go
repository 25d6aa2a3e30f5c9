package limit

import "time"

// Limits contains the limits for clients, users and the node. For each of them, 0 = off.
type Limits struct {
	Message      int64         // size of one message in bytes
	Packet       int64         // size of any packet in bytes
	Connect      int64         // size of the CONNECT in bytes
	AckWait      time.Duration // a connection is closed if one of its publishes has no outcome after this time
	DedupeWindow time.Duration
	DedupeMin    int

	InFlight        int // publishes of one connection without an outcome
	InFlightBytes   int64
	PendingBytes    int64 // publishes of all connections without an outcome
	TailBytes       int64 // memory for the newest entries of all rooms together
	OutboundBytes   int64 // bytes in the send queues of all connections together
	ConnectionBytes int64 // bytes in the send queue of one connection
	Window          int   // unacknowledged deliveries of one connection
	QoS0Lag         int
	QoS0LagTime     time.Duration
	Stalled         time.Duration

	RoomsPerUser        int
	Contacts            int
	ContactsPerDay      int
	RoomsPerDay         int
	ReportsPerDay       int
	SessionsPerUser     int
	SessionExpiry       time.Duration
	FiltersPerSubscribe int
	FiltersPerSession   int
	TopicLevels         int
	TopicLength         int
	ClientID            int
	WillDelay           time.Duration
	StateKeys           int
	StateValue          int64

	DiskFree    int64 // below this free space the node accepts no writes
	DiskReserve int64 // size of a file that the node deletes when the disk is full, to gain space
	// DiskPatience is how long a write may take before the node stops taking part in the cluster.
	DiskPatience time.Duration

	Connections           int
	ConnectionsPerAddress int
	ConnectRate           int // new connections per second and address
	Connecting            int // CONNECTs that are handled at the same time
	ConnectQueue          int // CONNECTs that wait
	FloodRefusals         int // refused messages of a device before it is disconnected
	RegisterRate          int // registrations per second and address
	ConnectTimeout        time.Duration
	KeepaliveMin          time.Duration
	KeepaliveMax          time.Duration
	OfUser                Rate
	OfKey                 Rate // see RateOfKey
	OfRoom                Rate
	OfAddress             Rate
	OfPlain               Rate
	Retained              int
	RetainedBytes         int64
	SharedGroups          int
	GuestSessions         int
	PlainMessage          int64
	PlainFilters          int
	PlainSessions         int
	PlainLogAge           time.Duration
	PlainLogBytes         int64

	File             int64 // size of one file in bytes
	FileBytesPerUser int64
	UploadsPerUser   int // unfinished uploads of one user on this node
	Uploads          int // unfinished uploads on this node

	VisitorsPerHour          int   // new visitors from one address
	VisitorMessage           int64 // size of one message of a visitor in bytes
	VisitorMessagesPerMinute int
	VisitorFileBytes         int64 // size of all files of one visitor
	Tickets                  int   // tickets of a desk from which it accepts no new anonymous visitors

	ConnectionsPerNamespace int
}

// Rate limits what one user, room or address may send per second. 0 = off.
type Rate struct {
	Messages int
	Bytes    int64
}

// LargestMessage returns the size of the largest message of chat or plain topics, 0 = no limit.
func (l *Limits) LargestMessage() int64 {
	if l.Message <= 0 || l.PlainMessage <= 0 {
		return 0
	}
	return max(l.Message, l.PlainMessage)
}

// Fixed returns l. Its method value stands for limits that no reload changes.
func (l *Limits) Fixed() *Limits { return l }

// RateOfKey returns the rate of one API key in one namespace, which is never below that of a user.
func (l *Limits) RateOfKey() Rate {
	return Rate{Messages: higher(l.OfKey.Messages, l.OfUser.Messages), Bytes: higher(l.OfKey.Bytes, l.OfUser.Bytes)}
}

// higher returns the higher of two limits, where 0 means no limit.
func higher[N int | int64](a, b N) N {
	if a == 0 || b == 0 {
		return 0
	}
	return max(a, b)
}
