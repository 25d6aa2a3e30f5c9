// Package chat has what tests of whole nodes share: topics and payloads of rooms, calls over MQTT and HTTP, and checks
// of what a client gets.
package chat

import (
	"strings"
	"sync/atomic"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
)

// EachFlavour runs f in simulated time for each MQTT version over TCP and WebSocket, each time with a new node.
func EachFlavour(t *testing.T, f func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour), set ...string) {
	t.Helper()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) { f(t, testcluster.Start(t, testcluster.Options{Set: set}), as) })
	}
}

// OneAndThree runs f in simulated time on one node and on three nodes, with the options o.
func OneAndThree(t *testing.T, o testcluster.Options, f func(t *testing.T, nodes []*testcluster.Node)) {
	t.Helper()
	sim.Run(t, "1", func(t *testing.T) { f(t, []*testcluster.Node{testcluster.Start(t, o)}) })
	sim.Run(t, "3", func(t *testing.T) { f(t, testcluster.StartCluster(t, 3, 0, o).Nodes) })
}

// Room returns a room name that only this test uses.
func Room(t testing.TB) string {
	return "r." + strings.NewReplacer("/", ".", " ", "_").Replace(t.Name())
}

// SendTopic returns the topic for publishing to a room.
func SendTopic(room string) string { return "chat/rooms/" + room + "/send" }

// MsgFilter returns the filter for all messages of a room.
func MsgFilter(room string) string { return "chat/rooms/" + room + "/msg/#" }

// RoomKey returns the key of a room in the store.
func RoomKey(room string) storage.RoomKey { return storage.RoomKey{NS: "chat", Room: room} }

// SessionID returns the id of a device's session in the store.
func SessionID(user, client string) storage.SessionID {
	return storage.SessionID{NS: "chat", User: user, Client: client}
}

// HeadSeq returns the number of the newest entry of a room. It is 0 if there is no such room.
func HeadSeq(t testing.TB, n *testcluster.Node, room string) uint64 {
	t.Helper()
	r, err := n.Store().Room(RoomKey(room))
	if err != nil {
		t.Fatal(err)
	}
	if r == nil {
		return 0
	}
	return r.Head.Seq
}

// V5Reason returns reason for a v5 client. Other clients get no DISCONNECT, and V5Reason returns 0.
func V5Reason(as mqtttest.Flavour, reason byte) byte {
	if as.Version == mqtttest.V5 {
		return reason
	}
	return 0
}

// Disk is a disk whose free space a test sets.
type Disk struct{ Free atomic.Uint64 }

// Usage is for testcluster.Options.
func (d *Disk) Usage(string) (free, total uint64, err error) { return d.Free.Load(), 100 << 30, nil }
