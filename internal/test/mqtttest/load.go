package mqtttest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/sim"
)

// Load is a set of clients that send messages to one room without a pause, and readers with stored sessions.
// Meanwhile the nodes of a cluster may fail, hang and return. A client whose connection ends or becomes silent
// continues at the next node, as client libraries do. Load records the acknowledgements with their times, and
// everything that each reader gets.
type Load struct {
	o       LoadOptions
	senders []*sender
	readers []*follower
	running sync.WaitGroup
	stop    chan struct{} // closed when senders must create no more messages
	done    chan struct{} // closed when readers must end

	mu     sync.Mutex
	acks   int
	last   time.Time // time of the newest acknowledgement
	pause  time.Duration
	fault  error
	frozen bool
	twice  int // set by check; see Twice
	// rises with each Freeze; connections of an earlier age belong to a failed node, so their packets are ignored
	age int
}

// LoadOptions configures a Load.
type LoadOptions struct {
	Room  string
	Nodes func() []Addresses // current addresses of the nodes
	// each has its own flavour and starts at its own node; those with an odd number send no cid. The client id is Room
	Senders int
	Readers int
	Window  int           // unacknowledged messages of a sender; 0 = 4
	Every   time.Duration // time between two messages of a sender; 0 = as fast as they are acknowledged
	Hears   time.Duration // a client that receives nothing for this long changes the node; 0 = 2 s
	AckWait time.Duration // replaces Hears for senders; 0 = the same
	Repeats bool          // senders repeat messages that were refused for a full disk; otherwise a refusal is a fault
}

const (
	loadWindow  = 4
	loadHears   = 2 * time.Second
	loadComes   = 50 * time.Millisecond // wait before a client tries the next node
	loadTick    = 10 * time.Millisecond // least pause of a sender in simulated time, which passes only while all wait
	loadStill   = time.Second
	loadSettles = 60 * time.Second // limit for acknowledging and reading everything at the end
)

// sender is a device that sends numbered messages.
type sender struct {
	l     *Load
	user  string
	o     Options
	home  int
	cid   bool
	made  int
	open  []openMessage
	acked []int
	age   int // age of its connection; see Load.age
}

// follower is a device that reads.
type follower struct {
	l     *Load
	o     Options
	home  int
	last  uint64
	got   [][]byte  // received entries by seq, from 1
	order Order     // of the received messages
	came  time.Time // when the newest entry arrived
	ended string    // how its last connection ended
	age   int
}

// StartLoad connects all clients and starts the load.
func StartLoad(t testing.TB, o LoadOptions) *Load {
	t.Helper()
	if o.Window == 0 {
		o.Window = loadWindow
	}
	if o.Hears == 0 {
		o.Hears = loadHears
	}
	l := &Load{o: o, stop: make(chan struct{}), done: make(chan struct{}), last: clock.Now()}
	for i := range o.Readers {
		r := &follower{l: l, home: i, o: Options{
			Flavour: Flavours[i%len(Flavours)], User: fmt.Sprint("reader", i), ClientID: "r", Keep: true, Manual: true, Hears: o.Hears,
		}}
		c := DialSoon(t, l.node(i), r.o)
		c.Subscribe(l.filter())
		c.Cut()
		l.readers = append(l.readers, r)
	}
	for i := range o.Senders {
		s := &sender{l: l, home: i, cid: i%2 == 0, user: fmt.Sprint("sender", i)}
		s.o = Options{Flavour: Flavours[i%len(Flavours)], User: s.user, ClientID: o.Room, Keep: true, Hears: cmp.Or(o.AckWait, o.Hears)}
		l.senders = append(l.senders, s)
	}
	for _, r := range l.readers {
		l.running.Go(func() { r.run(t) })
	}
	for _, s := range l.senders {
		l.running.Go(func() { s.run(t) })
	}
	return l
}

// filter returns the subscription of the readers.
func (l *Load) filter() string { return "chat/rooms/" + l.o.Room + "/msg/#" }

func (l *Load) node(i int) Addresses {
	all := l.o.Nodes()
	return all[i%len(all)]
}

func (l *Load) failed(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fault = errors.Join(l.fault, fmt.Errorf(format, args...))
}

// Freeze makes all clients ignore received packets, until it is called with false. Tests use it while nodes still run
// whose power failure is being simulated.
func (l *Load) Freeze(on bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.frozen = on
	l.age++
}

var errFrozen = errors.New("from a ghost")

// acknowledged counts an acknowledgement. The caller holds l.mu.
func (l *Load) acknowledged() {
	now := clock.Now()
	l.pause = max(l.pause, now.Sub(l.last))
	l.last = now
	l.acks++
}

// Acks returns how many messages have been acknowledged.
func (l *Load) Acks() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.acks
}

