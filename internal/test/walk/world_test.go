package walk

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/madang-chat/madang/internal/test/sim"
)

const (
	home     = "chat"         // the default namespace
	tenant   = "shop"         // moves, and is deleted
	desk     = "help"         // has only visitors
	mirror   = "mirror"       // takes exports, to compare them
	operator = "root"         // an admin of each namespace, from the users file of a cluster
	admin    = "ann"          // whoever has this name is an admin
	external = "auth0|64f1c2" // this name also gets tokens of an issuer
)

var (
	userNames   = []string{admin, "bob@example.com", "cat", external}
	roomNames   = []string{"red", "green", "blue"} // the before-send hook checks the first
	deviceNames = []string{"phone", "laptop"}
)

// world is one walk, with all its clusters and bags.
type world struct {
	t      *testing.T
	dice   *rand.Rand
	client *http.Client
	counts tally

	outside  *outside
	slack    *workspace
	clusters []*cluster // those that run
	items    []*item    // of all bags

	serviceKeyLines string
	keyForAll       string  // acts in the namespace of its scene
	linkedLogins    []*item // the first login of each person who has redeemed a password link at the provider
	lastAvatar      string  // its address

	step, lastID     int
	hasChangedRights bool // in this step
	lastScene        scene
	lastCall         *call // of this step; nil after an event

	journal, violations []string
}

// scene is the place of one step.
type scene struct {
	*world
	*cluster
	ns string
}

func (w *world) begin(t *testing.T) {
	w.t, w.client = t, &http.Client{Transport: &http.Transport{DialContext: sim.Dial, DisableCompression: true}}
	w.startOutside()
	first := w.startFirstCluster()
	loadReads.Do(scene{w, first, home}.fetchReads)
	for _, ns := range []string{home, tenant} {
		scene{w, first, ns}.populate()
	}
	scene{w, first, home}.logInAsGuest()
	scene{w, first, home}.logInByProvider()
}

// populate gives a namespace some people and rooms, so that most later calls can succeed.
func (s scene) populate() {
	s.asOperator("PATCH /namespace", object{"stream_writers": append(slices.Clone(userNames), operator)})
	for range 3 {
		s.generate("user.register")
	}
	for range 2 {
		s.generate("room.create")
		s.connectSomebody()
	}
	s.useSession()
	s.restartArchive()
}

// drawScene mostly stays in the place of the last step, so that steps build on each other.
func (w *world) drawScene() scene {
	if last := w.lastScene; !slices.Contains(w.clusters, last.cluster) || !last.isServed() || w.oneIn(12) {
		w.lastScene = w.drawNewScene()
	}
	return w.lastScene
}

func (w *world) drawNewScene() scene {
	c := pick(w, w.clusters...)
	switch {
	case c.hasOnlyTenant:
		return scene{w, c, tenant}
	case c.hasLostTenant || c.isTenantDeleted:
		return scene{w, c, home}
	}
	return scene{w, c, pick(w, home, tenant, tenant)}
}

func (w *world) beginStep() {
	w.step++
	w.hasChangedRights, w.lastCall = false, nil
	for _, c := range w.clusters {
		c.before = moment{time.Now(), c.model.clone()}
		c.moments = append(c.moments, c.before)
	}
	sim.Sleep(w.t, 5*time.Millisecond) // a restore to that moment has nothing of this step
}

func (w *world) checkInvariants() {
	sim.Settle()
	w.checkArrivals()
	for _, c := range w.clusters {
		scene{w, c, home}.tryBags()
	}
	if c := w.lastCall; c != nil && c.isOK() {
		c.checkViews()
	}
	for _, c := range w.clusters {
		scene{w, c, home}.checkRetention()
		scene{w, c, tenant}.checkRetention()
		scene{w, c, home}.checkHolds()
		scene{w, c, tenant}.checkHolds()
		scene{w, c, home}.checkFamilies()
		scene{w, c, tenant}.checkFamilies()
		scene{w, c, tenant}.checkUserLimit()
	}
}

// checkArrivals checks what the clusters have sent by themselves.
func (w *world) checkArrivals() {
	for _, c := range w.clusters {
		s := scene{w, c, home}
		s.checkDeliveries()
		s.checkWebhooks()
	}
}

// note adds a line to the steps that a failure prints.
func (s scene) note(format string, args ...any) {
	line := fmt.Sprintf("%3d %s %s: ", s.step, time.Now().UTC().Format("04:05.0"), s.label)
	s.journal = append(s.journal, line+strings.TrimSpace(fmt.Sprintf(format, args...)))
}

// violate records a violation, and ends the walk. Its kind has no names or numbers.
func (s scene) violate(kind, format string, args ...any) {
	prefix := "VIOLATION: " + kind + ": "
	if !slices.ContainsFunc(s.violations, func(v string) bool { return strings.HasPrefix(v, prefix) }) {
		detail := fmt.Sprintf(format, args...)
		s.violations = append(s.violations, fmt.Sprintf("%sstep %d, %s: %.1500s", prefix, s.step, s.label, detail))
	}
	if !*collects {
		panic(endOfWalk{})
	}
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) newID() int {
	w.lastID++
	return w.lastID
}

func (w *world) oneIn(n int) bool { return w.dice.IntN(n) == 0 }

func (w *world) roll(n int) int { return w.dice.IntN(n) }

// pick returns one of the choices, or the zero value for an empty list.
func pick[T any](dice interface{ roll(int) int }, choices ...T) (choice T) {
	if len(choices) > 0 {
		choice = choices[dice.roll(len(choices))]
	}
	return choice
}

func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keep(v) })
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// oneLine makes the start of a body printable.
func oneLine(body string) string {
	start := strings.ToValidUTF8(body[:min(len(body), 400)], "")
	return strings.Join(strings.FieldsFunc(start, unicode.IsControl), " ")
}
