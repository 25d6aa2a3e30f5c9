//go:build linux

package bench

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"
)

// maxUsers is the highest valid number of users. A higher one is probably a mistake.
const maxUsers = 10_000_000

// messengerGiveUp is the default of Target.giveUp. It is longer than an election, because a loss fails the run.
const messengerGiveUp = 10 * time.Second

// laterWarmup limits the warm-up of the rates after the first, which do not follow the opening.
const laterWarmup = 2 * time.Second

// The progress when the load of a rate begins, and when its measured part begins.
const (
	sendingLine   = "sending messages"
	measuringLine = "measuring"
)

// Messenger measures the load of a messenger: many users, each in many quiet rooms, with typing and marks. It checks
// that each reader gets each message once.
type Messenger struct {
	Target
	Others  []Target // further nodes, of which only the addresses are used; the users connect to all nodes in turn
	Plain   bool     // use plain topics instead of Madang's rooms
	Changes bool     // follow the list of rooms by me/changes; no effect with Plain

	Users     int
	Rates     []float64     // messages a second, on average; measured in turn on the same connections
	UntilP99  time.Duration // the run ends after the first rate whose p99 is not below it; 0 = no limit
	Seed      uint64        // determines the rooms, the writers and the times of the messages
	Clean     bool          // false: each user has a stored session
	Offline   float64       // share of the users that disconnect before the load; stored sessions return after it
	Churn     float64       // users a second that leave, and return at another node with their stored session
	History   float64       // pages of history a second
	Reconnect bool          // a user that loses its connection connects to the next node, and a repeated message is no error

	ConnRate float64       // connections a second, 0 = as fast as the broker answers
	Warmup   time.Duration // time before the measured part
	Duration time.Duration
	Progress func(string)

	pause time.Duration // from typing to the message, and from a delivery to its read mark; 0 = a second
}

func (o *Messenger) offlineUsers() int { return int(o.Offline * float64(o.Users)) }

// absence returns how long a user of the churn stays away.
func (o *Messenger) absence() time.Duration { return absentPauses * cmp.Or(o.pause, time.Second) }

// maxChurn returns the churn at which half of the online users are away.
func (o *Messenger) maxChurn() float64 {
	return float64(o.Users-o.offlineUsers()) / 2 / o.absence().Seconds()
}

func (o *Messenger) validate() error {
	switch {
	case len(o.Rates) == 0 || slices.ContainsFunc(o.Rates, func(rate float64) bool { return !(rate > 0 && rate <= maxRate) }):
		return optionf("--rate must be above 0 and at most %d a second", maxRate)
	case o.UntilP99 < 0:
		return optionf("--until-p99 %v: must not be negative", o.UntilP99)
	case len(o.Rates) > 1 && o.Offline > 0:
		return optionf("--offline needs a single --rate, because the offline users return after it")
	case !(o.Offline >= 0 && o.Offline < 1):
		return optionf("--offline %v: must be a share of at least 0 and below 1", o.Offline)
	case o.Plain && o.History > 0:
		return optionf("--history needs Madang's rooms; leave it or --plain out")
	case o.Reconnect && o.Clean:
		return optionf("--reconnect needs stored sessions, because a clean session misses messages while it is away; leave --clean out")
	case o.Churn > 0 && o.Clean:
		return optionf("--churn needs stored sessions, because a clean session misses messages; leave --clean out")
	case o.Churn != 0 && !(o.Churn > 0 && o.Churn <= o.maxChurn()):
		return optionf("--churn %v: must be 0 to %g a second, so that half of the users stay; use more users with -c",
			o.Churn, o.maxChurn())
	case !o.Plain && o.expand(o.User, 0) == o.expand(o.User, 1):
		return optionf("-u %s: must contain %%i, because each client is a user of its own", o.User)
	case o.Plain && strings.ContainsAny(o.Prefix, "/+#"):
		return optionf("--prefix %s: must not contain /, + or #, because it is a part of the topics", o.Prefix)
	}
	return checkAll(
		checkCount("users", "-c", o.Users, directRooms+1, maxUsers), checkRate("--history", o.History),
		checkRate("-R", o.ConnRate), period{o.Warmup, o.Duration}.check(),
	)
}

// messenger is a run of Messenger.
type messenger struct {
	*crowd
	*graph
	traffic
	redialer
	churn
	o     *Messenger
	nodes []*Target
	pause int64

	byName   map[string]int32 // rooms whose first heads are expected; nil after the opening
	unopened int              // users that wait for a SUBACK or a first head
	opened   int64            // time of the last SUBACK or first head
}

