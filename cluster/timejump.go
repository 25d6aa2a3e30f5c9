package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"
)

// Log time changes by more than a minute only if the clocks of most voters agree. A jump moves it forward, and a
// correction moves it back. DESIGN.md has the rules and their reasons.
const (
	undoWithin      = 7 * 24 * time.Hour // For this long, a correction takes a jump back at once.
	correctPatience = 24 * time.Hour     // Any other correction waits for this long.
	alertAbove      = 24 * time.Hour     // A shorter jump is a usual stop of the cluster.
	askClocksEvery  = 5 * time.Second

	// earliestClock is the start of 2025. An earlier clock was never set.
	earliestClock = 1_735_689_600 * time.Second

	keyJump = "TimeJump"
)

// timeJump is the last jump of log time. Each voter stores it beside its vote, so it needs no level.
type timeJump struct {
	To time.Duration `json:"to"`
	By time.Duration `json:"by"`

	// Undoable is the size of the largest recent jump. It counts until the log time UndoUntil.
	Undoable  time.Duration `json:"undoable"`
	UndoUntil time.Duration `json:"undo_until"`
}

// followedBy returns the record after another jump.
func (j timeJump) followedBy(from, to time.Duration) timeJump {
	j.To, j.By = to, to-from
	if j.By > j.Undoable || to >= j.UndoUntil {
		j.Undoable, j.UndoUntil = j.By, to+undoWithin
	}
	return j
}

// shortenedTo returns what remains of a jump after a correction.
func (j timeJump) shortenedTo(to time.Duration) timeJump {
	back := j.To - to
	return timeJump{To: to, By: j.By - back, Undoable: j.Undoable - back, UndoUntil: j.UndoUntil - back}
}

// holds reports whether the hour of grace lasts at a log time.
func (j timeJump) holds(at time.Duration) bool { return j.To != 0 && at < j.To+holdFor }

// mayCorrect reports whether log time may go back to the time of the clocks.
func (l *logTime) mayCorrect(to time.Duration) bool {
	back := l.at - to
	undoesJump := l.at < l.lastJump.UndoUntil && back <= l.lastJump.Undoable+holdAfter
	hasLasted := l.behind && l.mono-l.behindSince >= correctPatience
	return back > holdAfter && to > earliestClock && (undoesJump || hasLasted)
}

// keepTime makes the jumps and corrections that become due while this node leads.
func (n *Node) keepTime() {
	var askedTerm uint64
	for range n.ticks(time.Second) {
		if !n.IsLeader() {
			continue
		}
		if term := n.Term(); term != askedTerm { // This node may have missed the last jump.
			if _, ok := n.askClocks(timeJump{}); ok {
				askedTerm = term
			}
		}
		n.adjustTime()
		n.shortenJump()
	}
}

// adjustTime compares log time with the clocks of the voters, if this leader's clock is far from it.
func (n *Node) adjustTime() {
	n.stamp()
	hasCorrections := n.cfg.CorrectTime != nil && n.cfg.Level() >= n.cfg.OldestLevel
	l := &n.time
	n.timeMu.Lock()
	wall, mono := n.read()
	isAhead := l.at-wall > holdAfter
	isDue := (l.isJumpDue || (isAhead && hasCorrections)) && mono >= l.askAt
	if isDue {
		l.askAt = mono + askClocksEvery
	}
	n.timeMu.Unlock()
	if !isDue {
		return
	}
	switch offset, ok := n.askClocks(timeJump{}); {
	case !ok:
	case isAhead:
		n.correctTime(offset)
	default:
		n.jumpTime(offset, alignPrecision) // a leader that is ahead on its own keeps waiting
	}
}

// jumpTime moves log time forward to the monotonic clock plus offset, if it lags by more than tolerance. The voters
// store the jump before an entry has it.
func (n *Node) jumpTime(offset, tolerance time.Duration) {
	l := &n.time
	n.timeMu.Lock()
	jump := l.lastJump.followedBy(l.at, l.mono+offset)
	n.timeMu.Unlock()
	if jump.By <= tolerance || (jump.By > holdAfter && !n.shareJump(jump)) {
		return
	}
	n.timeMu.Lock()
	event := timeQuiet
	if n.timeLead {
		event = l.jump(max(l.at, l.mono+offset))
	}
	n.timeMu.Unlock()
	n.logTimeEvent(event)
}

// correctTime moves log time back to the monotonic clock plus offset, if the rules allow it. All later entries get the
// new time. The state machine accepts that time from the entry with the command on.
func (n *Node) correctTime(offset time.Duration) {
	l := &n.time
	n.timeMu.Lock()
	to := l.mono + offset
	back, isAllowed := l.at-to, n.timeLead && l.mayCorrect(to)
	if isAllowed {
		l.at, l.behind = to, false
	}
	n.timeMu.Unlock()
	if isAllowed {
		n.log.Warn("log time was ahead of the clocks, and is corrected", "by", back.Round(time.Second))
		n.timeSteps.Add(1)
		n.Propose(n.cfg.CorrectTime(back.Milliseconds()), func([]byte, error) {})
	}
}

// shortenJump updates the record of a jump that was taken back. Its hour of grace would not end otherwise.
func (n *Node) shortenJump() {
	n.timeMu.Lock()
	jump, now := n.time.lastJump, max(n.time.at, time.Duration(n.applied)*time.Millisecond)
	n.timeMu.Unlock()
	if jump.To-now > holdAfter {
		n.shareJump(jump.shortenedTo(now))
	}
}

