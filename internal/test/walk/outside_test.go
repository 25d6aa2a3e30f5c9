package walk

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/oidctest"
	"github.com/madang-chat/madang/internal/test/sim"
)

const (
	denialReason = "Not here."
	webhookName  = "all"
	issuerSecret = "the secret of the issuer in the walk"
)

// outside has the services that the clusters call: the before-send hook, a receiver of webhooks, a bucket,
// and an OpenID provider.
type outside struct {
	url      string
	provider *oidctest.Provider
	bucket   *s3test.Server // nil = files are on the disks

	mu       sync.Mutex
	received map[string][]string // the bodies of webhooks and of denied messages, by path
}

func (w *world) startOutside() {
	w.outside = &outside{received: map[string][]string{}}
	w.outside.url = sim.Server(w.t, w.outside).URL
	w.startProvider()
	if w.oneIn(2) {
		w.outside.bucket = s3test.Start(w.t)
	}
}

func (o *outside) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	if r.URL.Path == "/check" && !strings.Contains(string(body), deniedWord) {
		io.WriteString(w, `{"action":"allow"}`)
		return
	}
	o.mu.Lock()
	o.received[r.URL.Path] = append(o.received[r.URL.Path], string(body))
	o.mu.Unlock()
	io.WriteString(w, encode(object{"action": "deny", "reason": denialReason})) // a webhook ignores the body
}

func (o *outside) take(path string) []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	bodies := o.received[path]
	delete(o.received, path)
	return bodies
}

// recordDenials ends the texts that the hook has denied during a call.
func (c *call) recordDenials() {
	for _, body := range c.outside.take("/check") {
		marks := contentMarks(decode(body).child("data"))
		c.changeTexts(func(mark string, t *text) {
			if slices.Contains(marks, mark) {
				t.endedBy = denied
			}
		})
	}
}

// checkWebhooks checks events like deliveries to an admin of their namespace.
func (s scene) checkWebhooks() {
	for _, body := range s.outside.take("/events/" + s.label) {
		if s.birth == copied {
			s.violate("a copy sends a webhook", "%s", body)
		}
		if ns := decode(body).text("namespace"); ns != mirror {
			s.checkDelivery(&item{ns: ns, user: operator}, "a webhook", body)
		}
	}
}
