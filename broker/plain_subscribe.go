package broker

import (
	"slices"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/plain"
	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// expandQueues replaces each filter $queue/{filter} by its shared subscription.
func expandQueues(filters []packets.Subscription) {
	for i := range filters {
		filters[i].Filter = wildcard.ExpandQueue(filters[i].Filter)
	}
}

// grantPlain decides on a filter as one of plain topics. It returns neither a grant nor a refusal if the rules of chat
// alone decide. A filter such as # can be granted by both.
//
// newGroups has the shared groups that the earlier filters of the packet create.
func (c *client) grantPlain(f *packets.Subscription, newGroups map[string]bool) (*plain.Grant, *problem.Problem) {
	filter, shared := wildcard.CutShare(f.Filter)
	sys := acl.IsSys(filter)
	switch {
	case sys && (shared || !c.rights().MaySubscribe(filter)), !sys && !c.isPlain(filter):
		return nil, nil
	case !wildcard.ValidFilter(filter) && shared:
		return nil, problem.New(problem.BadPayload, "A shared subscription must be $share/{group}/{filter}, without wildcards in the group.")
	case !wildcard.ValidFilter(filter):
		return nil, nil
	case !c.rights().MaySubscribe(filter):
		bad := problem.New(problem.Forbidden, "You may read no topic of this filter; auth.acl_file and auth.plain_topics decide who may.")
		bad.Suback = subscribeRefused // in both versions of MQTT
		return nil, bad
	case shared && !c.rights().MayReadAll(filter):
		return nil, problem.New(problem.Forbidden, "You may read only a part of this filter (auth.acl_file); use a narrower one for a shared group.")
	}
	l := c.b.limits()
	isNewGroup := false
	if shared && l.SharedGroups > 0 && !newGroups[f.Filter] {
		exists, _ := c.b.cfg.Store.HasGroup(f.Filter)
		isNewGroup = !exists
	}
	if isNewGroup && c.b.cfg.Store.PlainHead().Groups+uint64(len(newGroups)) >= uint64(l.SharedGroups) {
		return nil, problem.Over(problem.Limit, limit.SharedGroups,
			"%d shared groups are the limit; join one of them.", l.SharedGroups)
	}
	most, key := l.plainFilters()
	if bad := c.filters.AddRaw(f.Filter, most, key); bad != nil {
		return nil, bad
	}
	if isNewGroup {
		newGroups[f.Filter] = true
	}
	g := &plain.Grant{RetainHandling: f.RetainHandling, Subscription: command.Subscription{
		Filter: f.Filter, QoS: f.Qos, NoLocal: f.NoLocal, RAP: f.RetainAsPublished,
	}}
	if sys {
		g.QoS, g.Sys = min(g.QoS, 1), c.b.sysValues(sysEvery)
	}
	return g, nil
}

// preparePlainSubscribe waits until the client's earlier messages are applied, so that the new filters find its retained
// values and do not cover its other messages. For a shared subscription it gives the client a record in the log.
func (c *client) preparePlainSubscribe(grants []plain.Grant) error {
	if len(grants) == 0 {
		return nil
	}
	defer c.pauseReading()()
	if c.plain.hasPublished && !c.isThrottled() {
		c.plain.hasPublished = false
		c.Answers.Wait(c.Context)
	}
	if c.plain.owner == nil && slices.ContainsFunc(grants, func(g plain.Grant) bool { return wildcard.IsShared(g.Filter) }) {
		if _, err := c.takePlainSession(&command.Take{Clean: true}); err != nil {
			return closeError{frame.ReasonServerBusy}
		}
	}
	return nil
}

// subscribePlain puts plain filters in force. It returns the command that stores them, nil if none is needed.
func (c *client) subscribePlain(grants []plain.Grant) command.Command {
	if len(grants) == 0 {
		return nil
	}
	var add []command.Subscription
	c.usePlain(func(s *plain.Session) { add = s.Subscribe(grants) })
	if add = slices.DeleteFunc(add, func(s command.Subscription) bool { return !c.stores(s.Filter) }); len(add) == 0 {
		return nil
	}
	return &command.PlainSubscribe{By: *c.plain.owner, Add: add}
}

// unsubscribePlain returns the command that removes filters from the client's record, nil if none is needed.
func (c *client) unsubscribePlain(filters []string) command.Command {
	if filters = slices.DeleteFunc(filters, func(f string) bool { return !c.stores(f) }); len(filters) == 0 {
		return nil
	}
	return &command.PlainSubscribe{By: *c.plain.owner, Remove: filters}
}

// stores reports whether the log must know a plain filter of the client.
func (c *client) stores(filter string) bool { return c.plain.isPersistent || wildcard.IsShared(filter) }
