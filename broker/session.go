package broker

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// takePatience is how long a CONNECT waits before the end of the old connection skips the queue.
const takePatience = time.Second

// claimLocal makes c the only live connection of its device on this node. An older connection gets a DISCONNECT with
// 0x8E and must end first, so that its last messages are in the log before c's first ones.
func (b *Broker) claimLocal(c *client) error {
	old := b.tryClaimLocal(c)
	if old == nil {
		return nil
	}
	deadline, patience := time.NewTimer(takeWait), time.NewTimer(takePatience)
	defer deadline.Stop()
	defer patience.Stop()
	for ; old != nil; old = b.tryClaimLocal(c) {
		old.TakenOver.Store(true)
		old.Disconnect(frame.ReasonTakenOver)
		select {
		case <-old.finished.done():
			c.inherit(old)
		case <-patience.C:
			b.releases.SkipQueue(&old.release)
		case <-deadline.C:
			return unavailable("the device's other connection has not ended; try again in a few seconds")
		case <-b.ctx.Done():
			return unavailable("the node is shutting down")
		}
	}
	return nil
}

// tryClaimLocal makes c the connection of its device. If the device is connected, it returns that connection instead.
func (b *Broker) tryClaimLocal(c *client) (old *client) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if old = b.sessions[c.device()]; old == nil {
		b.sessions[c.device()] = c
		c.claimNumber = b.nextClaim()
	}
	return old
}

// setEpoch records that c has a stored session, and the session's epoch (0 = not known yet).
func (b *Broker) setEpoch(c *client, epoch uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	c.Stored, c.Epoch = true, epoch
}

// releaseLocal lets another connection of the device begin on this node.
func (b *Broker) releaseLocal(c *client) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.sessions[c.device()] == c {
		delete(b.sessions, c.device())
	}
	c.finished.fire()
	if !c.releasing {
		c.released.fire()
	}
}

// fence closes a connection whose session another connection has taken over in the log, or whose session is gone.
func (b *Broker) fence(t storage.Taken) {
	b.mu.Lock()
	c := b.sessions[t.Session]
	older := c != nil && c.Stored && c.Epoch != 0 && (c.Epoch < t.Epoch || (t.IsRemoved && c.Epoch == t.Epoch))
	b.mu.Unlock()
	if !older {
		if t.Node == "" { // the session has ended, or its will was published
			b.checkWill(t.Session)
		}
		return
	}
	c.TakenOver.Store(true)
	c.fenced.Store(true)
	if t.IsRemoved {
		c.closeAfterAnswer(frame.ReasonTakenOver)
	} else {
		c.Disconnect(frame.ReasonTakenOver)
	}
}

// finish ends everything that belongs to a connection: cursors, calls, its claim on the session, and its will. Then it
// fires c.finished.
func (b *Broker) finish(c *client) {
	c.finishDelayed()
	c.Cancel()
	c.Answers.Close()
	if _, disconnected := c.Reason(); !disconnected {
		c.Close()
	}
	c.running.Wait()
	done := b.releases.Enter(&c.release)
	how := c.ending()
	b.beginRelease(c)
	defer b.endTransition(c)
	left := c.Detach(how)
	b.presence.End(c.Online, how, c.LastRead.Load())
	unfinished := c.Answers.Drain(b.ctx)
	if c.will != nil && c.hasLoginEnded() {
		c.noWill.Store(true)
	}
	if c.will != nil && !c.noWill.Load() {
		b.publishWillLater(c)
	}
	var cmd *command.Release
	switch o := c.plain.owner; {
	case c.fenced.Load():
	case c.Stored:
		cmd = &command.Release{Session: c.Session, Epoch: c.Epoch, Pos: left.Pos, Lag: left.Lag, Unacknowledged: unfinished}
	case o != nil:
		cmd = &command.Release{Session: o.Session, Epoch: o.Epoch, Pos: left.Pos, Lag: left.Lag}
	}
	if cmd != nil {
		cmd.KeepWill = !c.noWill.Load() && (c.will == nil || c.will.plain == nil || c.rights().MayWrite(c.will.plain.Topic))
		if e := c.expiry.Load(); e >= 0 && (c.Stored || c.plain.isPersistent) {
			v := uint32(e)
			cmd.Expiry = &v
		}
		c.releasing = true
		b.cfg.Log.Propose(cmd, func(command.Result, error) { c.released.fire(); done() })
	} else {
		done()
	}
	b.endLive(c, how)
	b.remember(c)
	c.quota.Done()
	c.plain.quota.Done()
	c.countFilters(0)
	c.address.Done()
	b.stats.disconnected.Add(1)
	c.recordDisconnected()
	b.releaseLocal(c)
}

