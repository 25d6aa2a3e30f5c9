package shard_test

import (
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/storage"
)

var shopRoom = storage.RoomKey{NS: "shop", Room: "r"}

func TestLimitsUsageAndHoldsMoveWithTheirNamespace(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t, 1, testcluster.Options{Set: []string{"auth.admins=admin,shop/ann"}})
		ann := w.login(w.old, "shop/ann")
		say(t, w.login(w.old, "shop/eve"), "held words")
		upload(t, ann, "a file", true)
		ann.Must(t, "PUT /rooms/r/hold", nil)
		ann.Must(t, "DELETE /users/eve", map[string]any{"mode": "erase"})
		w.admin.Must(t, "PUT /namespaces/shop", map[string]any{"max_users": 7, "rules": map[string]any{"edit_window": 9}})
		sim.Sleep(t, 5*time.Second)
		usage := w.old.Store().Usage("shop")
		w.must(w.move("shop"))
		w.deleteShop() // the old copy, although it has a hold

		n := w.startNew(testcluster.Options{Set: []string{"auth.admins=shop/ann"}})
		s := n.Store()
		if s.Usage("shop") != usage || s.Usage("chat") != (storage.Usage{}) || usage.FileBytes == 0 {
			t.Errorf("the usage is %+v, and was %+v", s.Usage("shop"), usage)
		}
		if s.Tenant("shop").MaxUsers != 7 || s.Rules("shop").EditWindow != 9 {
			t.Errorf("the rules are %+v", s.Rules("shop"))
		}
		ann = at(ann, n)
		expectRefusal(t, ann, "DELETE /rooms/r", nil, 403, "forbidden")
		ann.Must(t, "DELETE /rooms/r/hold", nil)
		sim.Sleep(t, 5*time.Second)
		if u, _ := s.User("shop", "eve"); u.Deletion != nil || strings.Contains(strings.Join(texts(t, ann), " "), "held") {
			t.Errorf("the erasure has not finished: %+v", u)
		}
	})
}

func TestRestoreKeepsLaterHoldsAndSuspensions(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w, backupDir := newCommandWorld(t, "auth.admins=admin,shop/ann")
		ann := w.login(w.old, "shop/ann")
		say(t, w.login(w.old, "shop/eve"), "held words")
		w.admin.Must(t, "PUT /namespaces/shop", map[string]any{"max_users": 7})
		sim.Sleep(t, time.Second)
		moment := time.Now().UTC().Format(backup.TimeLayout)
		sim.Sleep(t, time.Second)
		ann.Must(t, "PUT /rooms/r/hold", nil)
		ann.Must(t, "DELETE /users/eve", map[string]any{"mode": "erase"})
		w.admin.Must(t, "PUT /namespaces/shop", map[string]any{"suspended": true})
		sim.Sleep(t, 2*time.Second)
		w.old.Stop()

		w.config.Node.DataDir = t.TempDir()
		output := w.mustRun(nil, "restore", "--at", moment, backupDir)
		if !strings.Contains(output, "r is on hold") || !strings.Contains(output, "the namespace is suspended") {
			t.Errorf("the restore prints %s", output)
		}
		s := w.startNew(testcluster.Options{}).Store()
		sim.Sleep(t, 10*time.Second)
		waiting, _ := s.SkippedRooms(storage.UserKey{NS: "shop", User: "eve"}, 9)
		room, _ := s.Room(shopRoom)
		if !s.IsSuspended("shop") || s.Tenant("shop").MaxUsers != 7 || !room.IsOnHold() || len(waiting) != 1 {
			t.Errorf("the tenant is %+v, the room %+v, and the erasure waits for %v", s.Tenant("shop"), room, waiting)
		}
	})
}
