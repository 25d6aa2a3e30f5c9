package acme

import (
	"context"
	"crypto/x509"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

const bothPorts = "http-01 tls-alpn-01"

// node has the files that outlive a restart.
type node struct{ certificate, key, history memoryFile }

// run starts a new manager, stops it after d, and returns its failure.
func (n *node) run(a *authority, d time.Duration) error {
	m := &Manager{
		Domain: "chat.example.com", Directory: a.url + "/directory", Client: &http.Client{Transport: a}, HasHTTP: true,
		Certificate: &n.certificate, AccountKey: &n.key, History: &n.history,
		Reload: func() error { return nil }, Logger: slog.New(slog.DiscardHandler),
	}
	a.check(m.Open())
	ctx, cancel := context.WithTimeout(a.t.Context(), d)
	defer cancel()
	m.Run(ctx)
	return m.Failure()
}

// after changes the authority when d has passed.
func (a *authority) after(d time.Duration, change func()) {
	time.AfterFunc(d, func() { a.locked(change) })
}

// expectWithinLimit checks that no order was refused, and that no account has six failed validations in any hour.
func (a *authority) expectWithinLimit() {
	a.t.Helper()
	if a.rateLimited > 0 {
		a.t.Errorf("%d orders were above the limit", a.rateLimited)
	}
	for _, times := range a.failed {
		for i := 5; i < len(times); i++ {
			if span := times[i].Sub(times[i-5]); span <= time.Hour {
				a.t.Fatalf("six failed validations in %v", span)
			}
		}
	}
}

// expectIssued checks the number of certificates, and the time of the last one since the start of the test.
func (a *authority) expectIssued(count int, earliest, latest time.Duration) {
	a.t.Helper()
	if len(a.issued) != count {
		a.t.Fatalf("%d certificates, want %d", len(a.issued), count)
	}
	if at := a.issued[count-1].issuedAt.Sub(sim.Start); at < earliest || at > latest {
		a.t.Errorf("the last certificate came after %v, want %v to %v", at, earliest, latest)
	}
}

func simulate(t *testing.T, name string, f func(t *testing.T)) {
	t.Run(name, func(t *testing.T) { sim.Always(t, f) })
}

func TestCertificateComesSoonAfterAPortOpens(t *testing.T) {
	for open, longest := range map[string]time.Duration{bothPorts: 18, "http-01": 33, "tls-alpn-01": 33} {
		for closed := time.Minute; closed < 3*time.Hour; closed += 22 * time.Minute {
			simulate(t, open+" after "+closed.String(), func(t *testing.T) {
				a := newAuthority(t, true, "")
				a.after(closed, func() { a.open = open })
				a.check(new(node).run(a, 4*time.Hour))
				a.expectIssued(1, closed, closed+longest*time.Minute+10*time.Second)
				a.expectWithinLimit()
			})
		}
	}
}

func TestRestartTriesBothPortsAtOnce(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		a, n := newAuthority(t, true, ""), new(node)
		if err := n.run(a, 5*time.Minute); err == nil || !strings.Contains(err.Error(), "closed port") {
			t.Errorf("the failure is %v", err)
		}
		a.open = "http-01"
		a.check(n.run(a, time.Minute))
		a.expectIssued(1, 5*time.Minute, 5*time.Minute+5*time.Second)
	})
}

func TestRestartsOfThreeNodesStayWithinTheLimit(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		a := newAuthority(t, true, "")
		a.after(2*time.Hour, func() { a.open = bothPorts })
		var nodes sync.WaitGroup
		for _, uptime := range []time.Duration{100 * time.Millisecond, 5 * time.Second, 7 * time.Minute} {
			nodes.Go(func() {
				for n := new(node); time.Since(sim.Start) < 200*time.Minute; sim.Stall(30 * time.Second) {
					isClosed := time.Since(sim.Start) < 110*time.Minute
					if uptime < time.Second && !isClosed { // until then it has ended within each validation
						uptime = time.Minute
					}
					if err := n.run(a, uptime); err == nil && isClosed && uptime > time.Second {
						t.Errorf("no failure is reported at %v", time.Since(sim.Start))
					}
				}
			})
		}
		nodes.Wait()
		a.expectWithinLimit()
		a.expectIssued(3, 2*time.Hour, 2*time.Hour+validationWindow)
	})
}

func TestFailedValidationsBecomeRare(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		a := newAuthority(t, true, "")
		if new(node).run(a, 30*day) == nil {
			t.Error("no failure is reported")
		}
		a.expectWithinLimit()
		if got := len(a.requests["challenge"]); got < 150 || got > 200 {
			t.Errorf("%d validations in a month, want 150 to 200", got)
		}
	})
}

