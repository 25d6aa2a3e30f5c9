//go:build real && linux

package load

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/process"
)

type options struct {
	binary, dir, via, mode, goMemory, cgroup string
	centrifugo                               string
	users, chatters, stallers, pages, town   int
	capMB                                    int
	cores, rate                              float64
	within, phase, rest, limit               time.Duration
	keepsProfiles, killsFollower, deflates   bool
}

// scenarios has each scenario with its default users and share of cores.
var scenarios = map[string]struct {
	play  func(*run)
	users int
	cores float64
}{
	"orderly":  {orderly, 10_000, 0},
	"reading":  {reading, 1000, 0},
	"storm":    {storm, 10_000, 0.5},
	"messages": {overloadByMessages, 3000, 0.2},
	"starts":   {overloadByStarts, 7000, 0.2},
	"stallers": {stallers, 2000, 0},
	"failover": {failover, 12_000, 0},
	"cap":      {memoryCap, 10_000, 0},
	"reopen":   {reopen, 5000, 0},
	"live":     {live, 10_000, 0},
	"audience": {audience, 10_000, 0},
	"raid":     {raid, 10_000, 0},
	"cdn":      {behindNginx, 10_000, 0},
	"million":  {million, 1_000_000, 0},
}

// messageRates has the default of -rate for the scenarios with a live room.
var messageRates = map[string]float64{"live": 5, "audience": 5, "raid": 5, "cdn": 5, "million": 500}

// TestBench prints the figures of the scenarios. MADANG_CROWD has the flags; make bench-crowd sets it.
func TestBench(t *testing.T) {
	args, isWanted := os.LookupEnv("MADANG_CROWD")
	if !isWanted {
		t.Skip("run make bench-crowd")
	}
	t.Chdir("../../..")
	debug.SetGCPercent(400)
	bench(t, 1000, args)
}

// TestSmallCrowd checks each transport, each kind of login, and each scenario that needs no cgroup or cluster.
func TestSmallCrowd(t *testing.T) {
	small := "-users 12 -chatters 4 -stallers 14 -pages 2 -cores 0 -within 10ms -phase 100ms -rest 0 -limit 2m " +
		"-profiles=false -dir " + t.TempDir() + " -binary " + process.Build(t) + " "
	for _, args := range []string{
		"-cores 1 storm",
		"-via tls stallers",
		"-via https -users 50 reading",
		"-via tcp -mode stored messages",
		"-via ws -mode guest starts",
		"-via http -mode password -users 2 orderly",
		"live",
		"audience",
		"-users 41 -rate 50 -deflate audience",
		"raid",
		"-rate 20 million",
	} {
		bench(t, largeGroup, small+args)
	}
}

