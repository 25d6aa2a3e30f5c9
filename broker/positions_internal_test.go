package broker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// savesOf returns the SavePositions commands that f has proposed, while the log answers with err.
func (r *rig) savesOf(err error, f func()) (out []*command.SavePositions) {
	r.log.mu.Lock()
	r.log.err, r.log.watch = err, func(cmd command.Command) {
		if p, ok := cmd.(*command.SavePositions); ok {
			out = append(out, p)
		}
	}
	r.log.mu.Unlock()
	f()
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	r.log.err, r.log.watch = nil, nil
	return out
}

func said(commands []*command.SavePositions) (out []string) {
	for _, c := range commands {
		for _, l := range c.Lags {
			out = append(out, fmt.Sprint(l.Session.User, " at ", l.Seq))
		}
		if c.Pos != 0 {
			out = append(out, fmt.Sprint("place ", c.Pos))
		}
	}
	return out
}

// withReader returns a rig with a reader that has a stored session. The reader has acknowledged the first message of
// room r and was sent n more.
func withReader(t *testing.T, n int) (r *rig, reader *client, k storage.RoomKey) {
	t.Helper()
	r, k = newRig(t), storage.RoomKey{NS: "chat", Room: "r"}
	alice := r.enter(t, mqtttest.V311, "alice", "", 0)
	r.keep = true
	reader, conn := r.connect(t, mqtttest.V311, "reader", "chat/rooms/r/msg/#", 1)
	receive := func() {
		t.Helper()
		say(t, alice, "hello")
		if pk, err := mqtttest.ReadPacket(conn, mqtttest.V311); err != nil || pk.FixedHeader.Type != packets.Publish {
			t.Fatal(pk.FixedHeader.Type, err)
		}
	}
	receive()
	reader.Acked(1)
	r.commitLags()
	for range n {
		receive()
	}
	sim.Eventually(t, "the worker knows all messages", func() bool { return r.b.pool.Dispatched() == r.b.cfg.Store.Pos() })
	return r, reader, k
}

// commitLags commits the lags of sessions, without the position that the other sessions have reached.
func (r *rig) commitLags() {
	r.b.commitPosition(r.b.pool.Dispatched(), position{epoch: math.MaxUint64})
}

// TestFailedLagIsCommittedAgain lets the commit of a lag fail. The lag must be committed again before the position is claimed.
// Otherwise a session that continues at the position would miss the unacknowledged messages. The same holds for the end
// of a lag.
func TestFailedLagIsCommittedAgain(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		r, reader, k := withReader(t, 1)
		pos := r.b.pool.Dispatched()
		var claimed position
		commit := func() { claimed = r.b.commitPosition(pos, claimed) }
		check := func(what string, err error, want ...string) {
			t.Helper()
			if got := said(r.savesOf(err, commit)); !slices.Equal(got, want) {
				t.Errorf("%s: %q, want %q", what, got, want)
			}
		}
		lag, place := "reader at 2", fmt.Sprint("place ", pos)
		lost := errors.New("no leader")
		check("without an outcome", lost, lag)
		check("again", lost, lag)
		check("taken", nil, lag, place)
		check("nothing new", nil)
		claimed.pos = 0
		check("the claim is lost", lost, place)
		check("and told again", nil, place)

		reader.Acked(2)
		check("acknowledged, without an outcome", lost, "reader at 0")
		check("taken", nil, "reader at 0")
		check("nothing new", nil)
		if _, found := reader.Replay(k, 3); !found {
			t.Error("the reader has no cursor")
		}
		check("a lag the log was told when it was asked for is over", nil, "reader at 0")
	})
}

// laterLog is a Log that answers only when the test says so.
type laterLog struct {
	mu      sync.Mutex
	waiting []laterCommand
}

type laterCommand struct {
	cmd  command.Command
	done func(command.Result, error)
}

func (l *laterLog) Propose(cmd command.Command, done func(command.Result, error)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiting = append(l.waiting, laterCommand{cmd, done})
}

func (l *laterLog) Space() <-chan struct{} { return nil }

// take returns the commands that wait for an answer.
func (l *laterLog) take() []laterCommand {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := l.waiting
	l.waiting = nil
	return all
}

// withLog returns a broker in which only the batched commits work.
func withLog(l command.Log) *Broker {
	b := &Broker{cfg: Config{Log: l}, marks: newWaitingMarks(), presence: presence.New("one", 1, 0)}
	b.ctx, b.cancel = context.WithCancel(context.Background())
	return b
}

