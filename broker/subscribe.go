package broker

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// subscribeRefused is the only reason code of a v3.1.1 SUBACK for a refused filter.
const subscribeRefused = 0x80

// subscribe handles SUBSCRIBE. The SUBACK of a stored session is sent after the commit, and entries are sent after the
// SUBACK.
func (c *client) subscribe(body []byte) error {
	pk := packets.Packet{ProtocolVersion: c.Version, FixedHeader: packets.FixedHeader{Type: packets.Subscribe, Remaining: len(body)}}
	if reason := checkSubscribe(body[min(2, len(body)):], c.Version); reason != 0 {
		return closeError{reason}
	}
	if err := c.b.decode(func() error { return pk.SubscribeDecode(body) }); err != nil {
		return closeError{frame.ReasonMalformed}
	}
	if pk.PacketID == 0 || len(pk.Filters) == 0 { // MQTT 5, 2.2.1 and 3.8.3
		return closeError{frame.ReasonProtocol}
	}
	if code := pk.SubscribeValidate(); code != packets.CodeSuccess && code.Code != packets.ErrProtocolViolationInvalidSharedNoLocal.Code {
		return closeError{code.Code}
	}
	if ids := pk.Properties.SubscriptionIdentifier; len(ids) > 0 && ids[0] == 0 { // MQTT 5, 3.8.2.1.2
		return closeError{frame.ReasonProtocol}
	}
	expandQueues(pk.Filters)
	if slices.ContainsFunc(pk.Filters, func(f packets.Subscription) bool { return f.NoLocal && wildcard.IsShared(f.Filter) }) && c.plainOpen() {
		return closeError{frame.ReasonProtocol} // MQTT 5, 3.8.3.1
	}
	r, codes := c.request(&pk)
	c.countFilters(c.filters.Len())
	if err := c.preparePlainSubscribe(r.Plain); err != nil {
		return err
	}
	if c.Conn.Start.BeginStep(c.Context.Done()) {
		defer c.Conn.Start.EndStep()
	}
	a := &delivery.Answer{Kind: frame.TypeSubscribe, PacketID: pk.PacketID, Since: c.b.now()}
	if !c.Answers.Push(a, 1<<16, 0) {
		return closeError{}
	}
	out := packets.Packet{ProtocolVersion: c.Version, PacketID: pk.PacketID, ReasonCodes: codes, FixedHeader: packets.FixedHeader{Type: packets.Suback}}
	if why := slices.Concat(r.Refused, r.Silent); c.Version == frame.V5 && c.ProblemInfo && len(why) > 0 {
		out.Properties.ReasonString = why[0].Problem.Sentence()
	}
	a.Raw, a.Request = fit(&out, out.SubackEncode, c.MaxPacket), r
	c.answerAfter(a, c.subscribePlain(r.Plain), c.subscribeChat(r))
	return nil
}

// subscribeChat puts the filters of chat in force. It returns the command that stores them, nil if none is needed.
func (c *client) subscribeChat(r *delivery.Request) command.Command {
	positions := c.Subscribe(r)
	if !c.KeepsPosition() || len(r.Granted) == 0 {
		return nil
	}
	o := c.Owner()
	cmd := &command.Subscribe{Session: o.Session, Epoch: o.Epoch}
	for _, s := range r.Granted {
		cmd.Add = append(cmd.Add, command.Subscription{Filter: s.Filter.Raw, QoS: s.QoS, ID: s.ID, NoLocal: s.NoLocal, RAP: s.RetainAsPublished})
	}
	for room, seq := range positions {
		cmd.Positions = append(cmd.Positions, command.RoomSeq{Room: room, Seq: seq})
	}
	slices.SortFunc(cmd.Positions, func(a, b command.RoomSeq) int { return bytes.Compare([]byte(a.Room), []byte(b.Room)) })
	return cmd
}

