//go:build linux

package main

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/lab/chatload"
)

// row is a scenario that runs with every broker, and the values that are read from its reports.
type row struct {
	name    string   // name for -rows
	title   string   // label in the table
	args    []string // arguments of madang bench
	figures []figure

	chat  *chatload.Load // the load of a row for chat servers, which does not use madang bench
	setup time.Duration  // time for a long set-up, in addition to the limit of a run

	madang   []string // additional arguments for Madang
	only     []string // names of the brokers to measure; nil = all
	nodes    int      // nodes of Madang; 0 = one
	wss      bool     // the clients use WebSocket with TLS
	steady   bool     // has the warm-up and the least duration of a messenger
	timed    bool     // has a configurable duration
	null     bool     // the null broker supports the scenario
	synced   bool     // the null broker syncs each message to the disk
	routed   bool     // the null broker delivers by topic
	rate     float64  // messages a second, 0 = as fast as possible
	readers  int      // readers of each message; set if there is a rate
	overload bool     // the load is higher than a broker must handle
	stuck    int      // readers that never read; a broker may close their connections
	sessions int      // sessions that reconnect and must still exist

	busy     int  // processes that use the CPU meanwhile
	follower bool // all clients connect to a node that is not the leader
	leader   bool // all clients connect to the leader
	kill     bool // the leader is killed during the measured part

	rates  []int  // messages a second of a messenger, in the order of their measurement
	ladder bool   // the rates end at the first p99 that reaches ladderP99
	shares string // consecutive rows with the same name here are measured in one run
}

// group is a table of rows.
type group struct {
	title, about string
	rows         []row
}

var readers = []int{500, 2000, 10000}

// rowGroups returns all rows of the comparison.
func rowGroups() []group {
	return []group{
		storedGroup(),
		messengerGroup(),
		{
			"One room, as fast as it goes",
			"One publisher with 16 messages in flight. It sends the next one when an earlier one has reached all readers.",
			oneRoom("room", []figure{perCPU, p99}, func(int) float64 { return 0 }),
		},
		{
			"One room, 20,000 deliveries a second",
			"All brokers have the same rate of deliveries. Few of them can share a system call.",
			oneRoom("offered", []figure{perCPU, p99}, func(readers int) float64 { return 20000 / float64(readers) }),
		},
		{
			"Latency in a small room",
			"The time from publish to delivery, at a fixed rate. The null broker syncs each message here, so it shows what the disk permits.",
			[]row{smallRoom(1, 20, 1), smallRoom(10, 200, 1), smallRoom(10, 2000, 0), besideBusy(), atFollower()},
		},
		{
			"1,000 rooms with 10 readers each",
			"QoS 0. One publisher sends to each room in turn. The null broker delivers by topic and syncs each message.",
			[]row{
				{
					name: "rooms", title: "16 messages in flight", timed: true,
					args: []string{"rooms", "--rooms=1000", "-c=10"}, figures: []figure{perCPU, p99},
				},
				{
					name: "rooms-offered", title: "2,000 messages/s", timed: true, rate: 2000, readers: 10,
					null: true, synced: true, routed: true,
					args: []string{"rooms", "--rooms=1000", "-c=10", "--rate=2000"}, figures: []figure{perCPU, p99},
				},
			},
		},
		{
			"Acknowledgements",
			"QoS 1, 32 messages in flight for each publisher, no subscribers.",
			[]row{publishers(1), publishers(8)},
		},
		{
			"Offline sessions",
			"QoS 1. The rate of a publisher with 32 messages in flight, without and with 100 stored sessions that are offline. " +
				"Then 100 sessions that missed 1,000 messages reconnect at once.",
			[]row{
				{
					name: "absent-0", title: "5,000 messages, no sessions", figures: []figure{acks},
					args: []string{"pub", "-q=1", "-c=1", "-F=32", "-L=5000", "--warmup=0s", "-d=2m"},
				},
				{
					name: "absent-100", title: "5,000 messages, 100 sessions offline", figures: []figure{acks}, sessions: 100,
					args: []string{"offline", "-c=100", "-L=5000", "-F=32"},
				},
				{
					name: "return-100", title: "100 sessions back", figures: []figure{drain, complete}, sessions: 100,
					args: []string{"offline", "-c=100", "-L=1000", "-F=32"},
				},
			},
		},
		{
			"Connections",
			"They connect as fast as the broker answers, and then stay idle.",
			[]row{{
				name: "conn", title: "10,000", null: true, figures: []figure{connects, perConnection},
				args: []string{"conn", "-c=10000"},
			}},
		},
		{
			"Stalled readers",
			"50 readers and 200 messages/s, alone and beside 5 more that never read from their sockets. The messages have 4,096 " +
				"bytes, so that they do not fit into the buffers of the kernel.",
			slices.Concat(besideStuck(0), besideStuck(1)),
		},
		{
			"Overload",
			"10,000 readers and 100 messages/s, which are a million deliveries a second.",
			[]row{{
				name: "flood", title: "QoS 0", timed: true, null: true, rate: 100, readers: 10000, overload: true,
				args: []string{"room", "-c=10000", "--rate=100"}, figures: []figure{perSecond, p99},
			}},
		},
		{
			"Plain topics",
			"Madang has the same topics as the other brokers here. One publisher with 16 messages in flight, or 256 for many topics.",
			slices.Concat(plainTopics(0), plainTopics(1)),
		},
		scalingGroup(),
	}
}