// publishWillLater publishes the will of a connection that ended without a DISCONNECT. A live value of a stored session
// waits for its delay, or until the session expires if that is earlier. It is not sent if the device has connected again
// (MQTT 5, 3.1.3.2.2), nor if the node stops meanwhile.
func (b *Broker) publishWillLater(c *client) {
	delay := c.will.delay
	if e := c.expiry.Load(); e >= 0 {
		delay = min(delay, uint32(e))
	} else {
		delay = min(delay, c.askedExpiry, b.longestExpiry())
	}
	if c.will.action.Live == nil || !c.Stored || delay == 0 {
		b.publishWill(c)
		return
	}
	time.AfterFunc(time.Duration(delay)*time.Second, func() {
		b.goIfRunning(func() {
			if s, err := b.cfg.Store.Session(c.Session); err == nil && (s == nil || s.Epoch <= c.Epoch) {
				b.publishWill(c)
			}
		})
	})
}

// publishWill publishes the will of a connection. The will of a stored session is in the log and is published from there,
// unless it is a live value.
func (b *Broker) publishWill(c *client) {
	if c.hasLoginEnded() { // during the will delay
		return
	}
	switch a := c.will.action; {
	case a.Append != nil && !c.Stored:
		b.proposeWill(c, a.Append)
	case a.Live != nil:
		// The rules may have changed since the CONNECT. For a message the log checks them.
		again := c.will.publish
		again.From = c.Identity()
		if now, bad := b.cfg.Rules.Decide(&again); bad == nil && now.Live != nil {
			b.publishLive(c, now.Live, false)
		}
	}
}

// proposeWill proposes the will of a clean session. A new connection of the device waits for the result. If it cannot,
// the log refuses a will that would follow its messages.
func (b *Broker) proposeWill(c *client, will *command.Append) {
	var claim *command.Claim
	if c.claim != nil {
		claim = new(*c.claim)
		claim.IsContested = false // a connection that has ended must not fence the next one
	}
	isLast := c.plain.owner == nil // otherwise a Release follows
	c.releasing = true
	b.cfg.Log.Propose(b.withClaim(claim, will), func(command.Result, error) {
		if isLast {
			c.released.fire()
		}
	})
}

// hasLoginEnded reports whether the client's login was ended, so that its will must not be published. An expired token
// does not count.
func (c *client) hasLoginEnded() bool {
	id := c.Identity()
	id.Expires = time.Time{}
	_, err := c.b.cfg.Auth.Recheck(id)
	return c.removed.Load() || err != nil && auth.AsRefusal(err).Code == auth.CodeUnauthenticated
}

// clientsByUser holds clients by their user.
type clientsByUser map[storage.UserKey]map[*client]struct{}

func (m clientsByUser) add(c *client) {
	k := storage.UserKey{NS: c.Session.NS, User: c.Session.User}
	if m[k] == nil {
		m[k] = map[*client]struct{}{}
	}
	m[k][c] = struct{}{}
}

func (m clientsByUser) remove(c *client) {
	k := storage.UserKey{NS: c.Session.NS, User: c.Session.User}
	delete(m[k], c)
	if len(m[k]) == 0 {
		delete(m, k)
	}
}

