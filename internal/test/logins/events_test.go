package logins

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestRemovedUserCausesNoEvents checks the events with which a backend sends its own pushes and mails.
func TestRemovedUserCausesNoEvents(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var mu sync.Mutex
		var got []string
		backend := sim.Server(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			var event struct {
				Type string
				Data struct {
					User    string
					Devices []any
				}
			}
			if err := json.NewDecoder(r.Body).Decode(&event); err != nil {
				t.Error(err)
			}
			mu.Lock()
			defer mu.Unlock()
			got = append(got, fmt.Sprint(event.Type, " ", event.Data.User, " ", len(event.Data.Devices)))
		}))
		f := newFiles(t)
		for _, user := range []string{"ann", "gone", "robbed", "stays"} {
			f.setUser(user, "x")
		}
		f.write("config", fmt.Sprintf(`webhooks: [{name: app, url: %q, allow_private: true, secret_file: %q, `+
			`namespaces: [chat], events: [message.offline, user.unread], unread_after: 1m}]`, backend.URL, f.path("hook")))
		f.write("hook", "whsec_"+raw64([]byte("the secret of a webhook in a test")))
		o := f.options()
		o.File = f.path("config")
		n := testcluster.Start(t, o)
		for _, user := range []string{"gone", "robbed", "stays"} {
			body := fmt.Sprintf(`{"provider":"own","token":%q}`, user)
			chat.MustRequest(t, n, chat.Login(t, n, user), "PUT /me/devices/phone/push", body)
		}
		ann := chat.Login(t, n, "ann")
		chat.MustRequest(t, n, ann, "POST /rooms", `{"room":"r","members":["gone","robbed","stays"]}`)
		f.setUser("gone", "")
		f.setUser("robbed", "new")
		f.must(n.Reload())
		sim.Sleep(t, 10*time.Second)
		chat.MustRequest(t, n, ann, "POST /rooms/r/messages", `{"data":{"text":"the door code"}}`)
		sim.Sleep(t, 3*time.Minute)

		mu.Lock()
		defer mu.Unlock()
		slices.Sort(got)
		want := []string{"message.offline robbed 0", "message.offline stays 1", "user.unread robbed 0", "user.unread stays 0"}
		if !slices.Equal(got, want) {
			t.Errorf("events: %q, want %q", got, want)
		}
	})
}
