package storage

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/madang-chat/madang/storage/command"
)

// withEntries returns a log with 9 entries. Session phone of node a has epoch 1 and is older than the entries.
func withEntries(t *testing.T) *testLog {
	t.Helper()
	l := newTestLog(t)
	l.boot("a")
	l.done(taking(phone, 60))
	for range 9 {
		l.done(say("r", "bob", "hi"))
	}
	return l
}

func TestPositions(t *testing.T) {
	for name, tc := range map[string]struct {
		first, then command.SavePositions
		want        uint64
	}{
		"moves the session":            {command.SavePositions{Pos: 4, Epoch: 1}, command.SavePositions{}, 4},
		"moves it on":                  {command.SavePositions{Pos: 4, Epoch: 1}, command.SavePositions{Pos: 6, Epoch: 1}, 6},
		"never back":                   {command.SavePositions{Pos: 4, Epoch: 1}, command.SavePositions{Pos: 3, Epoch: 1}, 4},
		"not beyond what is there":     {command.SavePositions{Pos: 4, Epoch: 1}, command.SavePositions{Pos: 10, Epoch: 1}, 4},
		"not for a take it has missed": {command.SavePositions{Pos: 4, Epoch: 0}, command.SavePositions{}, 0},
		"nor with a lower epoch":       {command.SavePositions{Pos: 4, Epoch: 1}, command.SavePositions{Pos: 5, Epoch: 0}, 4},
		"nor with one not given yet":   {command.SavePositions{Pos: 4, Epoch: 2}, command.SavePositions{}, 0},
		"another boot's":               {command.SavePositions{Boot: 2, Pos: 4, Epoch: 1}, command.SavePositions{}, 0},
		"another node's":               {command.SavePositions{Node: "b", Pos: 4, Epoch: 1}, command.SavePositions{}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			l := withEntries(t)
			for _, c := range []*command.SavePositions{&tc.first, &tc.then} {
				if c.Node == "" {
					c.Node = "a"
				}
				if c.Boot == 0 {
					c.Boot = 1
				}
				l.done(c)
			}
			if got := l.stored(phone).Pos; got != tc.want {
				t.Fatalf("place %d, want %d", got, tc.want)
			}
		})
	}
}

// A session that was taken after the node made its command does not skip the entries it missed.
func TestPositionsSkipNewerSessions(t *testing.T) {
	l := withEntries(t)
	l.done(&command.Release{Session: phone, Epoch: 1, Pos: 2})
	l.done(taking(phone, 60))
	l.done(&command.SavePositions{Node: "a", Boot: 1, Pos: 9, Epoch: 1})
	if got := l.stored(phone).Pos; got != 2 {
		t.Fatalf("place %d, want 2", got)
	}
	l.done(&command.SavePositions{Node: "a", Boot: 1, Pos: 9, Epoch: 2})
	if got := l.stored(phone).Pos; got != 9 {
		t.Fatalf("place %d, want 9", got)
	}
}

func TestPositionsOfEndedBoot(t *testing.T) {
	l := withEntries(t)
	l.done(&command.SavePositions{Node: "a", Boot: 1, Pos: 3, Epoch: 1})
	l.now += 7
	l.boot("a")
	l.as("b", &command.SavePositions{Node: "a", Boot: 1, Pos: 9, Epoch: 1})
	sess := l.stored(phone)
	if sess.Pos != 3 || sess.Connected || sess.EndedAt != l.now {
		t.Fatalf("%+v", sess)
	}
}

