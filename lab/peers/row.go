//go:build linux

package main

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/madang-chat/madang/lab/chatload"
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

	follower bool // all clients connect to a node that is not the leader
	leader   bool // all clients connect to the leader

	rates  []int  // messages a second of a messenger, in the order of their measurement
	shares string // consecutive rows with the same name here are measured in one run
}

// group is a table of rows.
type group struct {
	title, about string
	rows         []row
}

// rowGroups returns all rows of the comparison.
func rowGroups() []group {
	return []group{
		storedGroup(),
		messengerGroup(),
		{
			"One room, as fast as it goes",
			"One publisher with 16 messages in flight. It sends the next one when an earlier one has reached all readers.",
			[]row{oneRoom("room", 0, 10000, 0), oneRoom("room", 1, 500, 0), plainTopic()},
		},
		{
			"One room at a fixed rate",
			"The first row offers 20,000 deliveries a second. The second offers a million, which not every broker can deliver.",
			[]row{oneRoom("offered", 1, 500, 40), {
				name: "flood", title: "QoS 0, 10,000 readers, 100 messages/s",
				timed: true, rate: 100, readers: 10000, overload: true,
				args: []string{"room", "-c=10000", "--rate=100"}, figures: []figure{perSecond, perCPU, p99},
			}},
		},
		{
			"Latency in a small room",
			"The time from publish to delivery, at a fixed rate. The null broker syncs each message here, so it shows what the disk permits.",
			[]row{smallRoom(10, 200, 1), smallRoom(10, 2000, 0), atFollower()},
		},
		{
			"1,000 rooms with 10 readers each",
			"QoS 0. One publisher sends to each room in turn.",
			[]row{{
				name: "rooms-offered", title: "2,000 messages/s", timed: true, rate: 2000, readers: 10,
				args: []string{"rooms", "--rooms=1000", "-c=10", "--rate=2000"}, figures: []figure{perCPU, p99},
			}},
		},
		{
			"Acknowledgements",
			"One publisher at QoS 1, without subscribers.",
			[]row{{
				name: "pub-1", title: "32 messages in flight", timed: true,
				args: []string{"pub", "-q=1", "-F=32", "-c=1"}, figures: []figure{acks, ackP99},
			}},
		},
		offlineGroup(),
		{
			"Connections",
			"Clients connect as fast as the broker answers, and then stay idle.",
			[]row{{
				name: "conn", title: "10,000", figures: []figure{connects, perConnection},
				args: []string{"conn", "-c=10000"},
			}},
		},
		scalingGroup(),
	}
}

func offlineGroup() group {
	return group{
		"Offline sessions",
		"QoS 1. 100 stored sessions that missed 1,000 messages reconnect at once.",
		[]row{{
			name: "return-100", title: "100 sessions back", figures: []figure{drain, complete}, sessions: 100,
			args: []string{"offline", "-c=100", "-L=1000", "-F=32"},
		}},
	}
}

// oneRoom returns the row of a room with many readers. rate is in messages a second; 0 = 16 messages in flight.
func oneRoom(name string, qos, readers, rate int) row {
	w := row{
		name:  fmt.Sprintf("%s-q%d-%d", name, qos, readers),
		title: fmt.Sprintf("QoS %d, %s readers", qos, grouped(readers)),
		args:  []string{"room", fmt.Sprintf("-c=%d", readers), fmt.Sprintf("-q=%d", qos)},
		timed: true, null: qos == 0, figures: []figure{perSecond, perCPU, p99},
	}
	if rate > 0 {
		w.title += fmt.Sprintf(", %s messages/s", grouped(rate))
		w.rate, w.readers, w.figures = float64(rate), readers, []figure{perCPU, p99}
		w.args = append(w.args, fmt.Sprintf("--rate=%d", rate))
	}
	return w
}

// plainTopic returns a row in which Madang has the same topic as the other brokers, instead of a room.
func plainTopic() row {
	w := oneRoom("plain", 1, 500, 0)
	w.title, w.args = w.title+" of a plain topic", append(w.args, "--plain")
	return w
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

func atFollower() row {
	w := smallRoom(10, 200, 1)
	w.name, w.title = "latency-nodes", w.title+", at a follower of three nodes"
	w.nodes, w.follower, w.only = 3, true, []string{ours}
	return w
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
