//go:build real && linux

package load

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/internal/clock"
)

// figures has the results of a run by their names.
type figures map[string]float64

// run is one measurement with nodes of its own.
type run struct {
	options
	t          *testing.T
	label      string
	ctx        context.Context
	background sync.WaitGroup
	alerts     sync.Map     // It has the time at which each alert was first seen.
	nodes      []*crowdNode // These nodes must stay alive.
	crowds     []*arrivingCrowd
	figures    figures

	began, reported time.Time
	cpuBefore       float64
	isInterrupted   bool
}

// measure runs a scenario as a subtest. A failed scenario returns the figures that it has so far.
func (o options) measure(t *testing.T, label string, scenario func(*run)) figures {
	r := &run{options: o, label: label, figures: figures{}}
	t.Run(label, func(t *testing.T) {
		ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, unix.SIGTERM)
		r.t, r.ctx = t, ctx
		r.restartClock()
		defer r.background.Wait()
		defer stop()
		defer r.finish()
		scenario(r)
	})
	if r.isInterrupted {
		t.FailNow()
	}
	return r.figures
}

// restartClock makes the times of progress lines and alerts count from now.
func (r *run) restartClock() {
	r.began, r.reported, r.cpuBefore = time.Now(), time.Now(), cpuOf(os.Getpid())
}

func (r *run) generatorCPU() float64 { return cpuOf(os.Getpid()) - r.cpuBefore }

func (r *run) finish() {
	r.isInterrupted = r.ctx.Err() != nil
	r.printProgress("the end")
	r.checkCrowds()
	for _, n := range r.nodes {
		n.keep("log.txt", []byte(n.Log()))
	}
	for alert, seen := range r.alerts.Range {
		r.figures[fmt.Sprint("alert_", alert, "_at_s")] = seen.(time.Time).Sub(r.began).Seconds()
	}
	printMedians(r.t.Output(), []figures{r.figures})
}

// checkCrowds prints the reasons of all refusals and failures, and fails the run for a wrong response.
func (r *run) checkCrowds() {
	for _, c := range r.crowds {
		c.mu.Lock()
		for _, reason := range slices.Sorted(maps.Keys(c.reasons)) {
			fmt.Fprintf(r.t.Output(), "%s: %d times %s\n", c.label, c.reasons[reason], reason)
		}
		c.mu.Unlock()
		if wrong := c.count("wrong"); wrong > 0 {
			r.t.Errorf("%d responses were wrong", wrong)
		}
	}
}

func (r *run) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *run) printProgress(what string) {
	r.reported = time.Now()
	out := r.t.Output()
	fmt.Fprintf(out, "%3.0f s, %s: generator %.1f CPU-s",
		time.Since(r.began).Seconds(), what, r.generatorCPU())
	for _, n := range r.nodes {
		fmt.Fprintf(out, "; %s %.1f CPU-s %.0f MB", n.name, n.cpu(), n.megabytes("VmRSS"))
	}
	for _, c := range r.crowds {
		if c.label != "" {
			c.mu.Lock()
			fmt.Fprintf(out, "; %s %s", c.label, strings.TrimPrefix(fmt.Sprint(c.counts), "map"))
			c.mu.Unlock()
		}
	}
	fmt.Fprintln(out)
}

// await waits for a state, and prints the progress. The time limit or the death of a node ends the run, so a scenario
// records its figures in deferred calls.
func (r *run) await(what string, isReached func() bool) {
	r.t.Helper()
	for began := time.Now(); !isReached(); {
		for _, n := range r.nodes {
			if n.cpu() == 0 {
				log := n.Log()
				r.t.Fatalf("%s has died before %s; its log ends with:\n%s", n.name, what, log[max(0, len(log)-1000):])
			}
		}
		if time.Since(began) > r.limit {
			r.t.Fatalf("not within -limit=%v: %s", r.limit, what)
		}
		if time.Since(r.reported) >= 10*time.Second {
			r.printProgress("awaiting " + what)
		}
		if !clock.Sleep(r.ctx, tick/2) {
			r.t.Fatal("the run was interrupted")
		}
	}
}

// during awaits the end of work, which must return when the run ends.
func (r *run) during(what string, work func()) {
	r.t.Helper()
	var isDone atomic.Bool
	go func() {
		work()
		isDone.Store(true)
	}()
	r.await(what, isDone.Load)
}

// hold lets the current load go on for a time.
func (r *run) hold(what string, d time.Duration) {
	began := time.Now()
	r.await(what, func() bool { return time.Since(began) >= d })
}

func (r *run) wait(done <-chan struct{}) {
	select {
	case <-done:
	case <-r.ctx.Done():
	}
}
