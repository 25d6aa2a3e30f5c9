package logins

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestJoinAndLeave checks that users can join public rooms, and invited users the others. A user who left is no
// longer a member.
func TestJoinAndLeave(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		for i, way := range []string{"v3.1.1", "v5", "http"} {
			s := newStage(t)
			for _, r := range cast {
				ask := func(method string, h hall) string {
					if way == "http" {
						op := "POST /rooms/{room}/" + strings.TrimPrefix(method, "room.")
						return verdict(s.ask(r, op, map[string]any{"room": string(h)}))
					}
					c := s.dial(r, mqtttest.Flavours[i])
					defer c.Disconnect()
					c.Subscribe(r.namespace() + "/me/reply")
					return rpcCode(t, c, r, method, map[string]any{"room": string(h)})
				}
				for _, h := range halls {
					may := r.belongs(h) || r == admin && h != direct && h != nowhere || r.reads(h) && h != private && h != direct && !r.isGuest()
					if code := ask("room.join", h); may != (code == "") {
						t.Errorf("%s: %s joins %s: %q", way, r, h, code)
					}
					may = may && h != direct
					if r == owner && h != nowhere {
						continue // the last owner cannot leave
					}
					if code := ask("room.leave", h); may && code != "" || r.isGuest() && code == "" {
						t.Errorf("%s: %s leaves %s: %q", way, r, h, code)
					}
				}
			}
		}
	})
}

// TestDeleteRoom checks that owners and admins can delete a room, and no other role can.
func TestDeleteRoom(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		ways := []string{"v3.1.1", "v5", "http"}
		for n, h := range halls {
			for _, way := range scale.InTurn(ways, n) {
				s := newStage(t)
				for _, r := range append(slices.Clone(cast[1:]), owner) { // the owner is last
					if r == admin && h != direct {
						continue // allowed, like the owner; the room must stay for the next roles
					}
					var code string
					if way == "http" {
						code = verdict(s.ask(r, "DELETE /rooms/{room}", map[string]any{"room": string(h)}))
					} else {
						c := s.dial(r, mqtttest.Flavours[slices.Index(ways, way)])
						c.Subscribe(r.namespace() + "/me/reply")
						code = rpcCode(t, c, r, "room.delete", map[string]any{"room": string(h)})
					}
					if may := gives(r, h); may != (code == "") {
						t.Errorf("%s: %s deletes %s: %q", way, r, h, code)
					}
					if gives(r, h) {
						break
					}
				}
			}
		}
	})
}

// TestEveryReplay checks that a replay returns the messages of a room exactly to the roles that may read it.
func TestEveryReplay(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		s := newStage(t)
		for _, as := range mqtttest.Flavours {
			for _, r := range cast {
				c := s.dial(r, as)
				c.Subscribe(r.namespace() + "/me/reply")
				for _, h := range halls {
					asked := map[string]any{"rooms": map[string]any{string(h): 0}}
					synced := answerOf(t, c, r, "sync", asked)
					status, body := s.ask(r, "POST /sync", asked)
					web, err := json.Marshal(body)
					if err != nil {
						t.Fatal(err)
					}
					for way, got := range map[string]string{as.String(): synced.Error.Code + string(synced.Result), "http": string(web)} {
						given := strings.Contains(got, `"messages":[{`)
						refused := !strings.HasPrefix(got, "{") || strings.Contains(got, `"error":`)
						if may := r.sees(h); may != given || may == refused || status != http.StatusOK {
							t.Errorf("%s: %s syncs %s: %s", way, r, h, got)
						}
					}
					code := rpcCode(t, c, r, "replay", map[string]any{"room": string(h), "last": 5})
					if code == "" {
						t.Errorf("%v: %s replays %s, which they read by no filter", as, r, h)
					}
				}
				c.Disconnect()
			}
		}
	})
}
