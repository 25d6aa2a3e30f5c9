package broker

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/hooks/beforesend"
	"github.com/madang-chat/madang/internal/trace"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// publish handles PUBLISH. Every answer goes through the ordered queue.
func (c *client) publish(first byte, body []byte) error {
	trace.Mark(trace.Decode)
	pk := packets.Packet{ProtocolVersion: c.Version, FixedHeader: packets.FixedHeader{Type: packets.Publish, Remaining: len(body)}}
	if err := pk.FixedHeader.Decode(first); err != nil {
		return closeError{frame.ReasonMalformed}
	}
	if err := c.b.decode(func() error { return pk.PublishDecode(body) }); err != nil {
		return closeError{frame.ReasonMalformed}
	}
	if err := validatePublish(&pk, body); err != nil {
		return err
	}
	if err := c.resolveAlias(&pk); err != nil {
		return err
	}
	isPlain := c.isPlain(pk.TopicName)
	if isPlain {
		if checkResponseTopic(&pk.Properties) != nil {
			return closeError{frame.ReasonProtocol}
		}
		if err := c.checkReceiveMaximum(&pk); err != nil {
			return err
		}
	}
	a, done, err := c.beginPublish(&pk, int64(len(pk.Payload)))
	if done || err != nil {
		return err
	}
	p := newPublication(a, &pk, len(pk.Payload))
	p.refusal = c.b.checkTopic(pk.TopicName)
	if isPlain {
		c.preparePlain(&p, &pk)
	}
	c.handle(&p)
	return nil
}

// validatePublish checks a decoded PUBLISH against the MQTT standard. The body may end in the payload.
func validatePublish(pk *packets.Packet, body []byte) error {
	if pk.ProtocolVersion == frame.V5 {
		set, reason := publishProperties(body, pk.FixedHeader.Qos)
		if reason != 0 {
			return closeError{reason}
		}
		checkExpiry(&pk.Properties, set)
	}
	if code := pk.PublishValidate(topicAliasMaximum); code != packets.CodeSuccess {
		return closeError{code.Code}
	}
	return nil
}

// beginPublish reserves the place of a publish's answer in the queue. size is the number of bytes counted until then.
// done means that the publish is a repeated QoS 2 publish and needs no more work.
func (c *client) beginPublish(pk *packets.Packet, size int64) (a *delivery.Answer, done bool, err error) {
	a = &delivery.Answer{PacketID: pk.PacketID, Since: c.b.now(), Size: size, Topic: pk.TopicName}
	if pk.FixedHeader.Qos > 0 {
		a.ReadAt = c.b.pool.Elapsed()
	}
	switch pk.FixedHeader.Qos {
	case 1:
		a.Kind = frame.TypePuback
	case 2:
		a.Kind, a.OnRefusal = frame.TypePubrec, c.completionOf(pk)
		if done, err := c.checkRepeat(a); done || err != nil {
			return nil, true, err
		}
	}
	c.b.stats.published.Add(1)
	c.received.Add(1)
	c.b.stats.payloadBytes.Add(uint64(size))
	if err := c.reserveAnswer(a); err != nil {
		return nil, true, err
	}
	delete(c.previous, pk.PacketID) // this connection now keeps track of the publish
	return a, false, nil
}

// resolveAlias replaces a topic alias by its topic (MQTT 5, 3.3.2.3.4).
func (c *client) resolveAlias(pk *packets.Packet) error {
	if !pk.Properties.TopicAliasFlag {
		return nil
	}
	if pk.TopicName == "" {
		t, ok := c.aliases[pk.Properties.TopicAlias]
		if !ok {
			return closeError{frame.ReasonAliasInvalid}
		}
		pk.TopicName = t
		return nil
	}
	if c.aliases == nil {
		c.aliases = map[uint16]string{}
	}
	c.aliases[pk.Properties.TopicAlias] = strings.Clone(pk.TopicName)
	return nil
}