// Run runs the scenario, and returns the report of the last rate that it measured. If messages were lost, repeated or
// refused, it measures no further rate and returns the results and an error.
func (o *Messenger) Run(ctx context.Context) (*Report, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	empty, err := measure(o.PIDs)
	if err != nil {
		return nil, err
	}
	first := o.Target
	first.giveUp = cmp.Or(o.giveUp, messengerGiveUp)
	first.PIDs = nil // the run goes on when a node is killed, so it measures the processes itself
	c, err := newCrowd(ctx, &first, o.Progress)
	if err != nil {
		return nil, err
	}
	defer c.close()
	c.parallel = true
	random := rand.New(rand.NewPCG(o.Seed, 0))
	r := &messenger{crowd: c, graph: newGraph(o, random), o: o, nodes: []*Target{&first}, pause: int64(cmp.Or(o.pause, time.Second))}
	r.traffic, r.churn = newTraffic(o.Seed), newChurn(o.Seed)
	for _, t := range o.Others {
		if err := t.resolve(ctx); err != nil {
			return nil, err
		}
		r.nodes = append(r.nodes, &t)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer r.dials.Wait()
	defer cancel()
	r.dial = func(u int32) { r.connectAgain(ctx, u) }

	m := &MessengerReport{Users: o.Users, Offline: o.offlineUsers(), Stored: !o.Clean}
	opening := Report{Scenario: "messenger", QoS: 1, Messenger: m, RSSBefore: empty.rss}
	if !o.Plain {
		start := r.clock()
		if err := (&setup{crowd: c, graph: r.graph, o: o}).run(ctx); err != nil {
			return nil, err
		}
		m.SetupSeconds = float64(r.clock()-start) / 1e9
	}
	m.RSSAfterSetup = r.usage().rss
	if err := r.connectAll(ctx); err != nil {
		return nil, err
	}
	opening.ConnectsPerSecond = r.rate
	if err := r.openAll(ctx, m); err != nil {
		return nil, err
	}
	var earlier []*Report
	for warmup := o.Warmup; ; warmup = min(warmup, laterWarmup) {
		rep, err := r.measureRate(ctx, opening, o.Rates[len(earlier)], warmup)
		if err != nil {
			return nil, err
		}
		if err := o.verdict(rep); err != nil || len(earlier)+1 == len(o.Rates) || o.isTooSlow(rep) {
			rep.Earlier = earlier
			return rep, err
		}
		earlier = append(earlier, rep)
	}
}

// isTooSlow reports whether the p99 of a rate has reached the limit.
func (o *Messenger) isTooSlow(r *Report) bool {
	return o.UntilP99 > 0 && r.Latency != nil && r.Latency.P99 >= o.UntilP99.Seconds()*1000
}

// measureRate sends messages at one rate and waits for their deliveries. It adds the results to a copy of the
// opening's report.
func (r *messenger) measureRate(ctx context.Context, rep Report, rate float64, warmup time.Duration) (*Report, error) {
	rep.Messenger = new(*rep.Messenger)
	rep.Messenger.Rate = rate
	if err := r.load(ctx, &rep, warmup); err != nil {
		return nil, err
	}
	if err := r.drain(ctx); err != nil {
		return nil, err
	}
	r.locked(func() { r.count(&rep) })
	empty := rep.RSSBefore
	r.fill(&rep)
	rep.Connections, rep.RSSBefore = r.o.Users, empty
	for _, t := range r.o.Others {
		rep.Target += " " + t.Name
	}
	if rep.RSS > 0 {
		rep.Messenger.KBPerUser = float64(rep.RSS-empty) / 1024 / float64(r.o.Users)
	}
	return &rep, nil
}

// usage returns the usage of the broker's processes, or zeros if one of them has ended.
func (r *messenger) usage() usage {
	u, err := measure(r.o.PIDs)
	if err != nil {
		return usage{}
	}
	return u
}

// usageOfEach returns the usage of each of the broker's processes, with zeros for one that has ended.
func (r *messenger) usageOfEach() []usage {
	all := make([]usage, len(r.o.PIDs))
	for i, pid := range r.o.PIDs {
		all[i], _ = measure([]int{pid})
	}
	return all
}

// ownCPU returns the CPU seconds that the load generator has used.
func ownCPU() float64 {
	u, _ := measure([]int{os.Getpid()}) // without /proc the figure is left out
	return u.cpu
}

// connectAll connects the users. With MQTT 5 each starts a new session.
func (r *messenger) connectAll(ctx context.Context) error {
	conns := make([]*conn, len(r.users))
	for i := range conns {
		conns[i] = r.newConn(int32(i))
		conns[i].login.clean = r.o.Clean || r.o.Version == version5
	}
	return r.connect(ctx, conns, r.o.ConnRate)
}

func (r *messenger) newConn(number int32) *conn {
	u := &r.users[number]
	u.conn = &conn{ev: r, target: r.nodes[u.node], login: r.o.login(int(number), r.o.Clean), number: int(number)}
	if u.offline && !r.o.Clean { // the session must outlast a long run
		u.conn.login.expiry += uint32((r.o.Warmup + r.o.Duration) / time.Second)
	}
	return u.conn
}

// load disconnects the offline users, and sends messages during the warm-up and the measured part.
func (r *messenger) load(ctx context.Context, rep *Report, warmup time.Duration) error {
	r.say(sendingLine)
	r.locked(func() {
		for i := range r.users {
			if u := &r.users[i]; u.offline {
				u.conn.disconnect()
			}
		}
		r.timed = true
		r.begin(r.tick(), rep.Messenger.Rate)
		r.nextLeave = after(r.now, r.leavers, r.o.Churn)
	})
	t, err := r.run(ctx, period{warmup, r.o.Duration}, r)
	if err != nil {
		return err
	}
	end, own := r.usage(), ownCPU()
	if end.rss > 0 && r.usageAtStart.rss > 0 {
		t.cpu, t.rss = end.cpu-r.usageAtStart.cpu, end.rss
	}
	t.fill(rep)
	rep.Messenger.Nodes = nodeReports(r.o.PIDs, r.eachAtStart, r.usageOfEach(), rep.Published)
	r.locked(func() {
		r.end(r.tick())
		r.nextLeave = never
		rep.Messenger.divide(rep, r.packets, r.marks, r.reads-r.readsAtStart, own-r.ownAtStart)
	})
	return nil
}

func (r *messenger) totals() totals { return r.sum }

func (r *messenger) resetHistograms() {
	r.say(measuringLine)
	r.usageAtStart, r.eachAtStart, r.ownAtStart, r.readsAtStart = r.usage(), r.usageOfEach(), ownCPU(), r.reads
	r.from, r.packets, r.marks = r.tick(), [packetKinds]uint64{}, 0
}

func (r *messenger) over() bool { return r.ended >= len(r.online) }

// step does the work that is due, and handles events.
func (r *messenger) step(int64) error {
	var next int64
	r.locked(func() { next = min(r.sendDue(), r.leaveDue(), r.dialDue()) })
	return r.poll(min(time.Duration(next-r.clock()), longWait))
}

// drain connects the offline sessions again, and waits until all messages have arrived or count as lost.
func (r *messenger) drain(ctx context.Context) error {
	r.say("waiting for the last messages")
	r.locked(func() {
		r.lastProgress = r.tick()
		for i := range r.users {
			if r.users[i].offline && !r.o.Clean {
				r.absent++
				r.toDial.push(dialAt{r.now, int32(i)})
			}
		}
	})
	for ctx.Err() == nil {
		var done bool
		r.locked(func() {
			patience := r.target.giveUp
			if r.absent > 0 {
				patience = connectPatience
			}
			settled := r.missing <= 0 && r.sum.acked == r.sum.sent && r.pagesWaiting <= 0 && r.absent == 0
			done = settled || r.tick()-r.lastProgress > int64(patience)
		})
		if done {
			return nil
		}
		if err := r.step(0); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// verdict returns an error if a report shows a fault of the broker.
func (o *Messenger) verdict(r *Report) error {
	var faults []string
	add := func(n int64, what string) {
		if n > 0 {
			faults = append(faults, fmt.Sprintf("%d %s", n, what))
		}
	}
	add(*r.Lost, "deliveries were lost")
	if !o.Reconnect {
		add(int64(*r.Repeated), "deliveries were repeated")
		add(int64(*r.OutOfOrder), "deliveries were out of order")
		add(int64(r.Disconnected), "connections were lost")
	}
	if c := r.Messenger.Churn; c != nil {
		add(int64(c.Disconnected+c.Closed-c.Returned), "users could not return")
		add(int64(r.Messenger.Forgotten), "sessions were forgotten")
	}
	add(int64(r.Messenger.Misdirected), "deliveries went to users outside the room")
	add(int64(r.Messenger.Unacked), "messages were not acknowledged")
	for _, f := range r.Refusals {
		add(int64(f.Count), "messages were refused")
	}
	if len(faults) == 0 {
		return nil
	}
	return fmt.Errorf("the run failed: %s", strings.Join(faults, ", "))
}

var (
	_ events     = (*messenger)(nil)
	_ subscriber = (*messenger)(nil)
	_ pinger     = (*messenger)(nil)
)
