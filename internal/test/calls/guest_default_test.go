package calls

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// expectGuests checks what a room shows as its guest access, and whether a client without a login reads it.
func (c caller) expectGuests(room, access string) {
	c.t.Helper()
	c.expect("GET /rooms/"+room, "", `"guest":"`+access+`"`)
	for _, path := range []string{"/messages", "/recent/first"} {
		answer := chat.Request(c.t, c.node, "", "GET /rooms/"+room+path, "")
		if (answer.Status == 200) != (access != "none") {
			c.t.Errorf("%s has the guest access %s, and a guest gets %d for %s", room, access, answer.Status, path)
		}
	}
}

// makePublicRooms makes a room public in each way without a choice for guests, and returns their ids.
func (c caller) makePublicRooms() []string {
	c.expect("POST /rooms", `{"room":"created","kind":"public"}`)
	c.expect("POST /rooms", `{"room":"opened"}`)
	c.expect("PATCH /rooms/opened", `{"kind":"public"}`)
	c.expect("POST /rooms/written/messages", `{"data":"hi"}`)
	return []string{"created", "opened", "written"}
}

func TestRoomsAdmitGuestsOnlyByChoice(t *testing.T) {
	t.Parallel()
	for _, access := range []string{"none", "read"} {
		t.Run(access, func(t *testing.T) {
			t.Parallel()
			sim.Always(t, func(t *testing.T) {
				set := []string{"auth.guest=read", "rooms.auto_create=public", "rooms.guest=" + access}
				admin := caller{t: t, node: testcluster.Start(t, testcluster.Options{Set: set})}.as("admin")
				for _, room := range admin.as("ann").makePublicRooms() {
					admin.expectGuests(room, access)
				}
				admin.expect("POST /rooms/imported/import", history("public", end))
				admin.expectGuests("imported", access)
				for room, head := range map[string]string{
					"exported": `{"madang":"room","version":1,"room":{"kind":"public"}}`,
					"managed":  `{"madang":"history","version":1,"source":"a","room":{"kind":"public","managed":true}}`,
				} {
					admin.expect("POST /rooms/"+room+"/import", head+"\n"+end)
					admin.expectGuests(room, access)
					admin.expect("POST /rooms/closed-"+room+"/import",
						strings.NewReplacer(`"public"`, `"public","guest":"none"`, `"a"`, `"b"`).Replace(head)+"\n"+end)
					admin.expectGuests("closed-"+room, "none")
				}
				admin.expect("PUT /rooms/stage", `{"kind":"public"}`)
				admin.expectGuests("stage", "read")
				admin.expect("POST /rooms/replay/import", admin.expect("GET /rooms/stage/export", ""))
				admin.expectGuests("replay", "read")

				admin.expect("PATCH /rooms/created", `{"guest":"write"}`)
				admin.expect("PATCH /rooms/created", `{"kind":"public"}`)
				admin.expectGuests("created", "write")
				admin.expect("PATCH /rooms/created", `{"kind":"private"}`)
				admin.expect("PATCH /rooms/created", `{"kind":"public"}`)
				admin.expectGuests("created", access)
			})
		})
	}
}

// A first message leaves its room undecided at cluster level 7, as 0.7.0 leaves every public room.
func TestUpgradeKeepsOnlyTheGuestsThatWereAdmitted(t *testing.T) {
	t.Parallel()
	for guests, access := range map[string]string{"off": "none", "read": "read"} {
		t.Run(guests, func(t *testing.T) {
			t.Parallel()
			sim.Always(t, func(t *testing.T) {
				setting := guests
				n := testcluster.Start(t, testcluster.Options{Level: 7, SetOf: func(string) []string {
					return []string{"auth.guest=" + setting, "rooms.guest=none"}
				}})
				admin := caller{t: t, node: n}.as("admin")
				admin.expect("POST /rooms/old/messages", `{"data":"hi"}`)
				admin.expect("POST /rooms", `{"room":"new","kind":"public"}`, `"guest":"none"`)
				admin.expect("PUT /rooms/stage", `{"kind":"public"}`)
				n.RestartAtNewestLevel()
				sim.Eventually(t, "the leader has decided", func() bool {
					isLeft, err := n.Store().HasUndecidedGuests()
					return err == nil && !isLeft
				})
				setting = "read"
				n.Restart()
				admin.expectGuests("old", access)
				admin.expectGuests("new", "none")
				admin.expectGuests("stage", "read")
			})
		})
	}
}
