package cluster

import "time"

// Rules of log time.
const (
	stepAtOnce  = 10 * time.Second // log time follows at once if the wall clock is ahead by no more than this
	slewPercent = 10               // log time runs this much slower while the wall clock is behind
	holdAfter   = time.Minute      // a jump larger than this blocks expiry and retention
	holdFor     = time.Hour        // for this long
)

// stepPatience returns how long a step of the wall clock above stepAtOnce must last before log time follows it. A
// step of up to a week is usually a machine that has slept. A larger one is more likely wrong, and does more harm,
// because a room keeps the time of its newest entry.
func stepPatience(step time.Duration) time.Duration {
	if step <= 7*24*time.Hour {
		return 30 * time.Second
	}
	return 10 * time.Minute
}

// logTime computes log time. It is a pure function of its readings: wall is the wall clock, and mono a clock that never
// jumps (the time since some moment). It is not safe for concurrent use.
//
// Log time advances with mono and is corrected towards the wall clock. If the wall clock is up to 10 s ahead, log time
// follows at once; if it is further ahead, only after stepPatience. If it is behind, log time runs 10 % slower. After a
// full stop of the cluster, mono lacks the time of the stop, so log time follows at once. Changes of over a minute need
// the clocks of other voters; see timejump.go.
type logTime struct {
	at   time.Duration // log time since the epoch, at the reading mono
	mono time.Duration

	ahead      bool          // the wall clock is more than stepAtOnce ahead,
	aheadBy    time.Duration // by this much when that began,
	aheadSince time.Duration // at this reading of mono
	behind     bool          // the wall clock is more than stepAtOnce behind

	behindSince time.Duration // The wall clock has been behind since this reading of mono.
	isJumpDue   bool          // Log time jumps as soon as most voters agree on a time.
	askAt       time.Duration // The leader asks the voters again at this reading of mono.
	lastJump    timeJump
}

// timeEvent is an event of log time that the node logs.
type timeEvent int

const (
	timeQuiet  timeEvent = iota
	timeAhead            // the wall clock stepped forward; log time waits before it follows
	timeBehind           // the wall clock stepped back; log time slows down
	timeJumped           // log time jumped forward to the wall clock
)

// start begins after a boot. Log time continues from last, the log time of the last applied entry, or 0 without
// entries.
func (l *logTime) start(last, mono time.Duration) {
	*l = logTime{at: last, mono: mono}
}

// observe takes the time of an applied entry that another leader stamped. Log time continues from there, even if it was
// ahead: a new leader continues from the last applied entry.
func (l *logTime) observe(entry, mono time.Duration) {
	l.at, l.mono = entry, mono
}

// resume begins a leadership. last is the time of the last applied entry. fullStop means that there was no leader since
// this node started. Log time then follows a wall clock that is ahead at once.
func (l *logTime) resume(last, wall, mono time.Duration, fullStop bool) timeEvent {
	l.run(mono)
	l.at = max(l.at, last)
	l.ahead, l.behind, l.isJumpDue, l.askAt = false, false, false, 0
	if !fullStop || wall <= l.at {
		return timeQuiet
	}
	if last == 0 {
		l.at = wall
		return timeQuiet
	}
	l.ahead, l.aheadBy, l.aheadSince = true, wall-l.at, mono
	return l.requestJump(wall)
}

// now returns log time at the readings wall and mono. mono must not go back between calls.
func (l *logTime) now(wall, mono time.Duration) (time.Duration, timeEvent) {
	elapsed := l.run(mono)
	switch diff := wall - l.at; {
	case diff > stepAtOnce:
		l.behind = false
		if !l.ahead || diff-l.aheadBy > stepAtOnce || l.aheadBy-diff > stepAtOnce {
			l.ahead, l.aheadBy, l.aheadSince, l.isJumpDue = true, diff, mono, false
			return l.at, timeAhead
		}
		if mono-l.aheadSince >= stepPatience(diff) {
			event := l.requestJump(wall)
			return l.at, event
		}
		return l.at, timeQuiet
	case diff >= 0:
		l.ahead, l.behind, l.isJumpDue = false, false, false
		l.at = wall
		return l.at, timeQuiet
	default:
		l.ahead, l.isJumpDue = false, false
		// Reduce log time by up to a tenth of the elapsed time, but not below the wall clock.
		l.at -= min(elapsed*slewPercent/100, -diff)
		if step := -diff > stepAtOnce; step != l.behind {
			l.behind, l.behindSince = step, mono
			if step {
				return l.at, timeBehind
			}
		}
		return l.at, timeQuiet
	}
}