// shareJump stores a jump on this node and on the other voters. It reports whether most of them have answered.
func (n *Node) shareJump(jump timeJump) bool {
	if n.storeJump(jump) != nil {
		return false
	}
	_, ok := n.askClocks(jump)
	return ok
}

func (n *Node) storeJump(jump timeJump) error {
	n.timeMu.Lock()
	n.time.lastJump = jump
	n.timeMu.Unlock()
	data, err := json.Marshal(jump)
	if err != nil {
		return err
	}
	return n.logs.Set([]byte(keyJump), data)
}

func (n *Node) loadJump() {
	data, err := n.logs.Get([]byte(keyJump))
	if err == nil && len(data) > 0 {
		err = json.Unmarshal(data, &n.time.lastJump)
	}
	if err != nil {
		_ = n.fail.report(fmt.Errorf("read the last jump of log time: %w", err))
	}
}

// clockReport is what a node says about its clock.
type clockReport struct {
	Wall    time.Duration `json:"wall"`
	Jump    timeJump      `json:"jump,omitzero"`
	LogTime time.Duration `json:"log_time,omitempty"`
}

// reportClock describes this node's clock. It first stores the jump that a question of the leader has.
func (n *Node) reportClock(from string, q question) *clockReport {
	if q.Jump.To != 0 && from == n.Leader() && q.Cluster == n.clusterID() {
		_ = n.storeJump(q.Jump) // A failed write ends the node.
	}
	n.timeMu.Lock()
	defer n.timeMu.Unlock()
	wall, _ := n.read()
	return &clockReport{Wall: wall, Jump: n.time.lastJump, LogTime: n.time.at}
}

// askClocks returns the time on which most voters agree, as an offset from the monotonic clock. The voters store jump.
// If that is zero, a leader takes their newest jump instead. Voters that cannot report a clock do not count.
func (n *Node) askClocks(jump timeJump) (offset time.Duration, ok bool) {
	others := slices.DeleteFunc(n.Members(), func(m Member) bool { return !m.Voter || m.ID == n.cfg.NodeID })
	answers := make(chan answered, len(others))
	for _, m := range others {
		go func() {
			ctx, cancel := context.WithTimeout(n.ctx, levelAsk)
			defer cancel()
			r, err := n.ask(ctx, m.Address, m.ID, question{Ask: askHello, Jump: jump})
			answers <- answered{r, err}
		}()
	}
	var offsets []time.Duration
	if own, _ := n.member(n.cfg.NodeID); own.Voter {
		wall, mono := n.read()
		offsets = append(offsets, wall-mono)
	}
	voters := len(others) + len(offsets)
	for waiting := len(others); ; waiting-- {
		if waiting == 0 {
			return majorityClock(offsets, voters, holdAfter)
		}
		if offset, ok = majorityClock(offsets, voters, alignPrecision); ok { // the other answers would hardly change it
			return offset, true
		}
		switch a := <-answers; {
		case a.err != nil:
		case a.Clock == nil:
			voters--
		default:
			offsets = append(offsets, a.Clock.Wall-n.cfg.Monotonic())
			n.timeMu.Lock()
			if n.timeLead && jump.To == 0 && a.Clock.Jump.To > n.time.lastJump.To {
				n.time.lastJump = a.Clock.Jump
			}
			n.timeMu.Unlock()
		}
	}
}

// majorityClock returns the latest time that a majority of the voters has reached, if their clocks are at most spread
// apart. A minority can therefore move it neither forward nor back.
func majorityClock(clocks []time.Duration, voters int, spread time.Duration) (time.Duration, bool) {
	clocks = slices.Sorted(slices.Values(clocks))
	for last := len(clocks) - 1; last >= voters/2; last-- {
		if first := clocks[last-voters/2]; clocks[last]-first <= spread {
			return first, true
		}
	}
	return 0, false
}

// ClockFault says why an operator should check the clocks, or returns "". Only the leader reports a fault, since the
// log time of a follower is an estimate.
func (n *Node) ClockFault() string {
	if !n.IsLeader() {
		return ""
	}
	n.stamp()
	n.timeMu.Lock()
	defer n.timeMu.Unlock()
	wall, _ := n.read()
	at, jump := n.time.at, n.time.lastJump
	format := func(t time.Duration) string { return time.Unix(0, int64(t)).UTC().Format(time.RFC3339) }
	switch difference := (wall - at).Round(time.Second); {
	case difference < -holdAfter:
		return fmt.Sprintf("The leader's clock is %v behind the cluster's time, so retention waits. Check the clocks of all "+
			"nodes. If they are right, the cluster corrects its time within a day.", -difference)
	case difference > holdAfter:
		return fmt.Sprintf("The leader's clock is %v ahead of the cluster's time. Check the clocks of all nodes. "+
			"If most of them agree for %v, the cluster follows them.", difference, stepPatience(difference))
	case jump.By > alertAbove && jump.holds(at):
		return fmt.Sprintf("The cluster's time has jumped from %s to %s. If that is wrong, correct the clocks or stop the "+
			"nodes: retention continues an hour after the jump.", format(jump.To-jump.By), format(jump.To))
	}
	return ""
}