// checkRepeat handles a QoS 2 publish whose packet id is in use: it is the same message again.
func (c *client) checkRepeat(a *delivery.Answer) (done bool, err error) {
	known, repeat := c.Answers.Received(a.PacketID)
	if !known {
		return false, nil
	}
	c.countControl()
	if repeat {
		a.Ready = true
		if err := c.reserveAnswer(a); err != nil {
			return true, err
		}
		c.Wake()
	}
	return true, nil
}

// reserveAnswer reserves a place for the answer in the queue. If the queue is full, it waits, which slows the reading
// of this client down. So does a client with messages at the before-send hook, while too many wait for that hook.
//
// MQTT 5 suggests to disconnect a client above its Receive Maximum. Paho Python passes it whenever it sends a long offline
// queue after a reconnect. It would connect, send all of it again and be disconnected again, for ever.
func (c *client) reserveAnswer(a *delivery.Answer) error {
	l := c.b.limits()
	var space <-chan struct{}
	if c.delayed.Load() == nil { // delayed publishes wait for space themselves
		space = c.hookSpace()
	}
	if space != nil || c.Answers.Full(a.Size, c.announced.inFlight, l.InFlightBytes) {
		c.countWait(space != nil)
		defer c.pauseReading()()
	}
	if space != nil {
		select {
		case <-space:
		case <-c.Context.Done():
			return closeError{}
		}
	}
	if !c.Answers.Push(a, c.announced.inFlight+1, l.InFlightBytes) {
		return closeError{}
	}
	if a.Kind == frame.TypePubrec && !a.Ready {
		c.Answers.Expect(a.PacketID, a)
	}
	return nil
}

// decide checks a publish against the rules and starts the action that they return. If a rate limit is exceeded, it
// starts nothing and returns that refusal. The caller tries again later.
func (c *client) decide(p *publication) (exceeded *problem.Problem) {
	a := p.answer
	if p.plain != nil && p.refusal == nil {
		if p.refusal = c.checkPlain(p.plain); p.refusal == nil {
			c.proposePlain(a, p.plain)
			return nil
		}
	}
	if p.refusal != nil {
		c.refusePublish(a, p.refusal)
		return nil
	}
	p.From, p.Device, p.Epoch = c.Identity(), c.Session.Client, c.sessionEpoch()
	action, bad := c.b.cfg.Rules.Decide(&p.Packet)
	switch {
	case bad != nil && bad.Code == problem.RateLimited: // the quota of the room
		return bad
	case bad != nil:
		p.refusal = c.explainClosed(p.Topic, bad)
		c.refusePublish(a, p.refusal)
	case action.Append != nil:
		a.Room, a.CID, a.Hash = action.Append.Room.Room, action.Append.CID, action.Append.Hash
		if action.Confirm == nil && c.hookQueue.Empty() && !c.b.cfg.Before.AppliesTo(action.Append) {
			c.propose(a, action.Append)
		} else {
			c.askHook(a, action.Append, action.Confirm)
		}
	case action.State != nil:
		a.Room = action.State.Room.Room
		if action.Confirm == nil && c.hookQueue.Empty() {
			c.propose(a, action.State)
		} else {
			c.askHook(a, action.State, action.Confirm)
		}
	case action.Live != nil:
		c.b.publishLive(c, action.Live, true)
		c.SetAnswer(a, command.Result{}, nil)
	case action.Piece != nil:
		p.refusal = c.publishPiece(action.Piece)
		c.SetAnswer(a, command.Result{}, p.refusal)
	case action.Cheer != nil:
		c.SetAnswer(a, command.Result{}, c.b.Cheer(action.Cheer.Room, action.Cheer.Name))
	case action.Mark != nil:
		c.b.addMark(action.Mark)
		c.SetAnswer(a, command.Result{}, nil)
	case action.Call != nil:
		return c.call(a, action.Call, p.qos, p.correlation, p.responseTopic)
	}
	return nil
}

// refusePublish answers a publish with a refusal. If its packet id cannot be freed, the connection ends instead.
func (c *client) refusePublish(a *delivery.Answer, bad *problem.Problem) {
	if c.mustWithhold(a, bad) {
		c.b.count(bad)
		refused := problem.Event{Op: problem.OpPublish, Topic: a.Topic, Problem: bad}
		c.RecordRefusal(refused)
		c.LogUnseen(refused)
		c.withholdAnswer(a, bad)
		return
	}
	if a.OnRefusal == nil {
		c.SetAnswer(a, command.Result{}, bad)
		return
	}
	c.b.cfg.Log.Propose(a.OnRefusal, func(r command.Result, err error) {
		if err != nil || r.Outcome != command.Done {
			c.Fail(a)
			return
		}
		c.SetAnswer(a, command.Result{}, bad)
	})
}

