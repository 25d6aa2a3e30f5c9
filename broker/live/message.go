package live

import (
	"encoding/binary"
	"strings"
	"time"

	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// A message on the peer link has a key, a slot and data. The key is the room. A newer message may replace an older one
// with the same key and slot.
//
//	live value  slot: name and user   data: uvarint, payload
//	cheers      slot: "" and node     data: id, age, then each name with its total
//
// The uvarint of a live value is twice its remaining lifetime in ms. One is added for a value that is sent when a node
// gets its first reader of the room. That reader gets it as a new subscriber does.

// PeerKey returns the key of a room's messages.
func PeerKey(k storage.RoomKey) string { return k.NS + "\x00" + k.Room }

// ParsePeerKey returns the room of a key.
func ParsePeerKey(key string) (k storage.RoomKey, ok bool) {
	ns, room, ok := strings.Cut(key, "\x00")
	return storage.RoomKey{NS: ns, Room: room}, ok
}

// Slot returns the slot of a live value.
func Slot(name, user string) string { return name + "\x00" + user }

// CountSlot returns the slot of a node's count of cheers.
func CountSlot(node string) string { return Slot("", node) }

// AppendValue encodes a live value with its remaining lifetime. initial marks a value for a node with its first reader.
func AppendValue(left time.Duration, initial bool, payload []byte) []byte {
	n := 2 * uint64(max(left.Milliseconds(), 0))
	if initial {
		n++
	}
	return append(binary.AppendUvarint(make([]byte, 0, binary.MaxVarintLen64+len(payload)), n), payload...)
}

// Encode encodes a count.
func (n *Count) Encode() []byte {
	age := 2 * n.age
	if n.initial {
		age++
	}
	b := binary.AppendUvarint(binary.AppendUvarint(nil, n.id), age)
	for name, count := range n.names {
		b = binary.AppendUvarint(wire.AppendSized(b, name), count)
	}
	return b
}

// Message is a message of another node.
type Message struct {
	Value   publish.Live
	Left    uint64 // remaining lifetime of Value in ms, 0 = it has ended
	Initial bool   // Value was there before this node had readers

	Count *Count // cheers, nil = a live value
	Node  string // that sent Count
}

// Decode reads a message. ok is false for names that no client could have sent: they become topics, and clients close
// the connection on a malformed one (MQTT 5, 1.5.4).
func Decode(key, slot string, data []byte) (m Message, ok bool) {
	room, ok1 := ParsePeerKey(key)
	name, user, ok2 := strings.Cut(slot, "\x00")
	if !ok1 || !ok2 || !topic.ValidNamespace(room.NS) || !topic.IsRoom(room.Room) {
		return m, false
	}
	if name == "" {
		n, ok := decodeCount(data)
		return Message{Value: publish.Live{Room: room}, Count: &n, Node: user}, ok
	}
	number, size := binary.Uvarint(data)
	if size <= 0 || !topic.ValidType(name) || !topic.IsSender(user) {
		return m, false // from a node with a newer version
	}
	value := publish.Live{Room: room, Name: name, User: user, Payload: data[size:]}
	return Message{Value: value, Left: number / 2, Initial: number%2 == 1}, true
}

func decodeCount(b []byte) (n Count, ok bool) {
	r := wire.Reader{Rest: b}
	n = Count{id: r.Uvarint(), names: map[string]uint64{}}
	age := r.Uvarint()
	n.age, n.initial = age/2, age%2 == 1
	for !r.Bad && len(r.Rest) > 0 && len(n.names) <= maxNames {
		name := string(r.Sized())
		if n.names[name] = r.Uvarint(); !topic.ValidType(name) {
			return n, false
		}
	}
	return n, r.End()
}
