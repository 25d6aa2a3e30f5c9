package push

import (
	"maps"
	"math/rand/v2"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/priority"
)

const (
	maxJobs = 200_000
	// maxInFlight is the number of requests above which a host gets only its even share. Twice as many are never exceeded.
	maxInFlight = 1024
	// maxFailures is the number of consecutive failures after which the waiting jobs of a host count as retries.
	maxFailures = 3
	// A host is slow if its queue is longer than slowFactor times its results in paceTime. Its jobs count as retries too.
	slowFactor = 10
	paceTime   = time.Minute

	holdTime   = time.Minute // how long a retry holds the position
	retryTime  = time.Hour   // how long a job is kept
	firstRetry = 5 * time.Second
	lastRetry  = 5 * time.Minute // the pause doubles up to this
	jitter     = 0.2             // a pause is longer by up to this part

	// iOS ignores the tag of a Web Push, so each push of a room stays on the screen (https://webkit.org/b/258922).
	appleWebPush  = "web.push.apple.com"
	untaggedPause = time.Minute // between two pushes of a room there, unless the second is personal

	rankStep = time.Duration(1) << 60 // above every time of a term
)

// host has the due jobs of one host. They need no goroutine while they wait.
type host struct {
	route // with any of its tokens, by which the providers find its window

	waiting  priority.Queue[*job]
	jobs     int // in any state
	inFlight int
	failures int // consecutive
	isReady  bool

	pacedAt time.Duration // start of the measurement of its pace; 0 = its queue was empty in the last sweep
	results int           // since pacedAt
	isSlow  bool

	providers *provider.Set // that the window belongs to
	window    *provider.Window
}

// measurePace updates isSlow. A user's own endpoint can answer just before the timeout. It never fails, but its jobs would
// fill the schedule and hold the position for an hour.
func (h *host) measurePace(now time.Duration) {
	switch {
	case len(h.waiting) == 0:
		h.pacedAt, h.isSlow = 0, false
	case h.pacedAt == 0:
		h.pacedAt, h.results = now, 0
	case now-h.pacedAt >= paceTime:
		h.isSlow = len(h.waiting) > slowFactor*h.results
		h.pacedAt, h.results = now, 0
	}
}

// schedule has at most one job for each target, and decides which job is attempted next. It reads neither store nor clock.
type schedule struct {
	limit    int
	jobs     map[jobKey]*job
	timers   priority.Queue[*job]
	hosts    map[hostKey]*host
	ready    []*host // may be able to start an attempt; they take turns
	inFlight int

	pausedUntil map[jobKey]time.Duration // see untaggedPause
}

func newSchedule(limit int) *schedule {
	return &schedule{limit: limit, jobs: map[jobKey]*job{}, hosts: map[hostKey]*host{}, pausedUntil: map[jobKey]time.Duration{}}
}

func (s *schedule) isFull() bool { return len(s.jobs) >= s.limit }

// add adds a job, or merges it into the job of its target. isStuck reports whether the job cannot be sent for now: its host
// fails, or the target's last job still waits for that host.
func (s *schedule) add(d *draft) (isStuck bool) {
	s.delayUntagged(&d.job)
	d.job.since = d.job.due
	j := s.jobs[d.job.key]
	switch {
	case j == nil:
		j = new(d.job)
		s.jobs[j.key] = j
		s.setHost(j, d.route)
		s.enqueue(j)
		return j.isRetry()
	case j.state != inFlight:
		isStuck = j.state == waitsForHost
		s.dequeue(j)
		j.merge(&d.job)
		s.setHost(j, d.route)
		s.enqueue(j)
		return isStuck || j.isRetry()
	case j.next == nil:
		j.next = new(*d)
		return j.isRetry()
	}
	j.next.job.merge(&d.job)
	j.next.route = d.route
	return true
}

func (s *schedule) delayUntagged(j *job) {
	if j.rank == rankMessage {
		j.due = max(j.due, s.pausedUntil[j.key])
	}
}

// setHost moves a job that is in no queue to a host. The pause after a failure at another host ends.
func (s *schedule) setHost(j *job, r route) {
	if j.host != nil {
		if j.host.key == r.key {
			return
		}
		s.leaveHost(j)
		j.tries, j.due = 0, j.since
	}
	if j.host = s.hosts[r.key]; j.host == nil {
		j.host = &host{route: r}
		s.hosts[r.key] = j.host
	}
	j.host.jobs++
}

func (s *schedule) leaveHost(j *job) {
	if j.host.jobs--; j.host.jobs == 0 {
		delete(s.hosts, j.host.key)
	}
}

func (s *schedule) enqueue(j *job) {
	j.state = waitsForTime
	enqueue(&s.timers, j, j.due)
}