// TestGatheredInPieces checks that batched changes are committed a few in one command, and the next command follows the
// outcome of the last. When the broker stops, all commands are proposed at once. A mark that may be lost is committed
// again with the next ones.
func TestGatheredInPieces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log laterLog
		b := withLog(&log)
		const all = 2*perCommand + 1
		user := func(i int) string { return fmt.Sprint("user", i) }
		sizes := func(commands []laterCommand) (out []int) {
			for _, c := range commands {
				switch c := c.cmd.(type) {
				case *command.Marks:
					out = append(out, len(c.Marks))
				case *command.Active:
					out = append(out, len(c.Users))
				}
			}
			return out
		}
		mark := func() {
			for i := range all {
				b.addMark(&command.MarkOf{Room: storage.RoomKey{NS: "chat", Room: "r"}, User: user(i), Read: 1})
			}
		}
		var running sync.WaitGroup
		for what, commit := range map[string]func(context.Context){
			"marks": func(ctx context.Context) { b.commitMarks(ctx, 0) },
			"times": func(ctx context.Context) { b.commitActive(ctx, true) },
		} {
			mark()
			for i := range all {
				b.presence.Connect(storage.SessionID{NS: "chat", User: user(i), Client: what}, false, time.Hour.Milliseconds())
			}
			running.Go(func() { commit(b.ctx) })
			for _, want := range []int{perCommand, perCommand, 1} {
				synctest.Wait()
				got := log.take()
				if n := sizes(got); !slices.Equal(n, []int{want}) {
					t.Fatalf("%s: commands of %d are under way, want one of %d", what, n, want)
				}
				got[0].done(command.Result{}, nil)
			}
			running.Wait()
		}
		mark()
		ended, cancel := context.WithCancel(b.ctx)
		cancel()
		for range 2 { // without an outcome they are committed again
			b.commitMarks(ended, 0)
			if n := sizes(log.take()); !slices.Equal(n, []int{perCommand, perCommand, 1}) {
				t.Errorf("when nobody waits: commands of %d", n)
			}
		}
	})
}

// TestMarksWaitByRoom checks when marks are committed: those of a room 1.1 s after its first, with those of the rooms
// that have waited for a second. Of each member the newest counts.
func TestMarksWaitByRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log laterLog
		b := withLog(&log)
		defer b.cancel()
		go b.commitMarksRegularly()
		began := time.Now()
		at := func(ms time.Duration) { sim.Sleep(t, time.Until(began.Add(ms*time.Millisecond))) }
		mark := func(room string, read, delivered uint64) command.MarkOf {
			m := command.MarkOf{Room: storage.RoomKey{NS: "chat", Room: room}, User: "ann", Read: read, Delivered: delivered}
			b.addMark(&m)
			return m
		}
		expectAt := func(ms time.Duration, want ...command.MarkOf) {
			t.Helper()
			if at(ms - 1); len(log.take()) > 0 {
				t.Fatalf("a command before %d ms", ms)
			}
			at(ms)
			got := log.take()
			if len(got) != 1 || !slices.Equal(got[0].cmd.(*command.Marks).Marks, want) {
				t.Fatalf("at %d ms: %+v, want one command with %+v", ms, got, want)
			}
			got[0].done(command.Result{}, nil)
		}
		first := mark("first", 0, 7)
		at(100)
		near := mark("near", 1, 0)
		at(101)
		later := mark("later", 2, 0)
		at(1000)
		first.Read = mark("first", 7, 0).Read
		expectAt(1100, first, near)
		expectAt(1201, later)
	})
}

// TestPlacesOfOneWhoLeaves checks a session between the end of its connection and the proposal of its Release. The node
// must claim no position in that time that the session has not reached.
func TestPlacesOfOneWhoLeaves(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		r, reader, _ := withReader(t, 1)
		other := r.enter(t, mqtttest.V311, "other", "", 1)
		pos := r.b.pool.Dispatched()
		claimed := func() (epochs []uint64) {
			for _, p := range r.savesOf(nil, func() { r.b.commitPosition(pos, position{}) }) {
				epochs = append(epochs, p.Epoch)
			}
			return epochs
		}
		r.b.beginRelease(reader)
		reader.Detach(presence.Interrupted)
		if got, want := claimed(), []uint64{reader.Epoch - 1}; !slices.Equal(got, want) {
			t.Errorf("while the session of epoch %d leaves places of epochs %d are claimed, want %d", reader.Epoch, got, want)
		}
		r.b.endTransition(reader)
		if got, want := claimed(), []uint64{other.Epoch}; !slices.Equal(got, want) {
			t.Errorf("after its Release places of epochs %d are claimed, want %d", got, want)
		}
	})
}

// TestPlacesAfterAReplay lets a reader ask for a replay that begins after its first unacknowledged message. The log
// then has the requested seq, so the reader's own, lower lag must be committed again.
func TestPlacesAfterAReplay(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		r, reader, k := withReader(t, 3)
		if got := said(r.savesOf(nil, r.commitLags)); !slices.Equal(got, []string{"reader at 2"}) {
			t.Fatalf("told: %q", got)
		}
		if _, found := reader.Replay(k, 5); !found {
			t.Error("the reader has no cursor")
		}
		if got := said(r.savesOf(nil, r.commitLags)); !slices.Equal(got, []string{"reader at 2"}) {
			t.Errorf("after the replay: %q", got)
		}
	})
}

