//go:build linux

package main

import "fmt"

// Effect of hostile clients on other clients, as the ratio of the values with and without hostile clients in the same
// run.
var (
	besideP99 = figure{
		name: "p99 of other clients, under attack / alone", text: precise, less: true,
		of: func(_ *row, r *report) (float64, bool) {
			alone, _ := r.LiveBefore.p99()
			beside, ok := r.LiveDuring.p99()
			return beside / max(alone, 1e-3), ok && alone > 0
		},
	}
	besideThroughput = figure{
		name: "deliveries/s to other clients, under attack / alone", text: precise,
		of: func(_ *row, r *report) (float64, bool) { return r.Beside / max(r.Alone, 1e-9), r.Alone > 0 },
	}
	besideCPU = figure{
		name: "CPU of the broker, under attack / alone", text: precise, less: true,
		of: func(_ *row, r *report) (float64, bool) { return r.BesideCPU / max(r.AloneCPU, 1e-9), r.AloneCPU > 0 },
	}
	taken = figure{
		name: "flood messages accepted", text: count, less: true,
		of: func(_ *row, r *report) (float64, bool) { return r.FloodAcked, true },
	}
	back = figure{
		name: "time until all reconnected, s", text: precise, less: true,
		of: func(_ *row, r *report) (float64, bool) { return r.DrainSeconds, r.DrainSeconds > 0 },
	}
	refusedConnects = figure{
		name: "connections refused", text: count, less: true,
		of: func(_ *row, r *report) (float64, bool) { return r.Attempts, true },
	}
)

// hostileGroups returns the rows for hostile clients. They are measured by make bench-hostile.
func hostileGroups() []group {
	return []group{
		{
			"Hostile loads: a flood",
			"50 readers and 10 publishers with 20 messages/s each, in turn alone and beside 10 clients that send as fast as " +
				"their sockets accept data. Madang has its default rate limits.",
			[]row{hostileFlood(10)},
		},
		{
			"Hostile loads: a storm",
			"The same readers, beside stored sessions that lose their connections at the same moment and reconnect at once.",
			[]row{hostileStorm(10000)},
		},
		{
			"Hostile loads: slow readers",
			"1,000 readers of a room with 10 messages/s of 4,096 bytes, alone and beside 1,000 slow ones. A third of these never " +
				"reads, a third reads a byte a second, a third never acknowledges.",
			[]row{hostileSlow(0), hostileSlow(1000)},
		},
	}
}

var limited = []string{"--set", "limits.messages_per_second=50", "--set", "limits.bytes_per_second=1MiB"}

func hostileFlood(n int) row {
	return row{
		name: fmt.Sprintf("hostile-flood-%d", n), title: plural(n, "flood", "floods"), madang: limited,
		args: []string{"flood", fmt.Sprintf("--floods=%d", n)}, figures: []figure{besideThroughput, besideP99, besideCPU, taken},
	}
}

func hostileStorm(n int) row {
	return row{
		name: fmt.Sprintf("hostile-storm-%d", n), title: grouped(n) + " sessions", sessions: n,
		args:    []string{"storm", fmt.Sprintf("--sessions=%d", n)},
		figures: []figure{back, besideThroughput, besideP99, refusedConnects, resident},
	}
}

func hostileSlow(n int) row {
	w := row{
		name: fmt.Sprintf("hostile-slow-%d", n), title: "alone", timed: true, rate: 10, readers: 1000, stuck: n,
		args:    []string{"room", "-c=1000", "-q=1", "--rate=10", "-s=4096"},
		figures: []figure{share, p99, resident},
	}
	if n > 0 {
		w.title = fmt.Sprintf("beside %s slow ones", grouped(n))
		w.args = append(w.args, fmt.Sprintf("--slow=%d", n))
	}
	return w
}