// follow returns log time on a node that does not lead. It advances with mono and follows a wall clock that is slightly
// ahead. Larger corrections come with the leader's next entry.
func (l *logTime) follow(wall, mono time.Duration) time.Duration {
	l.run(mono)
	if wall > l.at && wall-l.at <= stepAtOnce {
		l.at = wall
	}
	return l.at
}

// destructionHeld reports whether log time is over a minute ahead of the wall clock, or has jumped within an hour.
func (l *logTime) destructionHeld(wall time.Duration) bool {
	return l.at-wall > holdAfter || l.lastJump.holds(l.at)
}

// run advances log time to mono and returns the elapsed time.
func (l *logTime) run(mono time.Duration) time.Duration {
	elapsed := max(mono-l.mono, 0)
	l.at += elapsed
	l.mono = max(l.mono, mono)
	return elapsed
}

// requestJump follows a wall clock that is up to a minute ahead. A larger jump only becomes due.
func (l *logTime) requestJump(wall time.Duration) timeEvent {
	if wall-l.at <= holdAfter {
		return l.jump(wall)
	}
	l.isJumpDue = true
	return timeQuiet
}

// jump moves log time forward.
func (l *logTime) jump(to time.Duration) timeEvent {
	by := to - l.at
	l.at, l.ahead, l.isJumpDue = to, false, false
	if by > stepAtOnce {
		return timeJumped
	}
	return timeQuiet
}

// read returns the wall clock and the monotonic clock in the form that logTime needs.
func (n *Node) read() (wall, mono time.Duration) {
	return time.Duration(n.cfg.Clock().UnixNano()), n.cfg.Monotonic()
}

// stamp advances log time and returns it in ms.
func (n *Node) stamp() int64 {
	n.timeMu.Lock()
	wall, mono := n.read() // under the lock, so that readings are in order
	at, event := n.time.now(wall, mono)
	n.timeMu.Unlock()
	n.logTimeEvent(event)
	return at.Milliseconds()
}

// observe records the log time of an applied entry.
func (n *Node) observe(entry int64) {
	n.timeMu.Lock()
	n.applied = entry
	if !n.timeLead {
		n.time.observe(time.Duration(entry)*time.Millisecond, n.cfg.Monotonic())
	}
	n.timeMu.Unlock()
}

func (n *Node) logTimeEvent(e timeEvent) {
	switch e {
	case timeQuiet:
		return
	case timeAhead:
		n.log.Warn("wall clock stepped forward, log time follows if the change persists")
	case timeBehind:
		n.log.Warn("wall clock stepped back, log time runs slower until it is caught up")
	case timeJumped:
		n.log.Warn("log time jumped forward to the wall clock", "destruction_held", n.DestructionHeld())
	}
	n.timeSteps.Add(1)
}

// LogTime returns the log time, in ms since the epoch, that an entry stamped now would get. On a node that does not
// lead it is an estimate based on the last applied entry. Only the leader accepts a jump of the wall clock.
func (n *Node) LogTime() int64 {
	n.timeMu.Lock()
	if !n.timeLead {
		defer n.timeMu.Unlock()
		return n.time.follow(n.read()).Milliseconds()
	}
	n.timeMu.Unlock()
	return n.stamp()
}

// DestructionHeld reports whether expiry and retention must not be proposed. This is so for an hour after log time
// jumped by more than a minute, and while it is that far ahead of the wall clock.
func (n *Node) DestructionHeld() bool {
	n.LogTime()
	n.timeMu.Lock()
	defer n.timeMu.Unlock()
	wall, _ := n.read()
	awaitsCorrection := time.Duration(n.applied)*time.Millisecond-wall > holdAfter
	return awaitsCorrection || n.time.destructionHeld(wall)
}
