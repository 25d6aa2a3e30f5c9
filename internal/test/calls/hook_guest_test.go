package calls

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

type guestFunc func(madang.Guest) (bool, error)

func (f guestFunc) CheckGuest(_ context.Context, g madang.Guest) (bool, error) { return f(g) }

// Each answer of the hook must decide each way in which a guest arrives, whatever auth.guest says.
func TestGuestHookDecidesEveryWayIn(t *testing.T) {
	t.Parallel()
	for _, setting := range []string{"off", "read"} {
		sim.Run(t, setting, func(t *testing.T) {
			var answer atomic.Pointer[guestFunc]
			answer.Store(new(guestFunc(func(madang.Guest) (bool, error) { return true, nil })))
			hook := guestFunc(func(g madang.Guest) (bool, error) { return (*answer.Load())(g) })
			n := testcluster.Start(t, testcluster.Options{
				Hooks: []any{hook}, Set: []string{"auth.guest=" + setting, testcluster.ChatOnly},
			})
			chat.MustRequest(t, n, chat.Login(t, n, "ann"), "POST /rooms", `{"room":"show","kind":"public","guest":"read"}`)
			var guest struct{ Token string }
			chat.Post(t, n, "/auth/guest", "", `{"name":"Zoe"}`, &guest)

			for _, tc := range []struct {
				hook    guestFunc
				admits  bool
				reason  string
				isRetry bool
			}{
				{hook: func(madang.Guest) (bool, error) { return true, nil }, admits: true},
				{hook: func(madang.Guest) (bool, error) { return false, nil }, admits: setting == "read"},
				{hook: func(madang.Guest) (bool, error) { return true, madang.Refuse("Sold out.") }, reason: "Sold out."},
				{hook: func(madang.Guest) (bool, error) { return true, errors.New("no database") }, isRetry: true},
				{hook: func(madang.Guest) (bool, error) { panic("fault") }, isRetry: true},
			} {
				answer.Store(&tc.hook)
				for _, way := range [][2]string{
					{"", "GET /rooms/show/messages"}, {guest.Token, "GET /rooms/show/messages"}, {"", "POST /auth/guest"},
				} {
					r := chat.Request(t, n, way[0], way[1], "")
					isRetry := r.Status == http.StatusServiceUnavailable
					if (r.Status < 300) != tc.admits || isRetry != tc.isRetry || !strings.Contains(r.String(), tc.reason) {
						t.Errorf("%+v, %s: %s", tc, way[1], r)
					}
				}
				if r := chat.Request(t, n, "", "GET /rooms/show/recent", ""); (r.Status < 300) != tc.admits {
					t.Errorf("%+v, the view for a CDN: %s", tc, r)
				}
				for _, login := range [][2]string{{"", ""}, {"-", guest.Token}} {
					code, reason := connect(t, n, login[0], login[1])
					if (code == 0) != tc.admits || (code == unavailable) != tc.isRetry || !strings.Contains(reason, tc.reason) {
						t.Errorf("%+v, a CONNECT as %q: %#x %s", tc, login[0], code, reason)
					}
				}
				if code, reason := connect(t, n, "ann", "x"); code != 0 {
					t.Errorf("%+v, a user: %#x %s", tc, code, reason)
				}
			}
		})
	}
}

func TestGuestHookSeesTheGuest(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		seen := make(chan madang.Guest, 10)
		n := testcluster.Start(t, testcluster.Options{Hooks: []any{guestFunc(func(g madang.Guest) (bool, error) {
			seen <- g
			return true, nil
		})}})
		expect := func(want madang.Guest, hasAddr bool) {
			t.Helper()
			got := <-seen
			want.Addr = got.Addr
			if got != want || got.Addr.IsValid() != hasAddr {
				t.Errorf("the hook got %+v, want %+v", got, want)
			}
		}
		var guest struct{ Token, User string }
		chat.Post(t, n, "/auth/guest", "", `{"name":"Zoe"}`, &guest)
		expect(madang.Guest{Name: "Zoe"}, true)
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "-", Password: guest.Token, ClientID: "tab"})
		expect(madang.Guest{User: guest.User, Name: "Zoe", ClientID: "tab"}, true)
		chat.MustRequest(t, n, "", "GET /rooms/lobby/messages", "")
		expect(madang.Guest{}, true)
		chat.MustRequest(t, n, "", "GET /rooms/lobby/recent", "")
		expect(madang.Guest{}, false)
	})
}

func TestHangingGuestHookDelaysOnlyItsGuest(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Hooks: []any{guestFunc(func(g madang.Guest) (bool, error) {
			if g.ClientID == "hangs" {
				sim.Stall(time.Minute)
			}
			return true, nil
		})}})
		began, refused := time.Now(), make(chan *mqtttest.Client)
		go func() {
			c, _ := mqtttest.TryDial(t, n.At(), mqtttest.Options{Flavour: v5, ClientID: "hangs"})
			refused <- c
		}()
		sim.Sleep(t, time.Second)
		mqtttest.Dial(t, n.At(), mqtttest.Options{ClientID: "other"})
		sim.ExpectTime(t, "the other guest", began, time.Second, time.Second+sim.SettleTime)
		if c := <-refused; c == nil || c.Connack.ReasonCode != unavailable {
			t.Error("the guest is not asked to try again")
		}
	})
}