// mustWithhold reports whether a refused publish gets no answer. A v3.1.1 client then keeps the message, which a later
// attempt can store once there is space or the limit is raised.
func (c *client) mustWithhold(a *delivery.Answer, bad *problem.Problem) bool {
	return c.Version != frame.V5 && a.Kind != 0 &&
		(bad.Limit == limit.DiskFree || bad.Limit == limit.PendingBytes || bad.Limit == limit.TopicLevels)
}

// propose proposes a message or a state to the log. A deletion also passes an earlier message that a full disk has
// refused. At QoS 2 it must not pass one without an answer, since its repeat would not follow that message. The removal
// of a reaction passes none: the earlier message may be that reaction, whose repeat would undo the removal.
func (c *client) propose(a *delivery.Answer, cmd command.Command) {
	entry, isEntry := cmd.(*command.Append)
	frees := command.FreesSpace(cmd) && (!isEntry || !entry.Off)
	if why := c.withheld.Load(); why != nil && (!frees || a.Kind == frame.TypePubrec) { // messages must not overtake the unanswered one in the log
		c.withholdAnswer(a, why)
		return
	}
	if bad := c.extendedRefusal(a); bad != nil && !frees {
		c.refusePublish(a, bad)
		return
	}
	c.lastWrite.Store(c.b.cfg.Writers.Now())
	c.b.cfg.Log.Propose(c.b.withClaim(c.claim, cmd), func(r command.Result, err error) { c.committed(a, r, err) })
}

// askHook calls confirm unless it is nil, the before-send hook, and then propose. Commands that follow a waiting one
// also go through it, to keep their order.
func (c *client) askHook(a *delivery.Answer, cmd command.Command, confirm func() *problem.Problem) {
	if c.hookQueue == nil {
		c.hookQueue = &beforesend.Queue{}
	}
	release := c.hookQueue.Hold(c.b.cfg.Before, cmd, func(bad *problem.Problem) {
		if bad != nil {
			c.refusePublish(a, bad)
			return
		}
		c.propose(a, cmd)
	})
	if confirm == nil {
		release(nil)
		return
	}
	c.running.Go(func() {
		bad := problem.New(problem.Internal, "")
		defer func() {
			if v := recover(); v != nil {
				c.b.panics.Record(c.b.log, "a publish caused a panic; it is refused", v)
			}
			release(bad)
		}()
		bad = confirm()
	})
}

// hookSpace returns nil when the client may send. Otherwise too many messages wait for the before-send hook, and it
// returns a channel that is closed when there is space. Only clients with messages waiting for the hook wait for it.
func (c *client) hookSpace() <-chan struct{} {
	if c.hookQueue.Empty() {
		return nil
	}
	return c.b.cfg.Before.Space()
}

// committed handles the log's answer to a message. It runs on the log's goroutine and does not block.
func (c *client) committed(a *delivery.Answer, r command.Result, err error) {
	if err != nil {
		// Without a leader the connection ends as after an unknown outcome, so that the client repeats the message.
		if bad := calls.Refused(err); bad != nil && bad.Code != problem.NoQuorum {
			c.extendRefusal(a, bad)
			c.refusePublish(a, bad)
			return
		}
	}
	if err != nil || r.Outcome == command.Fenced || r.Outcome == command.Paused || r.Outcome == command.Moved {
		c.Fail(a)
		return
	}
	if r.Created {
		c.b.cfg.Calls.LogCreated(storage.RoomKey{NS: c.Session.NS, Room: a.Room}, c.Session.User)
	}
	c.SetAnswer(a, r, calls.ProblemOf(r))
}

