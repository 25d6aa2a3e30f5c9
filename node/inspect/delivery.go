package inspect

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// Nothing is stored for a delivery. So the answer follows from the user's present rights, from the filters and
// positions of stored sessions, and from the cursors of open connections. The node of a connection judges it, since
// only that node has the cursor.

// maxDevices limits the devices of an answer. A fleet can have thousands under one user name.
const maxDevices = 100

// DeliveryInput are the params of Delivery.
type DeliveryInput struct {
	Room string `json:"room" doc:"id of the room"`
	Seq  uint64 `json:"seq" doc:"number of the message in the room"`
	User string `json:"user" doc:"id of the user or guest who should have got it; required"`
}

// MessageDelivery says what has become of a message for one user.
type MessageDelivery struct {
	State   string           `json:"state" doc:"that of the first device, or why the user has none"`
	Detail  string           `json:"detail" doc:"a sentence that explains the state"`
	Devices []DeviceDelivery `json:"devices" doc:"at most 100 connections and stored sessions, best state first"`
	Silent  []string         `json:"silent" doc:"nodes that did not answer"`
}

// DeviceDelivery says what has become of a message on one device.
type DeviceDelivery struct {
	Device  string           `json:"device"`
	Node    string           `json:"node,omitempty" doc:"the node of its connection; absent if it is offline"`
	State   string           `json:"state" doc:"such as acknowledged, waiting, no_filter or not_member"`
	Detail  string           `json:"detail" doc:"a sentence that explains the state"`
	Filters []DeliveryFilter `json:"filters" doc:"at most 20 of its subscriptions in chat, the matching ones first"`
}

// DeliveryFilter is a subscription of a device.
type DeliveryFilter struct {
	Filter  string `json:"filter" doc:"the topic filter"`
	QoS     byte   `json:"qos" doc:"the granted QoS"`
	Matches bool   `json:"matches" doc:"it matches the topic of the message"`
}

type deliveryQuestion struct {
	NS string `json:"ns"`
	DeliveryInput
}

// Delivery explains for each device of a user whether an entry has arrived there, and why not.
func (s *Service) Delivery(ctx context.Context, id auth.Identity, in DeliveryInput) (out MessageDelivery, err error) {
	switch {
	case !id.Admin && !id.Auditor:
		return out, problem.New(problem.Forbidden, "Only admins and auditors examine deliveries.")
	case !topic.IsRoom(in.Room):
		return out, topic.BadRoom(in.Room)
	case !topic.IsSender(in.User):
		return out, problem.New(problem.BadPayload, "user must be the id of a user or a guest, not %.40q.", in.User)
	}
	q := deliveryQuestion{id.Namespace, in}
	m, err := s.readFacts(q)
	if err != nil {
		return out, err
	}
	answers, silent := s.devices.AskAll(ctx, q)
	out = MessageDelivery{Devices: []DeviceDelivery{}, Silent: silent}
	for _, a := range answers {
		out.Devices = append(out.Devices, a.Value...)
	}
	sessions, err := s.cfg.Store.SessionsOf(q.NS, q.User, maxDevices)
	if err != nil {
		return out, s.cfg.Calls.StoreError(err)
	}
	for _, sess := range sessions {
		if !slices.ContainsFunc(out.Devices, func(d DeviceDelivery) bool { return d.Device == sess.ID.Client }) {
			out.Devices = append(out.Devices, m.judgeSession(sess))
		}
	}
	slices.SortFunc(out.Devices, func(a, b DeviceDelivery) int {
		return cmp.Or(slices.Index(states, a.State)-slices.Index(states, b.State), strings.Compare(a.Device, b.Device))
	})
	out.Devices = out.Devices[:min(len(out.Devices), maxDevices)]
	v := m.judgeAbsentUser(len(silent) > 0)
	if len(out.Devices) > 0 {
		v = verdict{out.Devices[0].State, out.Devices[0].Detail}
	}
	if v.state != stateAcknowledged {
		v = cmp.Or(m.judgeMark(), v)
	}
	out.State, out.Detail = v.state, v.detail
	return out, nil
}

func (s *Service) ownDeliveries(_ context.Context, q deliveryQuestion) (all []DeviceDelivery) {
	m, err := s.readFacts(q)
	for _, p := range s.cfg.Broker().ProgressOf(q.User, storage.RoomKey{NS: q.NS, Room: q.Room}, q.Seq) {
		d := DeviceDelivery{Device: p.Device, State: stateUnknown, Filters: []DeliveryFilter{}}
		d.Detail = "The device's node does not have the message yet, or cannot read it."
		if err == nil {
			d = m.judgeConnection(&p)
		}
		d.Node = s.cfg.Node
		all = append(all, d)
	}
	return all[:countFitting(all)]
}

// deliveryFacts is what the store says about an entry and one reader.
type deliveryFacts struct {
	room     storage.RoomKey
	entry    *storage.Entry
	reader   auth.Identity
	reading  access.Reading
	since    uint64 // seq at which the reader joined
	mark     storage.Mark
	hasEnded bool // the entry has expired or was replaced, so a device that was behind has skipped it
	account  *storage.User
	isKnown  bool // the configuration or the store has the reader
}

// readFacts returns a *problem.Problem if the entry does not exist.
func (s *Service) readFacts(q deliveryQuestion) (*deliveryFacts, error) {
	store := s.cfg.Store
	m := &deliveryFacts{room: storage.RoomKey{NS: q.NS, Room: q.Room}, reader: s.cfg.Auth.Configured(q.NS, q.User)}
	m.reader.Guest, m.reader.Service = topic.IsGuest(q.User), topic.IsService(q.User)
	reading, readErr := access.Access{Rooms: store}.Read(m.reader, m.room)
	account, accountErr := store.User(q.NS, q.User)
	member, memberErr := store.Member(m.room, q.User)
	room, roomErr := store.Room(m.room)
	mark, markErr := store.Mark(m.room, q.User)
	shown, shownErr := store.View(m.room).Get(q.Seq)
	if err := cmp.Or(readErr, accountErr, memberErr, roomErr, markErr, shownErr); err != nil {
		return nil, s.cfg.Calls.StoreError(err)
	}
	if room == nil {
		return nil, problem.New(problem.NotFound, "There is no room %q.", q.Room)
	}
	m.reading, m.account, m.since = reading, account, member.Since
	m.mark, m.hasEnded = mark, shown == nil
	m.isKnown = m.account != nil || member.Role != "" || !topic.ValidUser(q.User) || s.cfg.Auth.Taken(q.NS, q.User)
	entry, err := store.View(m.room).Record().Stored(q.Seq)
	if err != nil {
		return nil, s.cfg.Calls.StoreError(err)
	}
	if entry == nil {
		return nil, problem.New(problem.NotFound, "The room has no entry %d; its newest is %d. "+
			"If a message was never stored, the events of its sender show the refusal.", q.Seq, room.Head.Seq)
	}
	m.entry = entry
	return m, nil
}
