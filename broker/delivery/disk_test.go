package delivery

import (
	"fmt"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// TestWorkerReadsNoFile lets an app open and a session resume on a store that has everything in files, and caches one room
// and no block. They get missed messages, heads, settings, presence and marks. Only other goroutines may read a file.
func TestWorkerReadsNoFile(t *testing.T) {
	disk := vfs.NewMem()
	var rooms []storage.RoomKey
	var before uint64
	t.Run("fill", func(t *testing.T) {
		r := openRig(t, storage.Options{FS: disk})
		r.apply(t, &command.RaiseLevel{Level: 2})
		rooms = r.joinRooms(t, 3, "ann", "bob")
		r.apply(t, &command.PutSettings{Key: storage.UserKey{NS: "chat", User: "ann"}, Set: []command.Attribute{{Name: "a", Value: []byte("1")}}})
		before = r.store.Pos()
		for _, k := range rooms { // entries 3 to 6
			for i := range 4 {
				m := message(fmt.Sprint(i))
				if m.Room = k; i < 2 {
					m.Collapse = "place"
				}
				r.apply(t, m)
			}
			r.apply(t, &command.Append{Room: k, From: command.Actor{User: "olga"}, Type: storage.TypeDelete, Target: 5, Tail: []byte(`,"target":5,"data":{}`)})
		}
	})
	const noCache = 1 - 48<<20 // the store adds the size of its memory tables
	var reads atomic.Int64
	r := openRig(t, storage.Options{Rooms: 1, CacheSize: noCache, FS: errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileReadAt {
			reads.Add(1)
			if stack := string(debug.Stack()); strings.Contains(stack, "(*worker).round") {
				t.Error("the worker reads a file:", stack)
			}
		}
		return nil
	}))})
	filters := []string{"chat/me/#", "chat/rooms/+/msg/#", "chat/rooms/+/head", "chat/users/+/inbox", "chat/users/ann/presence", "chat/rooms/room1/#"}
	sess := &storage.Session{Pos: before}
	for _, f := range filters {
		sess.Filters = append(sess.Filters, command.Subscription{Filter: f, QoS: 1})
	}
	for i, sess := range []*storage.Session{nil, sess} {
		c, conn := r.connect(t, mqtttest.V311, "ann", sess)
		expect := func(topics ...string) {
			t.Helper()
			want := map[string]bool{}
			for _, name := range topics {
				want["chat/"+name] = true
			}
			for len(want) > 0 {
				pk, err := mqtttest.ReadPacket(conn, mqtttest.V311)
				if err != nil {
					t.Fatal(err, want)
				}
				if pk.FixedHeader.Type == packets.Publish {
					delete(want, pk.TopicName)
				}
			}
		}
		first := []string{"me/settings", "rooms/room0/head", "rooms/room2/head", "rooms/room1/meta", "rooms/room1/presence", "users/ann/presence"}
		if sess == nil {
			for _, f := range filters {
				r.begin(t, c, f, 1)
			}
		} else {
			first = append(first, "rooms/room0/msg/text", "rooms/room2/msg/delete")
		}
		expect(first...)
		r.apply(t, &command.Marks{Marks: []command.MarkOf{{Room: rooms[1], User: "ann", Read: uint64(3 + i)}}})
		expect("me/read", "me/rooms")
		c.Unsubscribe(filters[len(filters)-1:])
		c.Detach(0)
	}
	if reads.Load() < 50 {
		t.Errorf("only %d reads came from files, so the test shows little", reads.Load())
	}
}