// answerAfter sends the answer to a packet when the commands that change its session are committed. It skips those that
// are nil. The answer cannot say "try again", so the connection ends if one of them fails.
func (c *client) answerAfter(a *delivery.Answer, cmds ...command.Command) {
	cmds = slices.DeleteFunc(cmds, func(cmd command.Command) bool { return cmd == nil })
	if len(cmds) == 0 {
		c.SetAnswer(a, command.Result{}, nil)
	}
	for i, cmd := range cmds {
		c.b.cfg.Log.Propose(cmd, func(r command.Result, err error) {
			if err != nil || r.Outcome != command.Done {
				c.Fail(a)
			} else if i == len(cmds)-1 {
				c.SetAnswer(a, r, nil)
			}
		})
	}
}

// withholdAnswer sends no PUBACK for a refused message, because a v3.1.1 client would take it for success. The
// client waits until limits.ack_wait ends the connection, and repeats the message on the next one. A client that
// subscribed to me/error gets the refusal there.
func (c *client) withholdAnswer(a *delivery.Answer, bad *problem.Problem) {
	if a.Kind == 0 { // a QoS 0 client waits for no answer
		c.refusePublish(a, bad)
		return
	}
	c.Notify(problem.Event{Op: problem.OpPublish, Topic: a.Topic, CID: a.CID, MID: a.PacketID, Problem: bad})
	c.withheld.Store(bad)
	c.Answers.Withhold(a)
}

// pubrel ends a QoS 2 exchange. The PUBCOMP is sent in the order of the answers. It is a success even if no publish with
// this packet id is known: a client that lost its connection repeats the PUBREL of a message that was accepted, and some
// libraries would report 0x92 as a failed publish.
func (c *client) pubrel(pid uint16) error {
	if pid == 0 {
		return closeError{frame.ReasonProtocol}
	}
	a := &delivery.Answer{Kind: frame.TypePubcomp, PacketID: pid, Since: c.b.now()}
	_, before := c.previous[pid]
	delete(c.previous, pid)
	name, known := c.Answers.Release(pid)
	if !known && !before {
		c.countControl()
	}
	if !c.Answers.Push(a, 1<<16, 0) {
		return closeError{}
	}
	var cmd command.Command
	if c.plain.isPersistent && (!known || acl.IsPlain(name)) { // the log may have the packet id
		cmd = &command.PlainComplete{By: *c.plain.owner, PacketID: pid}
	}
	c.answerAfter(a, cmd)
	return nil
}

// refusalExtension is how long an MQTT 5 client's further messages are refused after a temporary refusal, such as for a
// full disk. Messages that the client sent before it got the refusal arrive in that time, also on a slow link. If they
// were accepted, the refused message would follow them in the log once the client has sent it again. A client that sends
// the refused message again has got the refusal, so this ends the time early.
const refusalExtension = 3 * time.Second

// temporaryRefusal is a refusal that the client's next messages get too.
type temporaryRefusal struct {
	problem *problem.Problem
	message *delivery.Answer // of the refused message
	until   int64            // ms of Broker.clock
}

// extendRefusal makes bad the answer to the client's messages after the refused one, if the refusal is temporary. It
// leaves out v3.1.1 clients: they take every PUBACK for success and send nothing again.
func (c *client) extendRefusal(refused *delivery.Answer, bad *problem.Problem) {
	if c.Version == frame.V5 && bad.Status == http.StatusServiceUnavailable {
		c.refusalNow.Store(&temporaryRefusal{bad, refused, c.b.clock.Elapsed() + refusalExtension.Milliseconds()})
	}
}

// extendedRefusal returns the refusal that applies to a message, nil for none.
func (c *client) extendedRefusal(a *delivery.Answer) *problem.Problem {
	r := c.refusalNow.Load()
	if r == nil {
		return nil
	}
	if c.b.clock.Elapsed() >= r.until || repeats(a, r.message) {
		c.refusalNow.CompareAndSwap(r, nil)
		return nil
	}
	return r.problem
}

// repeats reports whether a is for the same message as an earlier one.
func repeats(a, earlier *delivery.Answer) bool {
	return a.Hash != [16]byte{} && a.Hash == earlier.Hash && a.CID == earlier.CID && a.Room == earlier.Room
}