func TestFullDiskCausesNoValidation(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		a, n := newAuthority(t, true, ""), &node{history: memoryFile{err: errors.New("disk full")}}
		if err := n.run(a, time.Hour); !errors.Is(err, n.history.err) || len(a.orders) > 0 {
			t.Errorf("%d orders; failure: %v", len(a.orders), err)
		}
	})
}

func TestRetryAfterOutlivesRestarts(t *testing.T) {
	for name, c := range map[string]struct {
		status int
		header string
		want   time.Duration
	}{
		"rate limit": {http.StatusTooManyRequests, "10800", 3 * time.Hour},
		"date":       {http.StatusTooManyRequests, sim.Start.Add(2 * day).Format(http.TimeFormat), 2 * day},
		"overload":   {http.StatusServiceUnavailable, "600", 10 * time.Minute},
		"short":      {http.StatusServiceUnavailable, "8", 8 * time.Second},
		"a year":     {http.StatusTooManyRequests, "31536000", 7 * day},
		"malformed":  {http.StatusTooManyRequests, "soon", time.Minute},
	} {
		simulate(t, name, func(t *testing.T) {
			a, n := newAuthority(t, true, bothPorts), new(node)
			a.intercept = func(w http.ResponseWriter, kind string) bool {
				if kind == "order" {
					a.intercept = nil
					a.refuse(w, c.status, "rateLimited", c.header)
				}
				return kind == "order"
			}
			_ = n.run(a, 2*time.Minute) // it fails unless the pause is short
			a.check(n.run(a, 8*day))
			a.expectIssued(1, c.want, c.want+5*time.Second)
		})
	}
}

func TestTimeOfRenewal(t *testing.T) {
	at := func(start time.Duration) func(*x509.Certificate) (time.Time, time.Time) {
		return func(leaf *x509.Certificate) (time.Time, time.Time) {
			return leaf.NotBefore.Add(start), leaf.NotBefore.Add(start + time.Hour)
		}
	}
	failWindows := func(a *authority) {
		a.intercept = func(w http.ResponseWriter, kind string) bool {
			if kind == "window" {
				a.refuse(w, http.StatusServiceUnavailable, "serverInternal", "86400")
			}
			return kind == "window"
		}
	}
	for name, c := range map[string]struct {
		hasARI           bool
		prepare          func(a *authority)
		earliest, latest time.Duration
	}{
		"suggested window":    {true, func(*authority) {}, 60*day - lifetime/100, 60*day + lifetime/100},
		"no ARI":              {false, func(*authority) {}, 54 * day, 54 * day},
		"ARI fails":           {true, failWindows, 54 * day, 54 * day},
		"ARI fails later":     {true, func(a *authority) { a.after(day, func() { failWindows(a) }) }, 59 * day, 61 * day},
		"window after expiry": {true, func(a *authority) { a.window = at(100 * day) }, 81 * day, 81 * day},
		"revocation": {true, func(a *authority) {
			a.after(10*day+time.Hour, func() { a.window = at(9 * day) })
		}, 10*day + 6*time.Hour, 10*day + 6*time.Hour},
		"every window is past": {true, func(a *authority) { a.window = at(-day) }, time.Hour, time.Hour},
	} {
		simulate(t, name, func(t *testing.T) {
			a := newAuthority(t, c.hasARI, bothPorts)
			c.prepare(a)
			a.check(new(node).run(a, c.latest+time.Minute))
			a.expectIssued(2, c.earliest-time.Second, c.latest+time.Minute)
			if got := a.issued[1].replaces; (got == a.issued[0].ariID) != c.hasARI {
				t.Errorf("the order replaces %q", got)
			}
			if got, most := len(a.requests["window"]), int(c.latest/(6*time.Hour))+5; got > most {
				t.Errorf("%d requests of the window, want at most %d", got, most)
			}
		})
	}
}

func TestNewAccountRenewsWithoutReplaces(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		a, n := newAuthority(t, true, bothPorts), new(node)
		a.check(n.run(a, time.Minute))
		n.key = memoryFile{}
		sim.Sleep(t, 70*day)
		a.check(n.run(a, time.Minute))
		a.expectIssued(2, 70*day, 70*day+2*time.Minute)
		if got := len(a.requests["order"]); got != 3 {
			t.Errorf("%d orders, want 3 with the refused one", got)
		}
	})
}
