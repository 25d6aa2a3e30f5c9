// Package publish decides what a PUBLISH means: a message, a live value, a call, a read mark, a state value or a cheer.
// The broker and POST /publish ask it about every packet.
package publish

import (
	"bytes"
	"cmp"
	"encoding/json"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/identity"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// MaxLive is the largest payload of a live value, in bytes.
const MaxLive = 4096

// Packet is a PUBLISH packet, or a will, as input for the rules. The rules may keep references to its strings and
// payload.
type Packet struct {
	From     identity.Identity
	Device   string // client id
	Topic    string // alias resolved
	Payload  []byte
	CID      string // v5 user property
	Expiry   uint32 // v5 Message Expiry Interval, seconds
	Dup      bool
	PacketID uint16 // 0 for QoS 0
	Epoch    uint64 // of the stored session, 0 = none
	Will     bool   // of a CONNECT
}

// Plain is a message for a plain topic that came over HTTP.
type Plain struct {
	From    identity.Identity
	Device  string // client id, "" = none
	Topic   string
	Payload []byte
	QoS     byte
	Retain  bool

	// Properties of MQTT 5.
	PayloadFormat                           byte
	Expiry                                  uint32 // seconds
	ContentType, ResponseTopic, Correlation string
	User                                    map[string]string
}

// Action is the effect of a publish. Exactly one field is set, apart from Confirm.
type Action struct {
	Append *command.Append
	Live   *Live
	Call   *Call
	Mark   *command.MarkOf
	State  *command.SetState
	Cheer  *Cheer
	Piece  *Piece

	// Confirm is set if the node's own state speaks against Append or State. The caller must then call it first, and
	// may propose the command only if it returns nil. It blocks, and needs the payload. A will never has it.
	Confirm func() *problem.Problem
}

// Piece is a part of a message that grows.
type Piece struct {
	Room    storage.RoomKey
	Seq     uint64 // of the message; 0 = the payload is a writer's, and not parsed yet
	Payload []byte
}

// Streams has the messages that grow; *stream.Service implements it.
type Streams interface {
	Publish(id identity.Identity, room storage.RoomKey, payload []byte) error
	EachOpen(room storage.RoomKey, f func(*Piece) (more bool))
}

// Cheer is a reaction that is only counted, never stored.
type Cheer struct {
	Room storage.RoomKey
	Name string
}

// Live is a value that is sent to subscribers and never stored.
type Live struct {
	Room    storage.RoomKey
	Name    string
	User    string
	Payload []byte
}

// Call is an rpc: its method and the unparsed payload.
type Call struct {
	Method  string
	Payload []byte
}

// Posting holds the rules for messages, which HTTP and MQTT share. Its errors are of type *problem.Problem.
type Posting interface {
	// MayPost returns why id may not post to the room, whatever the message; nil if it may.
	MayPost(id identity.Identity, room string) error
	// DraftState returns the command that sets a state value. An empty payload deletes the key. Of opt it uses only the
	// expiry, which it refuses, because state values do not expire.
	DraftState(id identity.Identity, room, key string, payload []byte, opt envelope.Options) (*command.SetState, error)
	// ParseMark parses a read mark.
	ParseMark(id identity.Identity, room string, payload []byte) (command.MarkOf, error)
	// DraftBroadcast returns the command of a broadcast.
	DraftBroadcast(id identity.Identity, typ string, payload []byte, opt envelope.Options) (*command.Append, error)
	// HoldState returns Action.Confirm for a state value.
	HoldState(id identity.Identity, cmd *command.SetState) (confirm func() *problem.Problem)
	// Prepare returns the command of a message, and its Action.Confirm. The command does not alias the payload.
	Prepare(
		id identity.Identity, room, typ string, payload []byte, opt envelope.Options,
	) (cmd *command.Append, confirm func() *problem.Problem, err error)
}

// Rules holds the rules for writing. Its fields must not change after the first use; Decide is safe for concurrent
// use.
type Rules struct {
	Access  access.Access
	Posting Posting
}

// Decide returns the effect of p, or why it is refused. It counts a message against the quota of its room, changes
// nothing else, and does not block.
func (r *Rules) Decide(p *Packet) (Action, *problem.Problem) {
	t, bad := topic.ParsePublish(p.Topic)
	if bad != nil {
		return Action{}, cmp.Or(guest.RefuseTopic(p.From), bad)
	}
	if t.Namespace != p.From.Namespace {
		return Action{}, problem.New(problem.Forbidden, "You are in namespace %s and may write only there.", p.From.Namespace)
	}
	if p.From.Visitor {
		if bad := access.CheckVisitorPublish(p.From, t, p.Will); bad != nil {
			return Action{}, bad
		}
	}
	if t.Kind == topic.RPC {
		return Action{Call: &Call{Method: t.Method, Payload: p.Payload}}, nil
	}
	if t.Kind != topic.Broadcast && !p.From.May(identity.ScopeSendAs) {
		return Action{}, problem.New(problem.Forbidden, "To write a service key needs the scope %s; this one has %s.", identity.ScopeSendAs, p.From.Scopes)
	}
	k := storage.RoomKey{NS: t.Namespace, Room: t.Room}
	switch t.Kind {
	case topic.Send:
		return r.send(p, k, t.Type)
	case topic.UserSend:
		if bad := guest.RefuseTopic(p.From); bad != nil {
			return Action{}, bad
		}
		k.Room = topic.DirectRoom(p.From.User, t.User)
		return r.send(p, k, t.Type)
	case topic.Broadcast:
		a, err := r.Posting.DraftBroadcast(p.From, t.Type, p.Payload, envelope.Options{CID: p.CID, MessageExpiry: p.Expiry})
		return p.from(a, err)
	case topic.Live:
		return r.live(p, k, t)
	case topic.Piece:
		if p.Will {
			return Action{}, problem.New(problem.Unsupported, "A will cannot be a piece; a silent stream ends by itself.")
		}
		return Action{Piece: &Piece{Room: k, Payload: p.Payload}}, guest.RefuseTopic(p.From)
	case topic.Cheer:
		if bad := r.mayWriteLive(p.From, k); bad != nil {
			return Action{}, bad
		}
		return Action{Cheer: &Cheer{Room: k, Name: t.Name}}, nil
	case topic.State:
		s, err := r.Posting.DraftState(p.From, k.Room, t.Key, p.Payload, envelope.Options{MessageExpiry: p.Expiry})
		if err != nil {
			return Action{}, problem.From(err)
		}
		s.Session, s.Epoch = p.Device, p.Epoch
		if p.Will {
			return Action{State: s}, nil
		}
		return Action{State: s, Confirm: r.Posting.HoldState(p.From, s)}, nil
	case topic.Read:
		m, err := r.Posting.ParseMark(p.From, k.Room, p.Payload)
		if err != nil {
			return Action{}, problem.From(err)
		}
		return Action{Mark: &m}, nil
	default:
		if bad := guest.RefuseTopic(p.From); bad != nil {
			return Action{}, bad
		}
		return Action{}, problem.New(problem.Unsupported, "%s topics are not offered yet.", t.Kind)
	}
}

func (r *Rules) send(p *Packet, k storage.RoomKey, typ string) (Action, *problem.Problem) {
	opt := envelope.Options{CID: p.CID, MessageExpiry: p.Expiry, Will: p.Will}
	a, confirm, err := r.Posting.Prepare(p.From, k.Room, typ, p.Payload, opt)
	action, bad := p.from(a, err)
	action.Confirm = confirm
	return action, bad
}

// from makes the action of a drafted message. It adds the fields of the PUBLISH by which a duplicate is detected.
func (p *Packet) from(a *command.Append, err error) (Action, *problem.Problem) {
	if err != nil {
		return Action{}, problem.From(err)
	}
	a.Device, a.Epoch, a.Dup, a.PacketID = p.Device, p.Epoch, p.Dup, p.PacketID
	return Action{Append: a}, nil
}

func (r *Rules) live(p *Packet, k storage.RoomKey, t topic.Publish) (Action, *problem.Problem) {
	if bad := r.mayWriteLive(p.From, k); bad != nil {
		return Action{}, bad
	}
	if t.User != p.From.User {
		return Action{}, problem.New(problem.Forbidden, "The topic of a live value must end with the sender's name; yours is %s.", p.From.User)
	}
	if len(p.Payload) > MaxLive {
		return Action{}, problem.New(problem.TooLarge, "A live value has at most %d bytes, this one has %d.", MaxLive, len(p.Payload))
	}
	return Action{Live: &Live{Room: k, Name: t.Name, User: t.User, Payload: wholePayload(p.Payload)}}, nil
}

// mayWriteLive returns why id may not send live values and cheers to the room, nil if it may. A guest needs the right to
// post there.
func (r *Rules) mayWriteLive(id identity.Identity, k storage.RoomKey) *problem.Problem {
	if id.Guest {
		if err := r.Posting.MayPost(id, k.Room); err != nil {
			return problem.From(err)
		}
	}
	return r.Access.MayWriteLive(id, k)
}

// wholePayload returns a live value that every JSON parser accepts, if it is JSON at all; see text.WholeJSON.
func wholePayload(b []byte) []byte {
	if whole := text.WholeJSON(b); !bytes.Equal(whole, b) && json.Valid(b) {
		return whole
	}
	return b
}