// request decides on every filter of the packet, and returns the reason codes for the SUBACK.
func (c *client) request(pk *packets.Packet) (r *delivery.Request, codes []byte) {
	r = new(delivery.Request)
	newGroups := map[string]bool{}
	for i := range pk.Filters {
		code, bad := c.addFilter(r, pk, i, newGroups)
		if bad != nil {
			c.b.count(bad)
			r.Refused = append(r.Refused, problem.Event{Op: problem.OpSubscribe, Topic: pk.Filters[i].Filter, MID: pk.PacketID, Problem: bad})
			c.RecordRefusal(r.Refused[len(r.Refused)-1])
			if code = subscribeRefused; c.Version == frame.V5 {
				code = bad.SubackReason()
			}
		}
		codes = append(codes, code)
	}
	return r, codes
}

// addFilter adds a filter of the packet to the request, for chat, for plain topics or for both. It returns the granted
// QoS, or why the filter is refused.
func (c *client) addFilter(
	r *delivery.Request, pk *packets.Packet, index int, newGroups map[string]bool,
) (qos byte, bad *problem.Problem) {
	f := &pk.Filters[index]
	if l := c.b.limits(); l.FiltersPerSubscribe > 0 && index >= l.FiltersPerSubscribe {
		return 0, problem.Over(problem.Limit, limit.FiltersPerSubscribe,
			"A SUBSCRIBE has at most %d filters; send several.", l.FiltersPerSubscribe)
	}
	if bad := c.b.checkTopic(f.Filter); bad != nil {
		return 0, bad
	}
	if c.plain.isBridge {
		f.NoLocal, f.RetainAsPublished = true, true
	}
	id := uint32(0)
	if len(pk.Properties.SubscriptionIdentifier) > 0 {
		id = uint32(pk.Properties.SubscriptionIdentifier[0])
	}
	g, plainRefusal := c.grantPlain(f, newGroups)
	if g != nil {
		g.ID, qos = id, g.QoS
		r.Plain = append(r.Plain, *g)
		if c.Identity().Guest && strings.Trim(f.Filter, "+#/") == "" {
			return qos, nil // guests have joined no rooms, and plain clients expect no topics of chat
		}
	}
	s, start, bad := c.grant(pk, f)
	switch {
	case bad != nil && g != nil:
		return qos, nil
	case bad != nil:
		return 0, cmp.Or(plainRefusal, c.explainClosed(f.Filter, bad))
	}
	if bad := c.silent(&s.Filter); bad != nil && g == nil && len(r.Silent) < maxSilent {
		r.Silent = append(r.Silent, problem.Event{Op: problem.OpSubscribe, Topic: f.Filter, MID: pk.PacketID, Problem: bad})
	}
	s.ID = id
	c.Grant(r, s, f.RetainHandling, start)
	return max(qos, s.QoS), nil
}

// maxSilent is how many filters that match nothing are explained for one SUBSCRIBE.
const maxSilent = 10

// silent explains why a granted filter delivers nothing now: its user may not read the room. The text is the same whether
// the room exists or not. It returns nil for filters with a wildcard in place of the room, and for the user's own direct
// rooms, which begin with their first message.
func (c *client) silent(f *topic.Filter) *problem.Problem {
	room, named := f.Room()
	id := c.Identity()
	if !named || f.All || topic.InDirect(room, id.User) {
		return nil
	}
	may, err := c.b.cfg.Rules.Access.MayRead(id, storage.RoomKey{NS: id.Namespace, Room: room})
	if may || err != nil {
		return nil
	}
	return problem.New(problem.NotFound, "There is no room %q that you may read. The subscription is kept, and delivers once you have access.", room)
}

