package broker

import (
	"cmp"
	"strings"
	"unicode"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// isPlain reports whether the rules of plain topics decide on a publish. Otherwise those of chat do.
func (c *client) isPlain(name string) bool {
	return acl.IsPlain(name) && (!acl.IsSys(name) || acl.IsBridgeState(name)) && c.plainOpen() && c.rights().Has(name)
}

// draftPlain returns the command for a PUBLISH or a will.
func (c *client) draftPlain(name string, payload []byte, qos byte, retain bool, p *packets.Properties) *command.PlainPublish {
	cmd := &command.PlainPublish{
		Topic: name, Payload: payload, QoS: qos, Retain: retain, Expiry: p.MessageExpiryInterval,
		Properties: frame.PassedProperties(p), Origin: c.plain.origin,
	}
	if retain {
		cmd.MaxRetained = uint64(c.b.limits().Retained)
		cmd.MaxRetainedBytes = uint64(c.b.limits().RetainedBytes)
	}
	return cmd
}

// checkPlain returns why the client may not publish a message, nil if it may.
func (c *client) checkPlain(cmd *command.PlainPublish) *problem.Problem {
	switch most, key := c.b.limits().plainMessage(); {
	case !wildcard.ValidTopic(cmd.Topic):
		return problem.New(problem.BadPayload, "A topic must not be empty, and must not contain + or #.")
	case strings.ContainsFunc(cmd.Topic, isDisallowed):
		return problem.New(problem.BadPayload, "A topic must not contain control characters or Unicode noncharacters.")
	case !c.rights().MayWrite(cmd.Topic):
		return problem.New(problem.Forbidden, "You may not publish to this topic; auth.acl_file and auth.plain_topics decide who may.")
	case most > 0 && len(cmd.Payload) > most:
		return problem.Over(problem.TooLarge, key, "A message has at most %d bytes; this one has %d.", most, len(cmd.Payload))
	}
	return nil
}

// isDisallowed reports whether a subscriber may treat a string with this character as malformed (MQTT 5, 1.5.4). With a
// stored session it would get the message again on each connection.
func isDisallowed(r rune) bool {
	return unicode.IsControl(r) || r > unicode.MaxLatin1 && unicode.Is(unicode.Noncharacter_Code_Point, r)
}

// checkPayloadFormat refuses an indicator that would make the PUBLISH to a subscriber invalid.
func checkPayloadFormat(p *packets.Properties) *problem.Problem {
	if p.PayloadFormat > 1 {
		return problem.New(problem.BadPayload, "The Payload Format Indicator must be 0 or 1.")
	}
	return nil
}

// checkResponseTopic refuses wildcards in the Response Topic of a PUBLISH or a will (MQTT 5, 3.3.2.3.5).
func checkResponseTopic(p *packets.Properties) *problem.Problem {
	if strings.ContainsAny(p.ResponseTopic, "+#") {
		return problem.New(problem.BadPayload, "The Response Topic must not contain + or #.")
	}
	return nil
}

// checkReceiveMaximum ends the connection of an MQTT 5 client with more QoS 2 publishes before their PUBREL than its
// CONNACK allowed (MQTT 5, 3.3.4). Reading it more slowly would not help, since the PUBRELs stand behind this packet.
func (c *client) checkReceiveMaximum(pk *packets.Packet) error {
	if c.Version != frame.V5 || pk.FixedHeader.Qos != 2 || c.Answers.Unreleased() < c.announced.inFlight {
		return nil
	}
	if known, _ := c.Answers.Received(pk.PacketID); known {
		return nil
	}
	return c.overLimit(limit.InFlight, frame.ReasonReceiveMaximum, "at most %d publishes at QoS 2 may wait for their PUBCOMP", c.announced.inFlight)
}

// preparePlain makes a publication one of a plain topic. The reader calls it.
func (c *client) preparePlain(p *publication, pk *packets.Packet) {
	if c.plain.quota == nil {
		c.plain.quota = c.b.cfg.PlainQuotas.Acquire(quota.Name{Name: c.plain.origin})
	}
	c.plain.hasPublished = true
	p.plain = c.draftPlain(pk.TopicName, pk.Payload, p.qos, pk.FixedHeader.Retain, &pk.Properties)
	p.refusal = cmp.Or(p.refusal, checkPayloadFormat(&pk.Properties))
	p.plainQuota, p.size = c.plain.quota, p.size+len(p.plain.Properties)
	if p.qos == 2 && c.plain.isPersistent {
		p.plain.By, p.plain.PacketID = c.plain.owner, pk.PacketID
		p.plain.IsFirst = !pk.FixedHeader.Dup
	}
}

// proposePlain proposes a publish, unless it repeats one that the store knows only by its packet id.
func (c *client) proposePlain(a *delivery.Answer, cmd *command.PlainPublish) {
	if cmd.By == nil || cmd.IsFirst {
		c.propose(a, cmd)
		return
	}
	switch isRepeat, err := c.b.cfg.Store.HasUnhashedPacket(cmd.By.Session, cmd.PacketID); {
	case err != nil:
		c.Fail(a)
	case isRepeat:
		c.SetAnswer(a, command.Result{Duplicate: true}, nil)
	default:
		c.propose(a, cmd)
	}
}

// completionOf returns the command that frees the packet id of a refused publish at QoS 2, nil if none is needed. The log
// may have the id of a repeat from its first attempt. An MQTT 5 client sends no PUBREL after a refusal, and uses the id for
// a new message (MQTT 5, 4.3.3).
func (c *client) completionOf(pk *packets.Packet) *command.PlainComplete {
	if !pk.FixedHeader.Dup || c.Version != frame.V5 || !c.plain.isPersistent || !acl.IsPlain(pk.TopicName) {
		return nil
	}
	return &command.PlainComplete{By: *c.plain.owner, PacketID: pk.PacketID}
}

// explainClosed adds to the refusal of a plain topic or filter why such topics are closed for the client.
func (c *client) explainClosed(name string, bad *problem.Problem) *problem.Problem {
	name, _ = wildcard.CutShare(name)
	if bad == nil || bad.Limit != limit.None || !wildcard.ValidFilter(name) ||
		!acl.IsPlain(name) || acl.IsSys(name) || c.Session.NS != topic.DefaultNamespace {
		return bad
	}
	why := "Plain topics are closed; auth.acl_file opens them."
	switch isOpen := c.plainOpen(); {
	case acl.IsBelowChat(name) && (strings.HasPrefix(name, "chat/+/") || name == "chat/#"): // It is meant for rooms.
		return bad
	case acl.IsBelowChat(name) && (isOpen || !c.Identity().Guest):
		why = "To keep it as a plain topic, name it in auth.acl_file."
	case isOpen:
		return bad
	case c.Identity().Guest:
		why = "Plain topics are closed for guests; auth.acl_file and auth.guest: plain open them."
	}
	out := *bad
	out.Detail = bad.Sentence() + " " + why
	return &out
}

// replyTo sends the answer to a call on the Response Topic of its PUBLISH. Only the caller gets it.
func (c *client) replyTo(responseTopic string, answer, correlation []byte) {
	if wildcard.ValidTopic(responseTopic) && c.isPlain(responseTopic) {
		properties := frame.PassedProperties(&packets.Properties{CorrelationData: correlation})
		c.SendPlain(&storage.PlainMessage{Topic: responseTopic, Payload: answer, Properties: properties})
	}
}
