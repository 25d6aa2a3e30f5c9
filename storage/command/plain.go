package command

import (
	"slices"

	"github.com/madang-chat/madang/internal/wildcard"
)

// PlainUser stands before the user's name in the id of a session that only plain topics use. All guests share the empty
// name.
const PlainUser = "plain~"

// Owner identifies the connection that owns a stored session.
type Owner struct {
	Session SessionID `cbor:"1,keyasint"`
	Epoch   uint64    `cbor:"2,keyasint"`
}

func (o *Owner) known() bool { return validSession(o.Session) && o.Epoch > 0 }

// PlainPublish appends a message to the log of plain topics.
type PlainPublish struct {
	Topic      string `cbor:"1,keyasint"`
	Payload    []byte `cbor:"2,keyasint,omitempty"`
	QoS        byte   `cbor:"3,keyasint,omitempty"`
	Retain     bool   `cbor:"4,keyasint,omitempty"`
	Expiry     uint32 `cbor:"5,keyasint,omitempty"` // seconds, 0 = none
	Properties []byte `cbor:"6,keyasint,omitempty"` // encoded properties of MQTT 5 that subscribers get
	Origin     string `cbor:"7,keyasint,omitempty"` // the publisher, for No Local

	// By and PacketID are set for QoS 2 from a stored session. Repeats of the packet id have no effect until
	// PlainComplete. From level 3 on, a repeat must also have the same content, and must not have IsFirst.
	By       *Owner `cbor:"8,keyasint,omitempty"`
	PacketID uint16 `cbor:"9,keyasint,omitempty"`

	MaxRetained uint64 `cbor:"10,keyasint,omitempty"` // retained values of all topics, 0 = no limit

	// Since level 3.
	MaxRetainedBytes uint64 `cbor:"20,keyasint,omitempty"` // 0 = no limit
	IsFirst          bool   `cbor:"21,keyasint,omitempty"` // with By: the PUBLISH had no DUP
}

func (c *PlainPublish) valid() bool {
	return wildcard.ValidTopic(c.Topic) && c.QoS <= 2 && (c.By == nil || c.By.known())
}

// PlainComplete records the PUBREL of a publisher, after which its packet id stands for a new message.
type PlainComplete struct {
	By       Owner  `cbor:"1,keyasint"`
	PacketID uint16 `cbor:"2,keyasint"`
}

func (c *PlainComplete) valid() bool { return c.By.known() }

// PlainSubscribe changes the filters of a stored session on plain topics. The Pos of a filter is the seq after which it
// begins. A filter that begins with $share/ makes the session a member of that group.
type PlainSubscribe struct {
	By     Owner          `cbor:"1,keyasint"`
	Add    []Subscription `cbor:"2,keyasint,omitempty"`
	Remove []string       `cbor:"3,keyasint,omitempty"`
}

func (c *PlainSubscribe) valid() bool {
	return c.By.known() && !slices.ContainsFunc(c.Add, func(s Subscription) bool {
		filter, _ := wildcard.CutShare(s.Filter)
		return !wildcard.ValidFilter(filter)
	})
}

// PlainDelivery is a message on its way to a subscriber.
type PlainDelivery struct {
	PacketID uint16   `cbor:"1,keyasint"`
	Seq      uint64   `cbor:"2,keyasint"`
	QoS      byte     `cbor:"3,keyasint"`
	Retain   bool     `cbor:"4,keyasint,omitempty"`
	Received bool     `cbor:"5,keyasint,omitempty"` // the PUBREC came: only the PUBREL may be sent again
	IDs      []uint32 `cbor:"6,keyasint,omitempty"` // subscription identifiers
	Topic    string   `cbor:"7,keyasint,omitempty"` // set for a retained value, which the log may no longer have
}

// RetainedScan is the position of a new subscription in the retained values.
type RetainedScan struct {
	Filter string `cbor:"1,keyasint"`
	From   string `cbor:"2,keyasint,omitempty"` // next topic
	Upto   uint64 `cbor:"3,keyasint"`           // values with a higher seq arrive from the log
}

// PlainProgress says what a session has received. All messages before Next are done, except those in Pending.
type PlainProgress struct {
	Next    uint64          `cbor:"1,keyasint"`
	Pending []PlainDelivery `cbor:"2,keyasint,omitempty"`
	Scans   []RetainedScan  `cbor:"3,keyasint,omitempty"`
}

// PlainSave stores the progress of a session.
type PlainSave struct {
	By       Owner          `cbor:"1,keyasint"`
	Progress *PlainProgress `cbor:"2,keyasint,omitempty"` // nil for a session that ends with its connection
	Done     []uint64       `cbor:"3,keyasint,omitempty"` // numbers of assignments that the client has acknowledged

	// Unsent is set when a member of a group ends its connection: it was sent no assignment from this number on.
	Unsent uint64 `cbor:"4,keyasint,omitempty"`

	// Denied has the assignments that the client may not read. They return to their groups, which assign nothing more to this
	// connection until Allowed names them.
	Denied  []uint64 `cbor:"5,keyasint,omitempty"`
	Allowed []string `cbor:"6,keyasint,omitempty"`

	// Bind is the number of an assignment at QoS 2. The connection is about to send those up to it, so no other member may get
	// them. Without Result.Present they have returned to their groups before, and must not be sent.
	Bind uint64 `cbor:"7,keyasint,omitempty"`
}

func (c *PlainSave) valid() bool { return c.By.known() }

// PlainTrim removes messages from the log of plain topics, and retained values that have expired. With Result.Present,
// backlogs of groups still name removed messages, and the command must be repeated.
type PlainTrim struct {
	Upto    uint64   `cbor:"1,keyasint,omitempty"` // seq of a stored message
	Forced  bool     `cbor:"2,keyasint,omitempty"` // a limit removes them, although a session may need them
	Expired []string `cbor:"3,keyasint,omitempty"` // topics
}

func (c *PlainTrim) valid() bool { return true }

// PlainCount counts the bytes of some retained values that were stored before level 3. With Result.Present, more are left.
type PlainCount struct{}

func (c *PlainCount) valid() bool { return true }

// PlainDrain lets a shared group that is behind read the next part of the log.
type PlainDrain struct {
	Group string `cbor:"1,keyasint"`
}

func (c *PlainDrain) valid() bool { return true }

// PlainEvict is a forced PlainTrim that keeps some messages, and records which sessions lose theirs. With Result.Present
// the command must be repeated.
type PlainEvict struct {
	Upto uint64      `cbor:"1,keyasint,omitempty"` // seq of a stored message
	Keep []uint64    `cbor:"2,keyasint,omitempty"` // seqs up to Upto that stay
	Free []uint64    `cbor:"3,keyasint,omitempty"` // seqs that an earlier command kept
	Lost []SessionID `cbor:"4,keyasint,omitempty"`
}

func (c *PlainEvict) valid() bool {
	return !slices.ContainsFunc(c.Lost, func(id SessionID) bool { return !validSession(id) })
}

// PlainForgetLoss deletes the record of a loss, after a client has received the CONNACK that declared it.
type PlainForgetLoss struct {
	By Owner `cbor:"1,keyasint"`
}

func (c *PlainForgetLoss) valid() bool { return c.By.known() }
