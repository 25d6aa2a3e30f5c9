package walk

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const (
	wholeWalk = 500 // steps
	shortWalk = 100
)

var (
	firstSeed  = flag.Uint64("walk.seed", 0, "the first seed")
	seeds      = flag.Uint64("walk.seeds", 1, "the number of seeds, with -walk.seed")
	duration   = flag.Duration("walk.duration", 0, "walk new seeds for this time")
	shrinkTime = flag.Duration("walk.shrink", 0, "after a violation, look for a shorter walk for this time")
	showsTally = flag.Bool("walk.tally", false, "print how often each call was tried, and how often it succeeded")
	collects   = flag.Bool("walk.collect", false, "continue after a violation, and report each kind once for each seed")
)

func TestMain(m *testing.M) { testcluster.VerifyTestMain(m) }

func TestWalk(t *testing.T) {
	counts := tally{}
	run := func(seed uint64, steps int) bool {
		return t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { walkSeed(t, seed, steps, counts) }) || *collects
	}
	switch {
	case *duration > 0:
		seed, began := cmp.Or(*firstSeed, 1+rand.Uint64N(1e9)), time.Now()
		for run(seed, wholeWalk) && time.Since(began) < *duration {
			seed++
		}
		counts.check(t)
	case *firstSeed > 0:
		for i := range *seeds {
			run(*firstSeed+i, wholeWalk)
		}
	default:
		run(1, scale.Of(shortWalk, wholeWalk))
	}
	if *showsTally {
		for _, name := range sortedKeys(counts) {
			t.Logf("%5d of %5d  %s", counts[name].successes, counts[name].tries, name)
		}
	}
}

// walkSeed runs the state machine once, or more often to shrink a failure.
func walkSeed(t *testing.T, seed uint64, steps int, counts tally) {
	checks := 1
	if testing.Short() {
		checks = 5 // rapid divides by five
	}
	// rapid takes its settings only as flags. Its number of steps is a mean, so the walk ends by its own count.
	for name, value := range map[string]any{
		"seed": seed, "checks": checks, "steps": 1 << 30, "shrinktime": *shrinkTime, "nofailfile": true,
	} {
		if err := flag.Set("rapid."+name, fmt.Sprint(value)); err != nil {
			t.Fatal(err)
		}
	}
	var w *world
	defer func() {
		if t.Failed() {
			fmt.Fprintf(t.Output(), "%s\n", strings.Join(w.journal, "\n"))
			t.Errorf("seed %d:\n%s\nrepeat it with: make walk SEED=%[1]d", seed, strings.Join(w.violations, "\n"))
		}
	}()
	rapid.Check(t, func(machine *rapid.T) {
		w = &world{counts: counts}
		var stop any
		sim.Always(t, func(t *testing.T) {
			defer func() { stop = keepStack(recover()) }() // rapid must get its panics in its own goroutine
			sim.Race(func() { w.walk(t, machine, steps) })
		})
		if _, hasEnded := stop.(endOfWalk); !hasEnded && stop != nil {
			panic(stop)
		}
		if len(w.violations) > 0 && *shrinkTime > 0 {
			machine.Fatal("an invariant is violated")
		}
	})
	if len(w.violations) > 0 {
		t.Fail()
	}
}

// keepStack adds the stack to the panic of a faulty generator.
func keepStack(recovered any) any {
	if err, ok := recovered.(error); ok {
		return errors.Join(err, errors.New(string(debug.Stack())))
	}
	return recovered
}

// endOfWalk is the panic that leaves rapid's loop.
type endOfWalk struct{}

func (w *world) walk(t *testing.T, machine *rapid.T, steps int) {
	w.dice = drawDice(machine)
	w.begin(t)
	actions := w.drawActions()
	machine.Repeat(map[string]func(*rapid.T){
		"step": func(machine *rapid.T) {
			w.dice = drawDice(machine)
			w.beginStep()
			pick(w, actions...)(w.drawScene())
		},
		"": func(*rapid.T) {
			w.checkInvariants()
			if w.step == steps {
				panic(endOfWalk{})
			}
		},
	})
}

// drawDice returns the source of all choices of one step. So rapid can remove a step without changing the later ones,
// and its preference for small numbers does not distort the weights.
func drawDice(machine *rapid.T) *rand.Rand {
	var seed [32]byte
	copy(seed[:], rapid.SliceOfN(rapid.Byte(), 8, 8).Draw(machine, "dice"))
	return rand.New(rand.NewChaCha8(seed))
}

// drawActions returns each call and each event as often as its weight says. Each walk prefers the calls of two topics,
// and so reaches states that need several of them.
func (w *world) drawActions() (all []func(scene)) {
	rows := w.clusters[0].nodes[0].Calls().Rows()
	preferred := []string{pick(w, rows...).Topic, pick(w, rows...).Topic}
	for _, row := range rows {
		name, weight := row.Name, cmp.Or(generators[row.Name].weight, 1)
		if slices.Contains(preferred, row.Topic) {
			weight *= 4
		}
		for range weight {
			all = append(all, func(s scene) { s.generate(name) })
		}
	}
	for _, e := range events {
		for range e.weight {
			all = append(all, e.run)
		}
	}
	return all
}

// tally counts the results of each call, and of each param of a read, over all seeds.
type tally map[string]struct {
	tries, successes int
	lastRefusal      string
}

func (counts tally) add(name string, r response) {
	count := counts[name]
	count.tries++
	if r.isOK() {
		count.successes++
	} else {
		count.lastRefusal = r.body
	}
	counts[name] = count
}

// check fails for a generator that tests nothing, because the node refuses all its calls.
func (counts tally) check(t *testing.T) {
	const enoughTries = 200
	for _, name := range sortedKeys(counts) {
		if count := counts[name]; count.successes == 0 && generators[name].refusedSince == "" {
			t.Logf("%s was refused in all %d tries, at last with %s", name, count.tries, count.lastRefusal)
			if count.tries >= enoughTries {
				t.Fail()
			}
		}
	}
}

func TestEveryCallHasAGenerator(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		table := testcluster.Start(t, testcluster.Options{}).Calls()
		for _, row := range table.Rows() {
			if _, ok := generators[row.Name]; !ok {
				t.Errorf("the call %s has no generator; add its row to generators_test.go", row.Name)
			}
		}
		for name, g := range generators {
			if table.Find(name) == nil {
				t.Errorf("the generator %s has no call; remove it", name)
			}
			for word := range strings.FieldsSeq(g.params) {
				if _, value, _ := parseParam(word); values[value] == nil {
					t.Errorf("the generator %s needs the value %s; add it to values_test.go", name, value)
				}
			}
		}
	})
}
