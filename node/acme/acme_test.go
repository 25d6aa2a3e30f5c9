package acme

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

type memoryFile struct {
	content []byte
	err     error
}

func (f *memoryFile) Read() ([]byte, error) { return f.content, nil }

func (f *memoryFile) Write(content []byte) error {
	if f.err == nil {
		f.content = content
	}
	return f.err
}

// refusingAuthority records the minutes of its requests.
type refusingAuthority struct {
	began   time.Time
	minutes []int
}

func (a *refusingAuthority) RoundTrip(*http.Request) (*http.Response, error) {
	a.minutes = append(a.minutes, int(time.Since(a.began).Minutes()))
	return nil, errors.New("no route")
}

// runFor returns the minutes in which a manager asks the authority.
func runFor(t *testing.T, m *Manager, d time.Duration) []int {
	authority := &refusingAuthority{began: time.Now()}
	m.Domain, m.Directory, m.Client = "chat.example.com", "https://ca.invalid/", &http.Client{Transport: authority}
	m.AccountKey, m.Logger, m.Reload = &memoryFile{}, slog.New(slog.DiscardHandler), func() error { return nil }
	m.History = &memoryFile{}
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	m.Run(ctx)
	return slices.Compact(authority.minutes)
}

func TestFailedOrdersBackOff(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		m := &Manager{Domain: "chat.example.com", Certificate: &memoryFile{content: []byte("damaged")}}
		m.History = &memoryFile{content: []byte("damaged")}
		if err := errors.Join(m.Open(), m.Open()); err != nil { // the second finds the placeholder
			t.Fatal(err)
		}
		if got := runFor(t, m, 3*time.Hour); !slices.Equal(got, []int{0, 1, 5, 21, 81, 141}) || !strings.Contains(m.Failure().Error(), "no route") {
			t.Errorf("orders in the minutes %v; failure: %v", got, m.Failure())
		}
	})
}

func TestFullDiskCausesNoSecondOrder(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		file := &memoryFile{err: errors.New("disk full")}
		m := &Manager{Certificate: file}
		m.unsaved, _ = newPlaceholder("chat.example.com") // for a year
		if got := runFor(t, m, time.Hour); got != nil || !errors.Is(m.Failure(), file.err) {
			t.Errorf("orders in the minutes %v; failure: %v", got, m.Failure())
		}
		file.err = nil
		if got := runFor(t, m, 218*24*time.Hour); got != nil || m.Failure() != nil || file.content == nil {
			t.Errorf("orders in the minutes %v; failure: %v", got, m.Failure())
		}
		if runFor(t, m, 48*time.Hour) == nil {
			t.Error("no renewal after 60 % of the lifetime")
		}
	})
}

func TestPort80RedirectsOnlyToTheDomain(t *testing.T) {
	for method, want := range map[string]string{http.MethodGet: "https://chat.example.com//other.example/?a=b", http.MethodPost: ""} {
		w := httptest.NewRecorder()
		new(Manager).Handler("https://chat.example.com").ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), method, "http://other.example//other.example/?a=b", nil))
		if got := w.Header().Get("Location"); got != want {
			t.Errorf("%s leads to %q, want %q", method, got, want)
		}
	}
}
