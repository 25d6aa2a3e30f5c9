package inspect

import (
	"fmt"
	"math"
	"slices"

	"github.com/madang-chat/madang/broker"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// States of a delivery. docs/operate/inspect.md explains each.
const (
	stateRead            = "read"
	stateAcknowledged    = "acknowledged"
	stateSent            = "sent"
	stateUnacknowledged  = "unacknowledged"
	stateWaiting         = "waiting"
	stateUnknown         = "unknown"
	stateNotKept         = "not_kept"
	stateSubscribedLater = "subscribed_later"
	stateNoFilter        = "no_filter"
	stateNotMember       = "not_member"
	stateNoAccess        = "no_access"
	stateNoSession       = "no_session"
	stateNoSuchUser      = "no_such_user"
)

// states has the states of a device, the best first.
var states = []string{
	stateAcknowledged, stateSent, stateUnacknowledged, stateWaiting, stateUnknown, stateNotKept, stateSubscribedLater,
	stateNotMember, stateNoAccess, stateNoFilter,
}

// verdict is a state with its explanation. The zero value means that nothing speaks against a delivery.
type verdict struct{ state, detail string }

var (
	acknowledged = verdict{stateAcknowledged, "The device has acknowledged the message. The node cannot tell this from " +
		"a message that it skipped and declared on me/sync, such as one above the device's backlog or packet size."}
	unrecorded = verdict{stateUnknown, "The subscription has QoS 0, so the node has no record of what an earlier " +
		"connection has received. A message that came while the device was offline is only in the history."}
	noSuchUser = verdict{stateNoSuchUser, "No user has this id, or nobody has logged in with it. Ids are case-sensitive."}
)

// judgeAccount returns why the reader cannot log in.
func (m *deliveryFacts) judgeAccount() verdict {
	switch {
	case m.account != nil && m.account.Deleted != "":
		return verdict{stateNoSuchUser, "The user was deleted."}
	case m.account != nil && m.account.InactiveReason() != "":
		return verdict{stateNoAccess, "The user cannot log in: " + m.account.InactiveReason() + "."}
	}
	return verdict{}
}

// judgeAccess returns why the reader may not read the entry now.
func (m *deliveryFacts) judgeAccess() verdict {
	switch refusal := m.judgeAccount(); {
	case refusal.state != "":
		return refusal
	case m.reading.Verdict == access.Banned:
		return verdict{stateNoAccess, "The user is banned from the room."}
	case m.reading.Verdict == access.ClosedToGuests:
		return verdict{stateNoAccess, "The room does not admit guests."}
	case m.reading.Verdict != access.Allowed:
		return verdict{stateNotMember, "The room is not public, and the user is not a member."}
	case m.entry.Seq < m.reading.Room.VisibleFrom:
		return verdict{stateNoAccess, "The room hides what came before the user joined, or the user has cleared its history."}
	}
	return verdict{}
}

// judgeMark returns what the user's own marks say. The marks of a new member begin at their joining, and also pass
// entries that have ended.
func (m *deliveryFacts) judgeMark() verdict {
	switch {
	case m.entry.Seq <= m.since, m.entry.Seq > max(m.mark.Read, m.mark.Delivered), m.judgeAccess().state != "":
		return verdict{}
	case m.hasEnded:
		return mayBeSkipped
	case m.entry.Seq <= m.mark.Read:
		return verdict{stateRead, "The user's read mark has passed the message."}
	}
	return verdict{stateAcknowledged, "A device of the user has marked the message as delivered."}
}

var mayBeSkipped = verdict{stateUnknown, "The message has expired or was replaced. The node cannot know whether a " +
	"device received it before that, or skipped it."}

// considerEnd corrects a verdict that follows from a position, which also passes entries that were not sent.
func (m *deliveryFacts) considerEnd(v verdict) verdict {
	switch {
	case m.hasEnded && v == acknowledged:
		return mayBeSkipped
	case m.hasEnded && v.state == stateWaiting:
		return verdict{stateNotKept, "The message has expired or was replaced, so a device that is behind skips it."}
	}
	return v
}

// judgeAbsentUser returns the verdict for a user without a device. isUnsure means that a node did not answer.
func (m *deliveryFacts) judgeAbsentUser(isUnsure bool) verdict {
	switch refusal := m.judgeAccess(); {
	case !m.isKnown && !isUnsure:
		return noSuchUser
	case refusal.state != "":
		return refusal
	case isUnsure:
		return verdict{stateUnknown, "The user has no stored session, but may be connected to a node that did not answer."}
	}
	return verdict{stateNoSession, "The user has no connection and no stored session, and no mark has passed the " +
		"message. The node cannot know what an earlier connection or an HTTP request has received."}
}

// coverage is what the filters of a device say about the entry.
type coverage struct {
	filters []DeliveryFilter
	refusal verdict // why none of them delivers it
	qos     byte    // the highest of those that do
	pos     uint64  // position at which the oldest of those began
}

func (m *deliveryFacts) coverageOf(device string, subs []command.Subscription) coverage {
	c := coverage{pos: math.MaxUint64, filters: []DeliveryFilter{}}
	name := topic.MsgTopic(m.room.NS, m.room.Room, m.entry.Type)
	c.refusal = verdict{stateNoFilter, fmt.Sprintf("No subscription of the device matches %s.", name)}
	if refusal := m.judgeAccess(); refusal.state != "" {
		c.refusal = refusal
	}
	var others []DeliveryFilter
	for _, s := range subs {
		f, bad := topic.ParseFilter(s.Filter)
		shown := DeliveryFilter{text.FirstBytes(s.Filter, maxName), s.QoS, bad == nil && f.Match(name)}
		if !shown.Matches {
			others = append(others, shown)
			continue
		}
		c.filters = append(c.filters, shown)
		if refusal := m.judgeFilter(&f, s.NoLocal && device == m.entry.Device); refusal.state != "" {
			c.refusal = refusal
			continue
		}
		c.qos, c.pos = max(c.qos, s.QoS), min(c.pos, s.Pos)
	}
	if c.pos != math.MaxUint64 {
		c.refusal = verdict{}
	}
	c.filters = append(c.filters, others...)
	c.filters = c.filters[:min(len(c.filters), maxFilters)]
	return c
}

// judgeFilter returns why a matching filter does not deliver the entry. skipsOwn is its No Local on the entry's
// device.
func (m *deliveryFacts) judgeFilter(f *topic.Filter, skipsOwn bool) verdict {
	switch refusal := m.judgeAccess(); {
	case skipsOwn && m.entry.User == m.reader.User:
		return verdict{stateNoFilter, "The device has sent the message itself, and subscribes with No Local."}
	case f.All: // Its subscription has needed a role, which can come from a token.
		return m.judgeAccount()
	case refusal.state != "":
		return refusal
	case f.JoinedRooms() && m.reading.Role == "":
		return verdict{stateNotMember, "A wildcard in place of the room covers only the rooms that the user has joined. " +
			"Call room.join, or name the room in the filter."}
	case f.JoinedRooms() && m.entry.Seq < m.since:
		return verdict{stateNotMember, "The user has joined the room after the message, so it is only in the history."}
	}
	return verdict{}
}

var subscribedLater = verdict{stateSubscribedLater, "The subscription began after the message, so only history, " +
	"sync or a replay returns it. A clean session begins anew with each connection."}

// judgeConnection explains the entry for an open connection.
func (m *deliveryFacts) judgeConnection(p *broker.DeviceProgress) DeviceDelivery {
	c := m.coverageOf(p.Device, p.Filters)
	v := acknowledged
	switch {
	case p.IsInFlight:
		v = verdict{stateUnacknowledged, "The node has sent the message, and waits for the PUBACK."}
	case c.refusal.state != "":
		v = c.refusal
	case !p.IsPassed:
		v = verdict{stateWaiting, "The device is still reading or acknowledging earlier messages."}
	case m.entry.Pos <= c.pos:
		v = subscribedLater
	case c.qos == 0 && m.entry.TS < p.Since-clock.CoarseTick.Milliseconds():
		v = unrecorded
	case c.qos == 0:
		v = verdict{stateSent, "The subscription has QoS 0, so the node cannot know whether the message arrived. " +
			"The node has sent it, unless the device was far behind."}
	}
	v = m.considerEnd(v)
	return DeviceDelivery{Device: p.Device, State: v.state, Detail: v.detail, Filters: c.filters}
}

// judgeSession explains the entry for a stored session whose connection has not answered.
func (m *deliveryFacts) judgeSession(sess *storage.Session) DeviceDelivery {
	c := m.coverageOf(sess.ID.Client, sess.Filters)
	isPassed := m.entry.Pos <= max(sess.Pos, c.pos)
	if i := slices.IndexFunc(sess.Lag, func(l command.RoomSeq) bool { return l.Room == m.room.Room }); i >= 0 {
		isPassed = m.entry.Seq < sess.Lag[i].Seq
	}
	v := acknowledged
	switch {
	case c.refusal.state != "":
		v = c.refusal
	case m.entry.Pos <= c.pos && (isPassed || c.qos == 0):
		v = subscribedLater
	case c.qos == 0 && !sess.Connected && m.entry.TS > sess.EndedAt:
		v = verdict{stateNotKept, "The device was offline, and a session keeps no messages for a subscription at QoS 0."}
	case c.qos == 0:
		v = unrecorded
	case !isPassed && sess.Connected:
		v = verdict{stateUnknown, "The node of the device's connection did not answer. The session keeps the message."}
	case !isPassed:
		v = verdict{stateWaiting, "The device is offline. Its stored session delivers the message when it reconnects."}
	}
	v = m.considerEnd(v)
	d := DeviceDelivery{Device: sess.ID.Client, State: v.state, Detail: v.detail, Filters: c.filters}
	if sess.Connected {
		d.Node = sess.Node
	}
	return d
}