// sessionExpiry returns how many seconds the session is kept after its connection, as granted.
func (b *Broker) sessionExpiry(pk *packets.Packet) uint32 {
	if pk.ProtocolVersion == frame.V5 {
		return b.expiryOf(pk.Properties.SessionExpiryInterval)
	}
	if pk.Connect.Clean {
		return 0
	}
	return b.longestExpiry()
}

// prepareWill checks the will of a CONNECT. A refused will does not prevent the connection.
func (b *Broker) prepareWill(c *client, pk *packets.Packet) *problem.Problem {
	if !pk.Connect.WillFlag {
		return nil
	}
	if bad := b.checkTopic(pk.Connect.WillTopic); bad != nil {
		return bad
	}
	wp := &pk.Connect.WillProperties
	if cp := &pk.Connect; c.isPlain(cp.WillTopic) {
		cmd := c.draftPlain(cp.WillTopic, cp.WillPayload, cp.WillQos, cp.WillRetain, wp)
		bad := cmp.Or(c.checkPlain(cmd), checkPayloadFormat(wp), checkResponseTopic(wp))
		if bad == nil {
			c.will = &will{plain: cmd, delay: b.willDelay(wp.WillDelayInterval)}
		}
		return bad
	}
	p := publish.Packet{
		From: c.Identity(), Device: c.Session.Client, Topic: pk.Connect.WillTopic, Payload: pk.Connect.WillPayload,
		CID: userProperty(wp.User, "cid"), Expiry: wp.MessageExpiryInterval, Will: true,
	}
	a, bad := b.cfg.Rules.Decide(&p)
	if bad == nil && a.Append == nil && a.Live == nil {
		bad = problem.New(problem.Unsupported, "A will must be a message or a live value.")
	}
	if bad == nil && a.Append != nil && b.cfg.Before.AppliesTo(a.Append) {
		// Ask the hook now: the log publishes the will without asking.
		b.connects.Lend(func() { bad = b.cfg.Before.Wait(c.Context, a.Append) })
	}
	if bad != nil {
		return c.explainClosed(p.Topic, bad)
	}
	c.will = &will{action: a, publish: p, delay: b.willDelay(wp.WillDelayInterval)}
	return nil
}

// userProperty returns the first user property with a name.
func userProperty(user []packets.UserProperty, name string) string {
	for _, p := range user {
		if p.Key == name {
			return p.Val
		}
	}
	return ""
}

// takeSession makes c the owner of its stored session in the log, or deletes the session. It runs before the CONNACK.
func (b *Broker) takeSession(c *client, pk *packets.Packet, expiry uint32) (present bool, sess *storage.Session, err error) {
	if !c.Stored {
		exists, err := b.cfg.Store.HasSession(c.Session)
		if err != nil || !exists {
			return false, nil, err
		}
		if pk.Connect.Clean {
			_, err = proposeWait(c.Context, b.cfg.Log, &command.Drop{Session: c.Session})
			return false, nil, err
		}
		b.setEpoch(c, 0) // MQTT 5, 3.1.2.4: the session continues, and ends with this connection
	}
	take := &command.Take{
		Session: c.Session, Node: b.cfg.Node, Boot: b.cfg.Boot, Clean: pk.Connect.Clean, Expiry: expiry,
		MaxSessions: b.limits().SessionsPerUser, Backlog: askedBacklog(pk),
	}
	if c.mayUsePlain() {
		take.MayUsePlain, take.MaxPlainSessions = true, b.limits().PlainSessions
	}
	take.Login = auth.StoredLogin(c.Identity())
	take.Login.Token = "" // the connection can get another token
	if c.will != nil && c.will.action.Live == nil {
		take.Will, take.PlainWill, take.WillDelay = c.will.action.Append, c.will.plain, c.will.delay
	}
	r, err := b.take(c.Context, take)
	if err != nil {
		return false, nil, err
	}
	if r.Detail != "" {
		b.cfg.Refusals.Add(limit.SessionsPerUser)
		b.log.Info("a new session has replaced a chat session that was never resumed (limits.sessions_per_user)",
			"user", c.Identity().Login(), "device", c.Session.Client, "replaced", r.Detail)
	}
	b.setEpoch(c, r.Epoch())
	sess, err = b.cfg.Store.Session(c.Session)
	if err != nil || sess == nil || sess.Epoch != r.Epoch() {
		// The release has no effect after a takeover.
		b.cfg.Log.Propose(&command.Release{Session: c.Session, Epoch: r.Epoch()}, command.Ignore)
		return false, nil, errors.Join(err, unavailable("the session was taken over meanwhile"))
	}
	for _, u := range sess.Previous {
		if c.previous == nil {
			c.previous = map[uint16]command.Unacknowledged{}
		}
		c.previous[u.PacketID] = u
	}
	return r.Present, sess, nil
}

