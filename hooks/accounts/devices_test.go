package accounts

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

func TestDeviceIsRemovedAtTheLimitOfLogouts(t *testing.T) {
	r, ann := newRig(t, Config{}), storage.UserKey{NS: "chat", User: "ann"}
	r.Log.Apply(&command.SetPush{
		Session: storage.SessionID{NS: ann.NS, User: ann.User, Client: "phone"}, Provider: "fcm", Token: "abc",
	})
	for i, outcome := 0, command.Done; outcome == command.Done; i++ {
		outcome = r.Log.Apply(&command.Logout{Key: ann, Device: strconv.Itoa(i), Keep: time.Hour.Milliseconds()}).Outcome
	}
	_, p := r.Call("ann", "devices.kick", `{"device":"phone"}`)
	if p == nil || p.Code != problem.Limit || !strings.Contains(p.Detail, "Tokens stay valid") {
		t.Errorf("the answer does not report that tokens stay valid: %v", p)
	}
	if left, err := r.Log.Store.PushDevices(ann.NS, ann.User); err != nil || len(left) > 0 {
		t.Errorf("push tokens after the removal: %v, %v", left, err)
	}
}