func (s *schedule) dequeue(j *job) {
	if j.state == waitsForTime {
		s.timers.Remove(j)
	} else {
		j.host.waiting.Remove(j)
	}
}

// forget removes a job that is in no queue.
func (s *schedule) forget(j *job) {
	delete(s.jobs, j.key)
	s.leaveHost(j)
}

// wake gives a host with due jobs a turn.
func (s *schedule) wake(h *host) {
	if !h.isReady && len(h.waiting) > 0 {
		h.isReady = true
		s.ready = append(s.ready, h)
	}
}

// takeDue returns the next job to attempt, or nil. acquire reserves a request at a host. A host that gets none is tried
// again after its next result, or in the next sweep.
func (s *schedule) takeDue(now time.Duration, acquire func(*host) bool) *job {
	for firstOrder(s.timers) <= now {
		j := s.timers.TakeFirst()
		j.state = waitsForHost
		enqueue(&j.host.waiting, j, time.Duration(j.rank)*rankStep+j.due)
		s.wake(j.host)
	}
	for len(s.ready) > 0 && s.inFlight < 2*maxInFlight {
		h := s.ready[0]
		s.ready[0], s.ready, h.isReady = nil, s.ready[1:], false
		hasItsShare := s.inFlight >= maxInFlight && h.inFlight*len(s.hosts) >= maxInFlight
		if len(h.waiting) == 0 || hasItsShare || !acquire(h) {
			continue
		}
		j := h.waiting.TakeFirst()
		j.state = inFlight
		h.inFlight++
		s.inFlight++
		s.wake(h)
		return j
	}
	return nil
}

// result is the outcome of an attempt.
type result struct {
	job    *job
	answer provider.Answer // Skipped if no request was made

	moved *route        // the device has a token of another host now
	wait  time.Duration // the user is reading the room, and has this long for the messages after read
	read  uint64
}

// endAttempt ends a job, or schedules its next attempt.
func (s *schedule) endAttempt(r *result, now time.Duration) {
	j, h := r.job, r.job.host
	h.inFlight--
	h.results++
	s.inFlight--
	s.wake(h)
	if r.answer.Status != provider.Skipped && r.answer.Status != provider.Retry {
		h.failures = 0
	}
	next := j.next
	j.next = nil
	if r.answer.Status == provider.Sent && h.key.name == appleWebPush {
		if s.pausedUntil[j.key] = now + untaggedPause; next != nil {
			s.delayUntagged(&next.job)
		}
	}
	switch {
	case r.answer.Status == provider.Retry:
		if !j.isRetry() { // otherwise each job of a dead host would hold the position for another minute
			j.since = now
		}
		h.failures++
		j.due = now + min(max(r.answer.RetryAfter, retryPause(j.tries)), retryTime)
		j.tries, j.isThrottled = min(j.tries, maxDoublings)+1, r.answer.IsThrottled
	case r.moved != nil:
		s.setHost(j, *r.moved)
	case r.wait > 0:
		j.from, j.due = r.read+1, now+r.wait
	case next != nil:
		*j = next.job
		j.host = h
	default:
		s.forget(j)
		return
	}
	if next != nil {
		j.merge(&next.job)
		s.setHost(j, next.route)
	}
	s.enqueue(j)
}

// maxDoublings of firstRetry are more than lastRetry.
const maxDoublings = 6

// retryPause returns the pause after an attempt that followed the given number of failures.
func retryPause(failures uint8) time.Duration {
	pause := backoff.Pause(firstRetry, lastRetry, int(failures))
	return pause + time.Duration(float64(pause)*jitter*rand.Float64())
}

// sweep adds the jobs to the backlog. It drops jobs that are too old. A full schedule also drops retries and clears, until a
// tenth of it is free. The result counts the dropped jobs by provider.
func (s *schedule) sweep(now time.Duration, b *backlog) (dropped map[string]int) {
	for _, h := range s.hosts {
		h.measurePace(now)
		s.wake(h) // other hosts may have held a shared window
	}
	maps.DeleteFunc(s.pausedUntil, func(_ jobKey, until time.Duration) bool { return until <= now })
	dropped = map[string]int{}
	keep := s.limit
	if s.isFull() {
		keep -= s.limit / 10
	}
	for _, j := range s.jobs {
		isRetry := j.isRetry()
		isInTheWay := len(s.jobs) > keep && (isRetry || j.rank == rankClear)
		if j.state != inFlight && (isInTheWay || now-j.since >= retryTime) {
			dropped[j.host.key.provider]++
			s.dequeue(j)
			s.forget(j)
			continue
		}
		if !isRetry || now-j.since < holdTime {
			b.hold(j.item)
		}
		if j.next != nil {
			b.hold(j.next.job.item)
		}
		if j.tries == 0 && j.state == waitsForHost {
			b.due = min(b.due, j.due)
		}
	}
	return dropped
}
