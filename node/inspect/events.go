package inspect

import (
	"cmp"
	"context"
	"slices"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
)

const (
	defaultEvents = 100
	maxEvents     = 200
)

// UserEventsInput are the params of Events.
type UserEventsInput struct {
	User  string `json:"user" doc:"id of the user, who need not be registered"`
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"number of events, 100 by default, at most 200"`
}

// UserEvent is an event of the log that names a user. It has the keys of its line.
type UserEvent struct {
	At        int64  `json:"at" doc:"when it happened first, in ms since the epoch"`
	LastAt    int64  `json:"last_at,omitempty" doc:"when it happened last, if it was repeated"`
	Count     int    `json:"count" doc:"how often it happened"`
	Node      string `json:"node"`
	Event     string `json:"event" doc:"name of the event, as in the log"`
	Device    string `json:"device,omitempty"`
	Addr      string `json:"addr,omitempty" doc:"address of the client"`
	Listener  string `json:"listener,omitempty" doc:"the listener that accepted the connection"`
	Protocol  string `json:"protocol,omitempty" doc:"protocol of the connection"`
	Resumed   bool   `json:"resumed,omitempty" doc:"the connection continues a stored session"`
	Room      string `json:"room,omitempty"`
	Topic     string `json:"topic,omitempty" doc:"topic or filter of the request"`
	Op        string `json:"op,omitempty" doc:"publish, subscribe, will, or the name of a call"`
	Code      string `json:"code,omitempty"`
	Limit     string `json:"limit,omitempty" doc:"configuration key of the limit that was reached"`
	Reason    string `json:"reason,omitempty" doc:"why the connection ended"`
	Detail    string `json:"detail,omitempty" doc:"a sentence about this case"`
	Seconds   int64  `json:"seconds,omitempty" doc:"how long the connection or the condition lasted"`
	Received  uint64 `json:"received,omitempty" doc:"PUBLISH packets from the client"`
	Sent      uint64 `json:"sent,omitempty" doc:"PUBLISH packets to the client"`
	Refused   uint64 `json:"refused,omitempty" doc:"its publishes that were refused"`
	Throttled uint64 `json:"throttled,omitempty" doc:"its packets that a rate limit delayed"`
	Lag       uint64 `json:"lag,omitempty" doc:"entries that waited for the client"`
	Queued    uint64 `json:"queued,omitempty" doc:"bytes that waited for its socket"`
}

// UserEventList has the recent events of a user.
type UserEventList struct {
	Events []UserEvent `json:"events" doc:"the events, newest first"`
	Silent []string    `json:"silent" doc:"nodes that did not answer"`
}

type eventsQuestion struct {
	NS string `json:"ns"`
	UserEventsInput
}

// Events returns the events of a user that the nodes have in memory.
func (s *Service) Events(ctx context.Context, id auth.Identity, in UserEventsInput) (out UserEventList, err error) {
	if err := checkUserCall(id, in.User); err != nil {
		return out, err
	}
	if in.Limit, err = rpc.PageLimit(in.Limit, defaultEvents, maxEvents); err != nil {
		return out, err
	}
	answers, silent := s.events.AskAll(ctx, eventsQuestion{id.Namespace, in})
	events := []UserEvent{}
	for _, a := range answers {
		events = append(events, a.Value...)
	}
	slices.SortStableFunc(events, func(a, b UserEvent) int { return cmp.Compare(max(b.At, b.LastAt), max(a.At, a.LastAt)) })
	return UserEventList{events[:min(len(events), in.Limit)], silent}, nil
}

func (s *Service) ownEvents(_ context.Context, q eventsQuestion) (out []UserEvent) {
	if u, err := s.cfg.Store.User(q.NS, q.User); err != nil || u != nil && u.Deleted != "" {
		return nil // the connections of a deleted user end after the deletion
	}
	for _, e := range s.cfg.Events.Of(q.NS, q.User, min(q.Limit, maxEvents)) {
		x := UserEvent{
			At: e.At.UnixMilli(), Count: max(e.Count, 1), Node: s.cfg.Node, Event: e.Name, Device: e.Device, Addr: e.Addr,
			Listener: e.Listener, Protocol: e.Protocol, Resumed: e.Resumed, Room: e.Room, Topic: e.Topic, Op: e.Op, Code: e.Code,
			Limit: e.Limit, Reason: e.Reason, Detail: e.Detail, Seconds: e.Seconds,
			Received: e.Received, Sent: e.Sent, Refused: e.Refused, Throttled: e.Throttled, Lag: e.Lag, Queued: e.Queued,
		}
		if e.Count > 1 {
			x.LastAt = e.LastAt.UnixMilli()
		}
		out = append(out, x)
	}
	return out[:countFitting(out)]
}
