package cluster

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage"
)

// importRoom imports a public room with n lines, each with its number in the format.
func importRoom(t *testing.T, admin webtest.Caller, room string, n int, format string) {
	t.Helper()
	var b strings.Builder
	b.WriteString(`{"madang":"room","version":1,"room":{"kind":"public"}}` + "\n")
	for i := range n {
		fmt.Fprintf(&b, format+"\n", i)
	}
	if status, body := admin.Send(t, "POST /rooms/"+room+"/import", b.String()+`{"end":{}}`+"\n"); status != http.StatusOK {
		t.Fatalf("import: %d %s", status, body)
	}
}

func TestNameOfALargeRoomIsFreeAfterItsDeletion(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.StartCluster(t, 3, 0, testcluster.Options{}).Followers()[0]
		admin := webtest.Login(t, n.At().Web, "admin", "x")
		importRoom(t, admin, "all", 3*storage.MaxPageUsers, `{"member":{"user":"u%d","role":"member"}}`)
		admin.Must(t, "DELETE /rooms/all", nil)
		admin.Must(t, "POST /rooms", map[string]any{"room": "all", "kind": "private"})
		if status, answer := webtest.Login(t, n.At().Web, "u99", "x").Ask(t, "GET /rooms/all/messages", nil); answer["code"] != "not_member" {
			t.Errorf("a member of the old room reads the new one: %d %v", status, answer)
		}
		sim.Eventually(t, "the last member's list is empty", func() bool {
			rooms, err := n.Store().UserRooms("chat", "u99", "", 1)
			return err == nil && len(rooms) == 0
		})
	})
}

// A leader must also know what became due while another node led.
func TestRetentionSurvivesChangesOfLeader(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: []string{"rooms.retention.age=70s"}})
		first, second := c.Leader(), c.Followers()[0]
		sim.Sleep(t, 61*time.Second) // the first leader has its schedule
		for _, next := range []*testcluster.Node{second, first} {
			if err := first.Transfer(t.Context(), next.Name()); err != nil {
				t.Fatal(err)
			}
			mqtttest.Dial(t, first.At(), mqtttest.Options{User: "ann", ClientID: next.Name()}).Say(next.Name(), "hello")
		}
		for _, kept := range []uint64{1, 0} {
			sim.Sleep(t, 65*time.Second)
			for _, name := range []string{second.Name(), first.Name()} {
				if r, err := first.Store().Room(storage.RoomKey{NS: "chat", Room: name}); err != nil || r.Head.Kept() != kept {
					t.Errorf("the room is %+v, want %d entries; %v", r, kept, err)
				}
			}
		}
	})
}

func TestRestartOfAQuietNodeDoesNotSuspendRetention(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		sim.Sleep(t, 2*time.Minute)
		if n.Restart(); n.Node().DestructionHeld() {
			t.Error("the restart counts as a jump of the clock")
		}
	})
}

func TestDeletionEndsMoreContactsThanOnePage(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		ann := webtest.Login(t, n.At().Web, "ann", "x")
		for i := range 2*storage.MaxPageUsers + 1 {
			ann.Must(t, fmt.Sprint("PUT /me/contacts/u", i), nil)
		}
		hasRequest := func() bool {
			status, err := n.Store().ContactStatus("chat", "u99", "ann")
			return err != nil || status != storage.ContactNone
		}
		sim.Eventually(t, "the last name has the request", hasRequest)
		webtest.Login(t, n.At().Web, "admin", "x").Must(t, "DELETE /users/ann", map[string]any{"mode": "erase"})
		sim.Eventually(t, "the request is withdrawn", func() bool { return !hasRequest() })
	})
}
