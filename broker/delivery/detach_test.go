package delivery

import (
	"slices"
	"testing"

	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// TestDetachBeforeANewRoom detaches a device whose worker does not know yet that a new room has an entry. The saved
// position must be before that entry.
func TestDetachBeforeANewRoom(t *testing.T) {
	r := newRig(t)
	reader, conn := r.connect(t, mqtttest.V311, "reader", new(storage.Session))
	r.subscribe(t, reader, conn, "chat/rooms/new/msg/#", 1)
	busy, goOn := make(chan struct{}), make(chan struct{})
	r.w.post(func() { close(busy); <-goOn })
	<-busy
	got := make(chan Position)
	go func() { got <- reader.Detach(presence.Interrupted) }()
	sim.Eventually(t, "the worker is asked to detach the device", func() bool {
		r.w.mu.Lock()
		defer r.w.mu.Unlock()
		return len(r.w.tasks) > 0
	})
	k := storage.RoomKey{NS: "chat", Room: "new"}
	r.apply(t, &command.RoomCreate{Room: k, By: command.Actor{User: "olga"}, Kind: command.Public})
	hello := message("hello")
	hello.Room = k
	r.apply(t, hello)
	close(goOn)
	left := <-got
	first := command.RoomSeq{Room: "new", Seq: 1}
	skips := slices.ContainsFunc(left.Lag, func(l command.RoomSeq) bool { return l != first })
	if seq, err := r.store.SeqAfter(k, left.Pos); err != nil || seq != 1 || skips {
		t.Errorf("the session continues at %d (%v), lags %v", seq, err, left.Lag)
	}
}