// oneRoom returns the rows of a room with few and many readers. rate is in messages a second; 0 = 16 unacknowledged
// messages.
func oneRoom(name string, figures []figure, rate func(readers int) float64) (rows []row) {
	for qos := range 2 {
		for _, n := range readers {
			w := row{
				name:  fmt.Sprintf("%s-q%d-%d", name, qos, n),
				title: fmt.Sprintf("QoS %d, %s readers", qos, grouped(n)),
				args:  []string{"room", fmt.Sprintf("-c=%d", n), fmt.Sprintf("-q=%d", qos)},
				timed: true, null: qos == 0, figures: figures,
			}
			if r := rate(n); r > 0 {
				w.rate, w.readers = r, n
				w.args = append(w.args, "--rate="+strconv.FormatFloat(r, 'f', -1, 64))
			}
			rows = append(rows, w)
		}
	}
	return rows
}

// smallRoom returns the row of a room with few readers. rate is in messages a second.
func smallRoom(readers, rate, qos int) row {
	return row{
		name:  fmt.Sprintf("latency-%d", rate),
		title: fmt.Sprintf("QoS %d, %s, %s messages/s", qos, plural(readers, "reader", "readers"), grouped(rate)),
		args:  []string{"room", fmt.Sprintf("-c=%d", readers), fmt.Sprintf("-q=%d", qos), fmt.Sprintf("--rate=%d", rate)},
		timed: true, null: true, synced: true, rate: float64(rate), readers: readers, figures: []figure{p50, p99},
	}
}

func besideBusy() row {
	w := smallRoom(10, 200, 1)
	w.name, w.title, w.busy = "latency-busy", w.title+", beside 16 busy processes", 16
	return w
}

func atFollower() row {
	w := smallRoom(10, 200, 1)
	w.name, w.title = "latency-nodes", w.title+", at a follower of three nodes"
	w.nodes, w.follower, w.only = 3, true, []string{ours}
	return w
}

// plainTopics returns the rows of one topic with many subscribers, and of many topics with one each.
func plainTopics(qos int) []row {
	rows := []row{
		{name: "500", title: "500 subscribers", args: []string{"room", "-c=500"}},
		{name: "10000", title: "10,000 subscribers", args: []string{"room", "-c=10000"}},
		{name: "topics", title: "10,000 topics", args: []string{"rooms", "--rooms=10000", "-c=1", "-F=256"}},
	}
	for i := range rows {
		w := &rows[i]
		w.name, w.title = fmt.Sprintf("plain-q%d-%s", qos, w.name), fmt.Sprintf("QoS %d, %s", qos, w.title)
		w.args, w.timed, w.figures = append(w.args, fmt.Sprintf("-q=%d", qos), "--plain"), true, []figure{perCPU, p99, resident}
	}
	return rows
}

func publishers(n int) row {
	return row{
		name: fmt.Sprintf("pub-%d", n), title: fmt.Sprintf("%d × 32 in flight", n), timed: true,
		args: []string{"pub", "-q=1", "-F=32", fmt.Sprintf("-c=%d", n)}, figures: []figure{acks, ackP99},
	}
}

func besideStuck(qos int) []row {
	alone := row{
		name: fmt.Sprintf("alone-q%d", qos), title: fmt.Sprintf("QoS %d, alone", qos), timed: true, null: qos == 0,
		args: []string{"room", "-c=50", fmt.Sprintf("-q=%d", qos), "--rate=200", "-s=4096"},
		rate: 200, readers: 50, figures: []figure{share, p99, resident},
	}
	beside := alone
	beside.name, beside.title = fmt.Sprintf("stuck-q%d", qos), fmt.Sprintf("QoS %d, beside 5 stalled readers", qos)
	beside.args, beside.stuck = append(slices.Clone(alone.args), "--stuck=5"), 5
	return []row{alone, beside}
}

// selected returns the groups with only the rows whose names match.
func selected(groups []group, names *regexp.Regexp) (some []group, err error) {
	var all []string
	for _, g := range groups {
		var rows []row
		for _, w := range g.rows {
			all = append(all, w.name)
			if names.MatchString(w.name) {
				rows = append(rows, w)
			}
		}
		if len(rows) > 0 {
			g.rows = rows
			some = append(some, g)
		}
	}
	if len(some) == 0 {
		return nil, fmt.Errorf("-rows %s: no row has such a name; there are %s", names, strings.Join(all, ", "))
	}
	return some, nil
}

// hasColumn reports whether the table of a row has a column for a broker.
func (w *row) hasColumn(name string, withNull bool) bool {
	if w.chat != nil {
		return name == ours || name == ejabberd
	}
	return name != ejabberd && (name != kernel || withNull)
}

// share returns the share of the offered messages that a run delivered in the measured time. Without a fixed rate it
// returns 1.
func (w *row) share(r *report) float64 {
	offered := w.rate * float64(w.readers) * r.Seconds
	if offered == 0 {
		return 1
	}
	missing := offered - float64(r.Delivered)
	if r.Lost == 0 && missing <= max(2*float64(w.readers), offered/100) {
		return 1 // the missing messages were still on their way at the end
	}
	return min(1-missing/offered, 1)
}

// grouped formats a number with commas between groups of three digits.
func grouped(n int) string {
	s := strconv.Itoa(n)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}