func TestLags(t *testing.T) {
	l := withEntries(t)
	l.done(&command.SavePositions{
		Node: "a", Boot: 1, Pos: 9, Epoch: 1, Lags: []command.LagOf{
			{Session: phone, Epoch: 1, Room: "r", Seq: 5}, {Session: phone, Epoch: 1, Room: "s", Seq: 1}, {Session: phone, Epoch: 2, Room: "t", Seq: 1}, {Session: SessionID{NS: "chat", User: "bob"}, Epoch: 1, Room: "r", Seq: 1},
		},
	})
	sess := l.stored(phone)
	if d := cmp.Diff([]command.RoomSeq{{Room: "r", Seq: 5}, {Room: "s", Seq: 1}}, sess.Lag); d != "" || sess.Pos != 9 {
		t.Fatalf("place %d, lag (-want +got):\n%s", sess.Pos, d)
	}
	l.done(&command.SavePositions{Node: "a", Boot: 1, Lags: []command.LagOf{{Session: phone, Epoch: 1, Room: "r", Seq: 7}, {Session: phone, Epoch: 1, Room: "s", Seq: 0}}})
	sess = l.stored(phone)
	if d := cmp.Diff([]command.RoomSeq{{Room: "r", Seq: 7}}, sess.Lag); d != "" || sess.Pos != 9 {
		t.Fatalf("place %d, lag (-want +got):\n%s", sess.Pos, d)
	}
	l.done(&command.Release{Session: phone, Epoch: 1})
	l.done(&command.SavePositions{Node: "a", Boot: 1, Lags: []command.LagOf{{Session: phone, Epoch: 1, Room: "r", Seq: 9}}})
	if d := cmp.Diff([]command.RoomSeq{{Room: "r", Seq: 7}}, l.stored(phone).Lag); d != "" {
		t.Fatalf("lag after the release (-want +got):\n%s", d)
	}
}

func TestReleaseStoresPosition(t *testing.T) {
	for name, tc := range map[string]struct {
		c     command.Release
		place uint64
		lag   []command.RoomSeq
	}{
		"further":         {command.Release{Pos: 8}, 8, nil},
		"further back":    {command.Release{Pos: 2, Lag: []command.RoomSeq{{Room: "s", Seq: 3}}}, 2, []command.RoomSeq{{Room: "s", Seq: 3}}},
		"beyond the end":  {command.Release{Pos: 99}, 9, nil},
		"as stored":       {command.Release{}, 5, []command.RoomSeq{{Room: "r", Seq: 4}}},
		"as stored, more": {command.Release{Lag: []command.RoomSeq{{Room: "r", Seq: 0}, {Room: "s", Seq: 3}}}, 5, []command.RoomSeq{{Room: "s", Seq: 3}}},
	} {
		t.Run(name, func(t *testing.T) {
			l := withEntries(t)
			l.done(&command.SavePositions{Node: "a", Boot: 1, Pos: 5, Epoch: 1, Lags: []command.LagOf{{Session: phone, Epoch: 1, Room: "r", Seq: 4}}})
			tc.c.Session, tc.c.Epoch = phone, 1
			l.done(&tc.c)
			l.done(&command.SavePositions{Node: "a", Boot: 1, Pos: 9, Epoch: 1})
			sess := l.stored(phone)
			if d := cmp.Diff(tc.lag, sess.Lag); d != "" || sess.Pos != tc.place || sess.Connected || sess.EndedAt != l.now {
				t.Fatalf("%+v, want place %d, lag (-want +got):\n%s", sess, tc.place, d)
			}
		})
	}
}

// A session that moves to another node keeps the common position of its old node at that time.
func TestPositionOnAnotherNode(t *testing.T) {
	l := withEntries(t)
	l.boot("b")
	l.done(&command.SavePositions{Node: "a", Boot: 1, Pos: 5, Epoch: 1})
	l.as("b", &command.Take{Session: phone, Node: "b", Boot: 1, Expiry: 60})
	l.done(&command.SavePositions{Node: "a", Boot: 1, Pos: 9, Epoch: 2})
	if sess := l.stored(phone); sess.Pos != 5 || sess.Node != "b" || sess.Epoch != 2 || !sess.Connected {
		t.Fatalf("%+v", sess)
	}
}

// One command moves any number of live sessions.
func TestPositionsWriteOneKey(t *testing.T) {
	l := withEntries(t)
	cost := func() uint64 {
		before := l.s.Stats().BatchKeys
		l.done(&command.SavePositions{Node: "a", Boot: 1, Pos: l.s.Pos(), Epoch: l.s.current().Epoch})
		return l.s.Stats().BatchKeys - before
	}
	one := cost()
	for i := range 500 {
		l.done(taking(SessionID{NS: "chat", User: "ann", Client: fmt.Sprint(i)}, 60))
	}
	if many := cost(); many != one {
		t.Fatalf("%d keys with 501 sessions, %d with one", many, one)
	}
}
