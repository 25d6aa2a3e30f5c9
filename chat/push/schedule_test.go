package push

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/storage"
)

func draftFor(user, hostName string, item uint64, r rank) *draft {
	key := target{room: storage.RoomKey{NS: "chat", Room: "club"}, user: user, provider: "fcm", device: "phone"}.key()
	return &draft{job{key: key, from: item, seq: item, item: item, rank: r}, route{key: hostKey{"chat", "fcm", hostName}}}
}

func anyHost(*host) bool { return true }

func oneAtATime(h *host) bool { return h.inFlight == 0 }

func endWith(s *schedule, j *job, status provider.Status, now time.Duration) {
	s.endAttempt(&result{job: j, answer: provider.Answer{Status: status}}, now)
}

// heldItem returns the first item that the jobs hold, or 1000.
func heldItem(s *schedule, now time.Duration) uint64 {
	b := backlog{item: 1000}
	s.sweep(now, &b)
	return b.item
}

func TestScheduleStartsPersonalJobsFirst(t *testing.T) {
	s := newSchedule(10)
	for i, r := range []rank{rankClear, rankMessage, rankPersonal} {
		d := draftFor(fmt.Sprint(r), "a", 1, r)
		d.job.due = time.Duration(i)
		s.add(d)
	}
	var got []rank
	for j := s.takeDue(time.Second, oneAtATime); j != nil; j = s.takeDue(time.Second, oneAtATime) {
		got = append(got, j.rank)
		endWith(s, j, provider.Sent, time.Second)
	}
	if !slices.Equal(got, []rank{rankPersonal, rankMessage, rankClear}) || len(s.jobs)+len(s.hosts) > 0 {
		t.Errorf("order %v; %d jobs and %d hosts are left", got, len(s.jobs), len(s.hosts))
	}
}

// Messages that come during a request wait for its end, so that an older push never replaces a newer one.
func TestScheduleKeepsOneRequestPerTarget(t *testing.T) {
	s := newSchedule(10)
	s.add(draftFor("bob", "a", 1, rankMessage))
	j := s.takeDue(0, anyHost)
	s.add(draftFor("bob", "a", 2, rankMessage))
	s.add(draftFor("bob", "a", 3, rankMessage))
	if s.takeDue(0, anyHost) != nil || heldItem(s, 0) != 1 {
		t.Fatal("a second request began, or the first holds no position")
	}
	endWith(s, j, provider.Sent, 0)
	if j = s.takeDue(0, anyHost); j == nil || j.from != 2 || j.seq != 3 || heldItem(s, 0) != 3 {
		t.Fatalf("the next job is %+v", j)
	}
}

// A failed job holds the position for a minute, as do the jobs behind it at a dead host. All of them end after an hour.
func TestScheduleReleasesThePosition(t *testing.T) {
	s := newSchedule(10)
	for i := range uint64(maxFailures + 1) {
		s.add(draftFor(fmt.Sprint(i), "dead", 5+i, rankMessage))
	}
	for range maxFailures {
		endWith(s, s.takeDue(0, oneAtATime), provider.Retry, 0)
	}
	s.add(draftFor("slow", "alive", 20, rankMessage))
	if before, after := heldItem(s, holdTime-1), heldItem(s, holdTime); before != 5 || after != 20 {
		t.Errorf("the jobs hold item %d, and after a minute %d", before, after)
	}
	if dropped := s.sweep(retryTime-1, &backlog{}); len(dropped) > 0 {
		t.Errorf("dropped before an hour: %v", dropped)
	}
	if dropped := s.sweep(retryTime, &backlog{}); dropped["fcm"] != maxFailures+2 || len(s.jobs)+len(s.timers)+len(s.hosts) > 0 {
		t.Errorf("dropped after an hour: %v", dropped)
	}
}

// A full schedule drops the jobs of a dead host, and keeps first attempts at other hosts.
func TestFullScheduleDropsRetries(t *testing.T) {
	s := newSchedule(100)
	for i := range 5 {
		s.add(draftFor(fmt.Sprint("dead", i), "dead", 1, rankMessage))
	}
	for range maxFailures {
		endWith(s, s.takeDue(0, oneAtATime), provider.Retry, 0)
	}
	for i := 0; !s.isFull(); i++ {
		s.add(draftFor(fmt.Sprint(i), "alive", 2, rankMessage))
	}
	if dropped := s.sweep(0, &backlog{}); dropped["fcm"] != 5 || len(s.hosts) != 1 || len(s.jobs) != 95 {
		t.Errorf("dropped %v, and kept %d jobs", dropped, len(s.jobs))
	}
	for i := 95; !s.isFull(); i++ {
		s.add(draftFor(fmt.Sprint(i), "alive", 2, rankMessage))
	}
	if s.sweep(0, &backlog{}); !s.isFull() {
		t.Error("first attempts were dropped")
	}
}