// take commits a Take. If the connection does not wait for the result, the session is released again. It would otherwise
// count as connected: it would not expire, and shared groups would assign messages to it.
func (b *Broker) take(ctx context.Context, cmd *command.Take) (command.Result, error) {
	late, before := make(chan command.Result, 1), b.cfg.Store.Epoch()
	r, err := proposeWait(ctx, resultCopier{b.cfg.Log, late}, cmd)
	if err != nil {
		end, taker := b.extendTransition(before), b.connectionOf(cmd.Session)
		b.goIfRunning(func() {
			select {
			case r := <-late:
				defer end() // not when the broker stops: the Take may still be committed
				epoch := r.Epoch()
				if epoch == 0 {
					epoch = b.abandonedEpoch(cmd, taker, before)
				}
				if epoch > 0 {
					b.cfg.Log.Propose(&command.Release{Session: cmd.Session, Epoch: epoch}, command.Ignore)
				}
			case <-b.ctx.Done():
			}
		})
		return r, err
	}
	if bad := calls.ProblemOf(r); bad != nil {
		return r, bad
	}
	return r, nil
}

// abandonedEpoch reads from the store which epoch a Take has given its session. A node that has received a snapshot can lack
// the result of an applied Take. It returns 0 if the epoch is not above before, or if a newer connection takes the session.
func (b *Broker) abandonedEpoch(cmd *command.Take, taker *client, before uint64) uint64 {
	sess, err := b.cfg.Store.Session(cmd.Session)
	if err != nil || sess == nil || sess.Node != cmd.Node || sess.Boot != cmd.Boot || sess.Epoch <= before || sess.EndedAt != 0 {
		return 0
	}
	if c := b.connectionOf(cmd.Session); c != nil && c != taker {
		return 0
	}
	return sess.Epoch
}

// connectionOf returns the connection of a device on this node, nil if it has none.
func (b *Broker) connectionOf(device storage.SessionID) *client {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.sessions[device]
}

// resultCopier is a log that also sends the result of its one command to a channel.
type resultCopier struct {
	command.Log
	result chan<- command.Result
}

func (l resultCopier) Propose(cmd command.Command, done func(command.Result, error)) {
	l.Log.Propose(cmd, func(r command.Result, err error) {
		l.result <- r
		done(r, err)
	})
}

// heldFilters returns the filters of a stored session; nil has none.
func heldFilters(sess *storage.Session) *topic.Held {
	var names []string
	if sess != nil {
		for _, f := range slices.Concat(sess.Filters, sess.Plain) {
			names = append(names, f.Filter)
		}
	}
	return topic.NewHeld(names...)
}

// proposeWait proposes a command and waits for its result, for takeWait at most. Its error is the answer for the
// client: a *problem.Problem when the log certainly did not accept the command, else a *refusal.
func proposeWait(ctx context.Context, log command.Log, cmd command.Command) (command.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, takeWait)
	defer cancel()
	r, err := command.Wait(ctx, log, cmd)
	if err == nil {
		return r, nil
	}
	if bad := calls.Refused(err); bad != nil {
		return command.Result{}, bad
	}
	return command.Result{}, unavailable("the cluster did not confirm the session; try again in a few seconds")
}

// will is the will message of a connection.
type will struct {
	plain   *command.PlainPublish // for a plain topic, instead of action
	action  publish.Action
	publish publish.Packet // the publish that action was made from
	delay   uint32         // seconds
}