// Made returns how many different messages the senders have made.
func (l *Load) Made() (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.senders {
		n += s.made
	}
	return n
}

// Pause returns the longest time without any acknowledgement since the last call.
func (l *Load) Pause() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := max(l.pause, clock.Since(l.last))
	l.pause = 0
	return p
}

// Await waits for more further acknowledgements.
func (l *Load) Await(t testing.TB, more int) {
	t.Helper()
	goal := l.Acks() + more
	sim.Eventually(t, fmt.Sprint(goal, " acknowledgements"), func() bool { return l.Acks() >= goal })
}

// Finish waits until all messages are acknowledged and read, and returns the entries of the room. It fails the test
// unless every reader got the same bytes, without a gap in the seqs. Every acknowledged message must exist, and those
// of each sender must be in order.
func (l *Load) Finish(t testing.TB) [][]byte {
	t.Helper()
	close(l.stop)
	settled := make(chan struct{})
	go func() { l.running.Wait(); close(settled) }()
	late := time.NewTimer(loadSettles)
	defer late.Stop()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	ending := false
	for over := false; !over; {
		select {
		case <-settled:
			over = true
		case <-tick.C:
			if !ending && l.quiet() {
				ending = true
				close(l.done)
			}
		case <-late.C:
			t.Fatalf("not settled: %s", l.state())
		}
	}
	if l.fault != nil {
		t.Fatal(l.fault)
	}
	if len(l.readers) == 0 {
		return nil
	}
	first := l.readers[0].got
	for _, r := range l.readers[1:] {
		if !slices.EqualFunc(first, r.got, bytes.Equal) {
			t.Fatalf("%s has %d entries and %s %d, or others", r.o.User, len(r.got), l.readers[0].o.User, len(first))
		}
	}
	l.check(t, first)
	return first
}

// quiet reports whether all messages are acknowledged and every reader has them.
func (l *Load) quiet() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.senders {
		if len(s.open) > 0 {
			return false
		}
		for _, r := range l.readers {
			if r.order.Count(s.user) < s.made {
				return false
			}
		}
	}
	for _, r := range l.readers { // all readers have the same entries, and duplicates have stopped
		if r.last != l.readers[0].last || clock.Since(r.came) < loadStill {
			return false
		}
	}
	return true
}

func (l *Load) state() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var out []string
	for _, s := range l.senders {
		out = append(out, fmt.Sprintf("%s made %d, %d open", s.user, s.made, len(s.open)))
	}
	for _, r := range l.readers {
		out = append(out, fmt.Sprintf("%s at %d (%s)", r.o.User, r.last, r.ended))
	}
	if l.fault != nil {
		out = append(out, l.fault.Error())
	}
	return strings.Join(out, "; ")
}

// check compares the entries, in order, with the acknowledged messages.
func (l *Load) check(t testing.TB, entries [][]byte) {
	t.Helper()
	var log Order
	again := map[string]int{}
	for i, b := range entries {
		var e struct {
			Seq  uint64
			From struct{ User string }
			Data struct{ Text string }
		}
		if err := json.Unmarshal(b, &e); err != nil || e.Seq != uint64(i)+1 {
			t.Fatalf("entry %d is %s, %v", i+1, b, err)
		}
		var n int
		if _, err := fmt.Sscan(e.Data.Text, &n); err != nil {
			t.Fatalf("entry %d is %s", i+1, b)
		}
		first, err := log.Add(e.From.User, n)
		if err != nil {
			t.Fatalf("entry %d: %v", i+1, err)
		}
		if !first {
			again[e.From.User]++
		}
	}
	for _, s := range l.senders {
		twice := again[s.user]
		if s.cid && twice > 0 {
			t.Fatalf("%s: %d messages are there twice, with their cid", s.user, twice)
		}
		for _, n := range s.acked {
			if !log.Has(s.user, n) {
				t.Fatalf("%s: message %d was acknowledged and is not there", s.user, n)
			}
		}
		l.twice += twice
		if twice > 0 {
			t.Logf("%s, without cid: %d of %d messages are there twice", s.user, twice, s.made)
		}
	}
}

// Twice returns how many messages without a cid are in the room more than once. Call it after Finish.
func (l *Load) Twice() int { return l.twice }

// ghost reports whether packets of a connection of that age must be ignored. The caller holds l.mu.
func (l *Load) ghost(age int) bool { return l.frozen || age != l.age }

func (l *Load) believes(age int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.ghost(age)
}

func (l *Load) now() (age int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.age
}

func (l *Load) ended(c chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// wait waits for d. It returns false if c is closed before that.
func (l *Load) wait(c chan struct{}, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-c:
		return false
	case <-t.C:
		return true
	}
}