// TestReplayOfLessThanLacks lets a reader ask for a replay that begins after its first unacknowledged message, while
// the log does not have the lag yet. The session's stored position must not move forward.
func TestReplayOfLessThanLacks(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		r, reader, _ := withReader(t, 3)
		if r, s := reader.ReplayPosition("r", 4), reader.ReplayPosition("s", 4); r != 2 || s != 4 {
			t.Errorf("the positions are %d and %d", r, s)
		}
		reader.Acked(2)
		r.commitLags() // the worker takes the PUBACK
		for asked, want := range map[uint64]uint64{2: 2, 3: 3, 4: 3} {
			if got := reader.ReplayPosition("r", asked); got != want {
				t.Errorf("asked for %d: %v, want %d", asked, got, want)
			}
		}
	})
}

// TestStopWithoutALeader checks that a broker that stops does not wait for its batched commits. Without a leader they
// would take all the time it has to stop.
func TestStopWithoutALeader(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := newRig(t)
		r.enter(t, mqtttest.V311, "alice", "", 0)
		r.log.mu.Lock()
		r.log.silent = true
		r.log.mu.Unlock()
		ctx, cancel := context.WithTimeout(t.Context(), sim.Patience)
		defer cancel()
		began := time.Now()
		r.b.Stop(ctx)
		sim.ExpectTime(t, "the broker stops", began, 0, 0)
	})
}

// TestLagBeforeTheSessionsPositionStays resumes a session with a lag, and commits a position of the node from before
// that lag. The session has a later position of its own. Without its lag it would skip messages after a crash.
func TestLagBeforeTheSessionsPositionStays(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		r, reader, _ := withReader(t, 3)
		_ = reader.Conn.Close()
		<-reader.released.done()
		again := mqtttest.Dial(t, mqtttest.Addresses{MQTT: r.addr}, mqtttest.Options{
			User: "reader", ClientID: reader.Session.Client, Keep: true, Manual: true,
		})
		again.Next()
		r.b.commitPosition(r.b.pool.Dispatched()-3, position{})
		sess, err := r.b.cfg.Store.Session(reader.Session)
		if err != nil {
			t.Fatal(err)
		}
		if want := []command.RoomSeq{{Room: "r", Seq: 2}}; !slices.Equal(sess.Lag, want) {
			t.Errorf("the session is at position %d with the lags %v, want %v", sess.Pos, sess.Lag, want)
		}
	})
}

// abandonTake makes the log hold its commands, and proposes a Take for a connection that has already given up.
func (r *rig) abandonTake(t *testing.T) *command.Take {
	t.Helper()
	r.log.hold(true)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	take := &command.Take{Session: storage.SessionID{NS: "chat", User: "ann", Client: "a"}, Node: "one", Boot: 1, Expiry: 60}
	if _, err := r.b.take(ended, take); err == nil {
		t.Fatal("the Take has a result")
	}
	return take
}

// TestLateTakeIsNotClaimed lets the log apply a Take after its connection gave up. The session has no cursors, so the
// node's position must not cover it before its Release is proposed.
func TestLateTakeIsNotClaimed(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.abandonTake(t)
		covered := make(chan bool, 1)
		r.log.mu.Lock()
		r.log.watch = func(cmd command.Command) {
			if release, ok := cmd.(*command.Release); ok {
				covered <- r.b.settledEpoch() >= release.Epoch
			}
		}
		r.log.mu.Unlock()
		r.log.hold(false)
		if <-covered {
			t.Error("the position of the node covers the session")
		}
		sim.Eventually(t, "positions cover all sessions again", func() bool { return r.b.settledEpoch() == r.b.cfg.Store.Epoch() })
	})
}

// TestForgottenTakeIsReleased lets the log apply a Take and lose its result, as on a node that has received a snapshot.
// The session must end all the same, or the node's position would skip its messages. A newer connection keeps it.
func TestForgottenTakeIsReleased(t *testing.T) {
	t.Parallel()
	for name, hasNewer := range map[string]bool{"alone": false, "before a newer connection": true} {
		sim.Run(t, name, func(t *testing.T) {
			r := newRig(t)
			take := r.abandonTake(t)
			r.log.mu.Lock()
			answer := r.log.waiting[0].done
			r.log.waiting[0].done = func(command.Result, error) {}
			r.log.mu.Unlock()
			r.log.hold(false)
			if hasNewer {
				mqtttest.Dial(t, mqtttest.Addresses{MQTT: r.addr}, mqtttest.Options{User: "ann", ClientID: "a", Keep: true})
			}
			answer(command.Result{}, io.ErrUnexpectedEOF)
			sim.Eventually(t, "positions cover all sessions again", func() bool { return r.b.settledEpoch() == r.b.cfg.Store.Epoch() })
			sess, err := r.b.cfg.Store.Session(take.Session)
			if err != nil {
				t.Fatal(err)
			}
			if isOpen := sess.EndedAt == 0; isOpen != hasNewer {
				t.Errorf("the session is open: %v, want %v", isOpen, hasNewer)
			}
		})
	}
}
