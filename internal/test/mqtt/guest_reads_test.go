package mqtt

import (
	"net/http"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// An idle user may make 4 calls at once here, and an address 40.
var guestRates = []string{"limits.messages_per_second=1", "limits.address_messages_per_second=10"}

func TestReadsOfAGuestCountForItsConnection(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: guestRates})
		read := func(guests, calls int) {
			for range guests {
				c := chat.Caller(t, n, mqtttest.Flavour{}, "")
				for range calls {
					chat.Call(t, c, "whoami", "{}")
				}
				c.Disconnect()
			}
		}
		for _, step := range []struct {
			what          string
			guests, calls int
			takes         time.Duration
		}{
			{"guests within both limits", 10, 4, 0},
			{"one guest above its limit", 1, 7, 3 * time.Second},
			{"guests above the limit of their address", 20, 3, 2 * time.Second},
		} {
			sim.Sleep(t, 10*time.Second)
			began := clock.Now()
			read(step.guests, step.calls)
			sim.ExpectTime(t, step.what, began, step.takes, step.takes+200*time.Millisecond)
		}
	})
}

func TestReadsOfGuestsOverHTTPCountForTheirAddress(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: guestRates})
		guest := webtest.Caller{Addr: n.At().Web}
		for i := range 41 {
			want := http.StatusOK
			if i == 40 {
				want = http.StatusTooManyRequests
			}
			status, answer := guest.Send(t, "POST /publish", `{"topic":"chat/me/rpc/whoami","payload":"{}"}`)
			if status != want {
				t.Fatalf("call %d: %d %s", i, status, answer)
			}
		}
	})
}