// grant decides on one filter by the rules of chat. It also returns the seq at which a replay of the filter's room
// begins, 0 for no replay.
func (c *client) grant(pk *packets.Packet, f *packets.Subscription) (*delivery.Subscription, uint64, *problem.Problem) {
	filter, bad := topic.ParseFilter(f.Filter)
	if bad != nil {
		return nil, 0, bad
	}
	for _, p := range pk.Properties.User {
		if p.Key != "last" && p.Key != "since" {
			continue
		}
		replay, bad := topic.ParseReplay(p.Key, p.Val)
		if bad != nil {
			return nil, 0, bad
		}
		if filter, bad = filter.WithReplay(replay); bad != nil {
			return nil, 0, bad
		}
	}
	ident := c.Identity()
	if bad := c.b.cfg.Rules.Access.Grant(ident, filter); bad != nil {
		return nil, 0, bad
	}
	c.replays = c.replays || filter.Replay.Mode == topic.ReplayLast
	s := &delivery.Subscription{Filter: filter, QoS: min(f.Qos, 1), NoLocal: f.NoLocal, RetainAsPublished: f.RetainAsPublished}
	if filter.All {
		if bad := c.auditSubscription("audit: everything is read", filter.Raw); bad != nil {
			return nil, 0, bad
		}
	}
	start := uint64(0)
	if room, named := filter.Room(); named {
		if ident.Service && !filter.All { // the room may be a managed one, now or when it is created
			if bad := c.auditSubscription("audit: an API key follows a room", filter.Raw); bad != nil {
				return nil, 0, bad
			}
		}
		k := storage.RoomKey{NS: ident.Namespace, Room: room}
		if start, bad = c.b.pool.ReplayStart(k, filter.Replay, s); bad != nil {
			return nil, 0, bad
		}
	}
	return s, start, c.filters.Add(filter, c.b.limits().FiltersPerSession)
}

// unsubscribe handles UNSUBSCRIBE. Any form of a filter ends its subscription.
func (c *client) unsubscribe(body []byte) error {
	pk := packets.Packet{ProtocolVersion: c.Version, FixedHeader: packets.FixedHeader{Type: packets.Unsubscribe, Remaining: len(body)}}
	if err := c.b.decode(func() error { return pk.UnsubscribeDecode(body) }); err != nil {
		return closeError{frame.ReasonMalformed}
	}
	if err := c.checkProperties(body[2:]); err != nil {
		return err
	}
	if pk.PacketID == 0 || len(pk.Filters) == 0 { // MQTT 5, 2.2.1 and 3.10.3
		return closeError{frame.ReasonProtocol}
	}
	if code := pk.UnsubscribeValidate(); code != packets.CodeSuccess {
		return closeError{code.Code}
	}
	names := c.namesToUnsubscribe(pk.Filters)
	for _, name := range names {
		c.filters.Remove(name)
	}
	a := &delivery.Answer{Kind: frame.TypeUnsubscribe, PacketID: pk.PacketID, Since: c.b.now()}
	if !c.Answers.Push(a, 1<<16, 0) {
		return closeError{}
	}
	codes, forget, plainFilters := c.Unsubscribe(names)
	c.countFilters(c.filters.Len())
	a.Raw = c.unsuback(pk.PacketID, codes[:min(len(codes), len(pk.Filters))])
	var cmd command.Command
	if o := c.Owner(); c.KeepsPosition() {
		cmd = &command.Subscribe{Session: o.Session, Epoch: o.Epoch, Remove: names, Positions: forget}
	}
	c.answerAfter(a, c.unsubscribePlain(plainFilters), cmd)
	return nil
}

// namesToUnsubscribe returns a name for each filter, in their order. A session from 10e6f18 can hold $queue/{filter}
// literally. The shared subscription of that form ends too, and its name follows the others.
func (c *client) namesToUnsubscribe(filters []packets.Subscription) []string {
	names := make([]string, len(filters))
	for i := range filters {
		literal := filters[i].Filter
		shared := wildcard.ExpandQueue(literal)
		if shared != literal && c.filters.Has(literal) {
			names[i] = literal
			names = append(names, shared)
		} else {
			names[i] = topic.Identity(shared)
		}
	}
	return names
}

// unsuback returns an encoded UNSUBACK. That of v3.1.1 has no reason codes.
func (c *client) unsuback(pid uint16, codes []byte) []byte {
	out := packets.Packet{ProtocolVersion: c.Version, PacketID: pid, ReasonCodes: codes, FixedHeader: packets.FixedHeader{Type: packets.Unsuback}}
	var buf bytes.Buffer
	if err := out.UnsubackEncode(&buf); err != nil {
		c.b.log.Error("encode UNSUBACK", "err", err)
	}
	return buf.Bytes()
}
