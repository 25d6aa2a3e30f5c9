package leader_test

import (
	"log/slog"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/leader"
	"github.com/madang-chat/madang/storage/since"
)

// later is a node whose log time is two hours after its entries.
type later struct{ *node }

func (n later) LogTime() int64 { return n.node.LogTime() + (2 * time.Hour).Milliseconds() }

// The log of plain topics keeps what a session or a group needs, within its limits.
func TestPlainLogIsTrimmed(t *testing.T) {
	const size = 33 // of each message
	for name, c := range map[string]struct {
		filter           string
		qos              byte
		limits           leader.Retention
		trimmed, dropped uint64
	}{
		"a session":          {"t", 1, leader.Retention{}, 4, 0},
		"a session at QoS 0": {"t", 0, leader.Retention{}, 10, 0},
		"a group":            {"$share/g/t", 1, leader.Retention{}, 4, 0},
		"bytes":              {"t", 1, leader.Retention{Bytes: 3 * size}, 7, 3},
		"age":                {"$share/g/t", 1, leader.Retention{Age: time.Hour}, 10, 6},
	} {
		sim.Run(t, name, func(t *testing.T) {
			n := newNode(t)
			n.apply(&command.RaiseLevel{Level: since.Floor})
			for seq := range uint64(10) {
				if id := (storage.SessionID{NS: "chat", User: "ann"}); seq == 4 {
					taken := n.apply(&command.Take{Session: id, Node: "a", Boot: 1, Expiry: storage.NeverExpires})
					by := command.Owner{Session: id, Epoch: taken.Epoch()}
					n.apply(&command.PlainSubscribe{By: by, Add: []command.Subscription{{Filter: c.filter, QoS: c.qos, Pos: seq}}})
					n.apply(&command.Release{Session: id, Epoch: by.Epoch})
				}
				n.apply(&command.PlainPublish{Topic: "t", QoS: 1})
			}
			d := &leader.Duties{Store: n.s, Log: n, Cluster: later{n}, Logger: slog.New(slog.DiscardHandler)}
			d.PlainRetention = func() leader.Retention { return c.limits }
			n.run(d.Run)
			sim.Sleep(t, 5*time.Minute) // several passes
			if h := n.s.PlainHead(); h.Trimmed.Seq != c.trimmed || h.Dropped != c.dropped {
				t.Errorf("trimmed up to %d with %d dropped, want %d and %d", h.Trimmed.Seq, h.Dropped, c.trimmed, c.dropped)
			}
		})
	}
}