// A host that answers each request after 9 s has no failure. Still it may neither hold the position nor keep the schedule
// full. A host that works through its queue in a few minutes keeps all its jobs.
func TestSlowHostGivesWay(t *testing.T) {
	for pause, isSlow := range map[time.Duration]bool{9 * time.Second: true, time.Second: false} {
		s := newSchedule(200)
		users := 0
		for now := pause; now <= paceTime+3*pause; now += pause {
			if j := s.takeDue(now, oneAtATime); j != nil {
				endWith(s, j, provider.Failed, now)
			}
			for ; !s.isFull(); users++ {
				s.add(draftFor(fmt.Sprint(users), "a", 5, rankMessage))
			}
			s.sweep(now, &backlog{})
		}
		if held := heldItem(s, paceTime+3*pause); s.isFull() == isSlow || (held == 5) == isSlow {
			t.Errorf("with a result every %v, %d jobs are left and hold item %d", pause, len(s.jobs), held)
		}
	}
}

// A slow host with a wide window leaves requests for other hosts.
func TestScheduleSharesRequestsAmongHosts(t *testing.T) {
	s := newSchedule(maxJobs)
	startAll := func(hostName string) (started int) {
		for i := range 3 * maxInFlight {
			s.add(draftFor(fmt.Sprint(hostName, i), hostName, 1, rankMessage))
		}
		for s.takeDue(0, anyHost) != nil {
			started++
		}
		return started
	}
	if slow, other := startAll("slow"), startAll("other"); slow != maxInFlight || other != maxInFlight/2 {
		t.Errorf("the hosts have %d and %d requests", slow, other)
	}
}

func TestShownPushesAreBounded(t *testing.T) {
	s := newShownPushes(3)
	room := func(i int) storage.RoomKey { return storage.RoomKey{NS: "chat", Room: fmt.Sprint(i)} }
	for i := range 5 {
		s.add(&shownPush{room: room(i), user: "bob", seq: 1})
	}
	bob := storage.UserKey{NS: "chat", User: "bob"}
	if len(s.take()) != 3 || len(s.byRoom) != 3 || s.counts[bob] != 3 || s.find(room(1), "bob") != nil || s.find(room(2), "bob") == nil {
		t.Errorf("it has %v", s.byRoom)
	}
}

// Rooms whose jobs are all stuck share 1,000 recipients a second. Other rooms, and small ones, keep their pause.
func TestPausesBetweenRounds(t *testing.T) {
	var q roomQueue
	for i, c := range []struct {
		isFutile   bool
		recipients int
		want       time.Duration
	}{
		{false, 2000, 2 * time.Second},
		{true, 1000, 2 * time.Second},
		{true, 1000, 2 * time.Second},
		{true, 1000, 3 * time.Second},
		{true, 100, 3100 * time.Millisecond},
		{true, futileRecipients - 1, 2 * time.Second},
		{false, 100, 2 * time.Second},
		{false, 10_000, 10 * time.Second},
	} {
		r := &room{isFutile: c.isFutile}
		if q.endRound(roundEnd{room: r, recipients: c.recipients}); r.order != c.want {
			t.Errorf("room %d waits %v, want %v", i, r.order, c.want)
		}
	}
}

func TestJobIsStuckBehindItsHost(t *testing.T) {
	s := newSchedule(10)
	add := func(user string) bool { return s.add(draftFor(user, "a", 1, rankMessage)) }
	if add("bob") || add("cat") {
		t.Error("a new job is stuck")
	}
	s.takeDue(0, func(*host) bool { return false })
	if !add("bob") || add("dan") {
		t.Error("only the job that waited for its host must be stuck")
	}
}

func TestNewMessageEndsThePauseOfOneFailure(t *testing.T) {
	unavailable := provider.Answer{Status: provider.Retry, RetryAfter: 15 * time.Minute}
	for name, tt := range map[string]struct {
		answer     provider.Answer
		failures   int
		isTriedNow bool
	}{
		"one 503":           {unavailable, 1, true},
		"a failing host":    {unavailable, maxFailures, false},
		"a requested pause": {provider.Answer{Status: provider.Retry, IsThrottled: true}, 1, false},
	} {
		s := newSchedule(10)
		for i := range tt.failures {
			s.add(draftFor(fmt.Sprint(i), "a", 1, rankMessage))
			s.endAttempt(&result{job: s.takeDue(0, anyHost), answer: tt.answer}, 0)
		}
		s.add(draftFor("0", "a", 2, rankMessage))
		if j := s.takeDue(0, anyHost); (j != nil) != tt.isTriedNow {
			t.Errorf("%s: the due job is %+v", name, j)
		}
	}
}

func TestPauseBetweenWebPushesToApple(t *testing.T) {
	for _, tt := range []struct {
		host string
		rank rank
		due  time.Duration
	}{{appleWebPush, rankMessage, time.Minute}, {appleWebPush, rankPersonal, 0}, {"other", rankMessage, 0}} {
		s := newSchedule(10)
		s.add(draftFor("bob", tt.host, 1, rankMessage))
		endWith(s, s.takeDue(0, anyHost), provider.Sent, 0)
		s.add(draftFor("bob", tt.host, 2, tt.rank))
		if s.takeDue(tt.due-1, anyHost) != nil || s.takeDue(tt.due, anyHost) == nil {
			t.Errorf("%+v: the second push has another time", tt)
		}
		if heldItem(s, time.Minute); len(s.pausedUntil) > 0 {
			t.Errorf("%+v: the pause is not forgotten", tt)
		}
	}
}