func bench(t *testing.T, town int, args string) {
	o := options{town: town}
	f := flag.NewFlagSet("make bench-crowd ARGS='[flags] [scenarios]'", flag.ContinueOnError)
	runs := f.Int("runs", 1, "runs of each scenario")
	vias := f.String("via", "wss", "transports, with commas: tcp, tls, ws, wss, http, https")
	modes := f.String("mode", "clean", "kinds of users, with commas: clean, stored, guest, password")
	users := f.Int("users", 0, "users; each scenario has its own default")
	cores := f.Float64("cores", -1, "share of cores for each node; 0 is no limit, and -1 the default of the scenario")
	within := f.Duration("within", 0, "time in which all users arrive; by default 2s, and 10s with a live room")
	rate := f.Float64("rate", 0, "messages a second; by default 5 with a live room, but 500 in million")
	f.StringVar(&o.binary, "binary", "", "madang binary; by default this tree is built")
	f.StringVar(&o.centrifugo, "centrifugo", "", "audience: measure this binary of Centrifugo 6 instead of Madang")
	f.BoolVar(&o.deflates, "deflate", false, "WebSocket clients offer permessage-deflate, as Chrome does")
	f.StringVar(&o.dir, "dir", "bin/crowd", "directory that keeps the filled stores, the profiles and the logs")
	f.BoolVar(&o.keepsProfiles, "profiles", true, "take a CPU profile of every 10 s")
	f.StringVar(&o.goMemory, "gomemlimit", "2GiB", "GOMEMLIMIT of each node, except in cap")
	f.DurationVar(&o.limit, "limit", 5*time.Minute, "longest wait for one state")
	f.IntVar(&o.chatters, "chatters", 200, "further users who are already chatting; messages takes up to 100")
	f.DurationVar(&o.phase, "phase", 20*time.Second,
		"messages, starts: time of overload; cap: time without progress; with a live room: steady time")
	f.IntVar(&o.pages, "pages", 20, "reading: pages for each user")
	f.DurationVar(&o.rest, "rest", 30*time.Second, "reading: longest wait for the node to drop the pages")
	f.IntVar(&o.stallers, "stallers", 2000, "stallers: clients that stall")
	f.BoolVar(&o.killsFollower, "follower", false, "failover: kill a follower instead of the leader")
	f.IntVar(&o.capMB, "cap", 512, "cap, reopen: memory of the cgroup in MiB")
	f.StringVar(&o.cgroup, "cgroup", "", "cap: directory of the parent cgroup; by default that of this process")
	if err := f.Parse(strings.Fields(args)); errors.Is(err, flag.ErrHelp) {
		return
	} else if err != nil {
		t.Fatal(err)
	}
	names := choose(t, cmp.Or(strings.Join(f.Args(), ","), "storm"), slices.Sorted(maps.Keys(scenarios))...)
	transports := choose(t, *vias, slices.Sorted(maps.Keys(tlsListeners))...)
	logins := choose(t, *modes, "clean", "stored", "guest", "password")
	if err := os.MkdirAll(o.dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if o.binary == "" {
		o.binary = process.Build(t)
	}
	for _, name := range names {
		s := scenarios[name]
		o.users, o.cores = cmp.Or(*users, s.users), *cores
		o.within = cmp.Or(*within, 2*time.Second)
		o.rate = cmp.Or(*rate, messageRates[name])
		if messageRates[name] > 0 {
			o.within = cmp.Or(*within, 10*time.Second)
		}
		if o.cores < 0 {
			o.cores = s.cores
		}
		for _, o.via = range transports {
			for _, o.mode = range logins {
				o.repeat(t, name, *runs)
			}
		}
	}
}

func choose(t *testing.T, list string, known ...string) []string {
	chosen := strings.Split(list, ",")
	for _, word := range chosen {
		if !slices.Contains(known, word) {
			t.Fatalf("%q must be one of %v", word, known)
		}
	}
	return chosen
}

func (o options) repeat(t *testing.T, name string, runs int) {
	title := fmt.Sprintf("%s -via %s -mode %s -users %d -cores %g", name, o.via, o.mode, o.users, o.cores)
	if o.mode == "guest" && slices.Contains([]string{"reading", "messages", "failover"}, name) {
		t.Fatalf("cannot run %s because guests do not write; choose another mode", title)
	}
	if messageRates[name] > 0 && o.mode != "clean" {
		t.Fatalf("cannot run %s because it has its own mix of guests and users; leave out -mode", title)
	}
	fmt.Fprintln(t.Output(), title)
	var all []figures
	for range runs {
		all = append(all, o.measure(t, name, scenarios[name].play))
	}
	if runs > 1 {
		fmt.Fprintf(t.Output(), "medians of %d runs: %s\n", runs, title)
		printMedians(t.Output(), all)
	}
}

// printMedians prints the median of each figure. For several runs it adds the single values.
func printMedians(w io.Writer, runs []figures) {
	values := map[string][]float64{}
	for _, f := range runs {
		for key, value := range f {
			values[key] = append(values[key], value)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		sorted := slices.Sorted(slices.Values(values[key]))
		lower, upper := sorted[(len(sorted)-1)/2], sorted[len(sorted)/2]
		fmt.Fprintf(w, "  %-32s %10.2f", key, (lower+upper)/2)
		if len(runs) > 1 {
			fmt.Fprintf(w, "  %.2f", values[key])
		}
		fmt.Fprintln(w)
	}
}
