package calls

import (
	"context"
	"runtime"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// allocatedBy returns the bytes that the process allocates while f runs.
func allocatedBy(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

// A write of a user who may not write reaches neither the filter nor the log. The filter alone would allocate 12 bytes
// for each letter.
func TestRefusedWriteCostsOnlyItsPacket(t *testing.T) {
	const size, mostCopies = 200_000, 8
	ctx, body := context.Background(), []byte(`{"cid":"c","data":{"text":"darn `+strings.Repeat("a", size)+`"}}`)
	for _, c := range []struct {
		user, room, method, params string
		code                       problem.Code
		refusesState               bool
	}{
		{"bob", "pub", "mod.ban", `{"room":"pub","user":"bob"}`, problem.Banned, true},
		{"bob", "pub", "mod.mute", `{"room":"pub","user":"bob"}`, problem.Muted, true},
		{"bob", "pub", "mod.freeze", `{"room":"pub"}`, problem.RoomFrozen, true},
		{"bob", "pub", "mod.min_level", `{"room":"pub","level":1}`, problem.LevelTooLow, true},
		{"bob", "priv", "mod.kick", `{"room":"priv","user":"bob"}`, problem.NotMember, true},
		{"bob", "pub", "room.delete", `{"room":"pub"}`, problem.NotFound, true},
		{"guest~1", "pub", "whoami", `{}`, problem.GuestReadOnly, true},
		{"bob", "pub", "mod.slow", `{"room":"pub","seconds":60}`, problem.SlowMode, false},
		{"bob", "pub", "room.set", `{"room":"pub","max_length":200}`, problem.TooLarge, false},
	} {
		r := ruledRig(t, `{"forbidden_words":["darn"],"on_forbidden":"mask"}`, nil)
		r.log.Apply(&command.RaiseLevel{Level: since.Newest})
		r.must("alice", c.method, c.params)
		id := as(c.user)
		if c.code == problem.SlowMode {
			r.post(c.user, c.room, "first")
		}
		writes := map[string]func() error{
			"HTTP": func() error {
				_, err := r.Post(ctx, id, PostInput{Room: c.room, ContentType: "application/json", Body: body})
				return err
			},
			"MQTT": func() error {
				_, err := r.Draft(id, c.room, "", body, envelope.Options{})
				return err
			},
		}
		if c.refusesState {
			writes["state"] = func() error {
				_, err := r.SetState(ctx, id, StateInput{Room: c.room, Key: "k"}, "", body)
				return err
			}
		}
		for way, write := range writes {
			var err error
			proposed := r.log.Proposed()
			allocated := allocatedBy(func() { err = write() })
			if err == nil || rpc.ProblemFrom(err).Code != c.code || allocated > mostCopies*size {
				t.Errorf("%s, %s: %v after %d bytes", c.code, way, err, allocated)
			}
			for _, cmd := range r.log.Seen[proposed:] {
				if size := len(command.Encode(cmd)); size > 16 {
					t.Errorf("%s, %s: the log gets a %T of %d bytes", c.code, way, cmd, size)
				}
			}
		}
	}
}

func TestHeldMessageGetsTheAnswerOfTheLog(t *testing.T) {
	r := ruledRig(t, `{"forbidden_words":["darn"],"on_forbidden":"mask"}`, nil)
	const body = `{"cid":"c","data":"hello"}`
	first := r.post("bob", "pub", body)
	r.must("alice", "mod.mute", `{"room":"pub","user":"bob"}`)
	if again := r.post("bob", "pub", body); !again.Duplicate || again.Seq != first.Seq {
		t.Errorf("the retry of a message from before the mute: %+v", again)
	}

	cmd, confirm, err := r.Prepare(as("bob"), "pub", "", []byte("darn"), envelope.Options{})
	if err != nil || confirm == nil {
		t.Fatalf("the message of a muted user is not held: %v", err)
	}
	r.must("alice", "mod.unmute", `{"room":"pub","user":"bob"}`)
	if bad := confirm(); bad != nil || !strings.Contains(string(cmd.Tail), "****") {
		t.Errorf("after the unmute: %v, %s", bad, cmd.Tail)
	}

	r.must("alice", "mod.mute", `{"room":"pub","user":"bob"}`)
	r.log.Err = ErrNoQuorum
	cmd, err = r.Draft(as("bob"), "pub", "", []byte("darn"), envelope.Options{})
	if err != nil || !strings.Contains(string(cmd.Tail), "****") {
		t.Errorf("a node without a leader must filter the message, and leave it to the log: %v", err)
	}
}
