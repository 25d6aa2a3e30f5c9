//go:build linux

package main

import (
	"fmt"
	"strings"
)

// faults contains the errors of one broker in one row.
type faults struct {
	lost        int64
	disordered  int64 // includes messages that were delivered twice without the DUP flag
	unacked     int64
	misdirected int64
	refused     int64
	refusedWhy  string // reason of the first
	ended       int    // connections that the broker closed
	endedWhy    string // reason of the first
	forgotten   int    // stored sessions that the broker lost
	least       float64
	runs        int // runs with errors
}

// faultsOf collects the errors in the reports of a row. least is the share of delivered messages in the worst run.
func faultsOf(w *row, reports []*report) faults {
	all := faults{least: 1}
	for _, r := range reports {
		f := faults{
			lost: r.Lost, disordered: r.OutOfOrder, refused: r.Refused, ended: max(r.Disconnected-w.stuck, 0),
			forgotten: max(w.sessions-r.SessionsPresent, 0), least: 1,
		}
		if r.Scenario == "messenger" { // the other scenarios permit repeats
			f.disordered += r.Repeated
			f.unacked, f.misdirected = r.Messenger.Unacked, r.Messenger.Misdirected
			f.forgotten = r.Messenger.Forgotten
		}
		if !w.overload {
			f.least = w.share(r)
		}
		if f == (faults{least: 1}) {
			continue
		}
		all.runs++
		all.lost += f.lost
		all.disordered += f.disordered
		all.unacked += f.unacked
		all.misdirected += f.misdirected
		all.refused += f.refused
		all.ended += f.ended
		all.forgotten += f.forgotten
		all.least = min(all.least, f.least)
		if f.ended > 0 && all.endedWhy == "" {
			all.endedWhy = r.DisconnectedWhy
		}
		if f.refused > 0 && all.refusedWhy == "" {
			all.refusedWhy = r.RefusedWhy
		}
	}
	return all
}

// words describes the errors. Without errors it returns "". runs is the total number of runs.
func (f *faults) words(w *row, runs int) string {
	var words []string
	add := func(n int64, one, many, why string) {
		if n == 0 {
			return
		}
		said := plural(int(n), one, many)
		if why != "" {
			said += " (" + why + ")"
		}
		words = append(words, said)
	}
	add(f.lost, "message lost", "messages lost", "")
	add(f.disordered, "out of order or twice", "out of order or twice", "")
	add(f.unacked, "message not acknowledged", "messages not acknowledged", "")
	add(f.misdirected, "delivery to a wrong user", "deliveries to wrong users", "")
	add(f.refused, "message refused", "messages refused", f.refusedWhy)
	add(int64(f.ended), "connection ended by the broker", "connections ended by the broker", f.endedWhy)
	add(int64(f.forgotten), "session forgotten", "sessions forgotten", "")
	if f.least < 1 && w.figures[0].name != share.name {
		words = append(words, "did not keep up: "+percent(f.least)+" delivered in time")
	}
	if len(words) == 0 {
		return ""
	}
	text := strings.Join(words, ", ")
	if runs > 1 {
		text += fmt.Sprintf(", in %d of %d runs", f.runs, runs)
	}
	return text
}
