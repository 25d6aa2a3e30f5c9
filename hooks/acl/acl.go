// Package acl decides which clients may read and write plain topics, which are the topics that chat does not reserve.
// Rules of chat do not apply to them, and these rules do not apply to chat.
//
// A topic below chat/, such as chat/lobby, is a plain topic only if a rule names it by a filter that begins with chat.
// Without such a rule it is probably a mistyped topic of a room, which must be refused.
package acl

import (
	"cmp"
	"slices"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/protocol/topic"
)

// Policy is the configuration of plain topics. With the zero value they are closed. It must not change after its first
// use.
type Policy struct {
	File     *File    // nil = none
	AllowAll bool     // without a File, every client may read and write
	Guests   bool     // clients without a user name take part
	Prefixes []string // only topics below these exist; empty or # = all
}

// Open reports whether plain topics exist for an identity. They belong to the default namespace, so that namespaces stay
// isolated.
func (p *Policy) Open(id auth.Identity) bool {
	return (p.File.hasRules() || p.AllowAll) && id.Namespace == topic.DefaultNamespace && (p.Guests || !id.Guest)
}

// zones returns the filters of the topics that exist, nil = all.
func (p *Policy) zones() (filters []string) {
	if !slices.Contains(p.Prefixes, "#") {
		for _, prefix := range p.Prefixes {
			filters = append(filters, strings.TrimRight(prefix, "/#")+"/#")
		}
	}
	return filters
}

// Names reports whether the ACL file has rules for this very user. p may be nil.
func (p *Policy) Names(ns, user string) bool {
	return p != nil && p.File != nil && user != "" && ns == topic.DefaultNamespace && len(p.File.users[user]) > 0
}

// IsPlain reports whether chat does not reserve a topic, or a filter can match such a topic. See also Rights.Has.
func IsPlain(name string) bool {
	switch first, rest, _ := strings.Cut(name, "/"); first {
	case topic.DefaultNamespace:
		area, _, _ := strings.Cut(rest, "/")
		return !topic.IsArea(area)
	case "$last", "$since", "$all", "$share":
		return false
	}
	return true
}

// IsBelowChat reports whether the first level of a topic or filter is chat.
func IsBelowChat(name string) bool {
	first, _, _ := strings.Cut(name, "/")
	return first == topic.DefaultNamespace
}

// IsSys reports whether a topic or filter belongs to the broker's statistics.
func IsSys(name string) bool { return name == "$SYS" || strings.HasPrefix(name, "$SYS/") }

// bridgeStates are the only topics of $SYS that clients write. A mosquitto bridge reports there whether it is connected.
const bridgeStates = "$SYS/broker/connection/+/state"

// IsBridgeState reports whether a topic has the state of a bridge. Its messages are in the log of plain topics.
func IsBridgeState(name string) bool { return wildcard.Match(bridgeStates, name) }

// Rights are the rules for one client. They do not change.
type Rights struct {
	sys, all bool
	zones    []string // filters; empty = all topics
	rules    []rule
	inChat   []string // filters of the plain topics below chat/
}

// For returns the rights of a client.
func (p *Policy) For(id auth.Identity, clientID string) Rights {
	r := Rights{sys: id.Admin && id.Namespace == topic.DefaultNamespace}
	if !p.Open(id) {
		return r
	}
	r.zones = p.zones()
	if r.all = p.File == nil; r.all {
		return r
	}
	r.inChat = p.File.inChat
	user := cmp.Or(id.Spelling, id.User)
	if id.Guest {
		user = ""
	}
	r.rules = slices.Clip(p.File.users[user])
	if strings.ContainsAny(user+clientID, "+#") {
		return r
	}
	names := strings.NewReplacer("%u", user, "%c", clientID)
	for _, x := range p.File.patterns {
		// A name with a slash would reach into the topics of another client, and so would a request without a client id.
		reaches := x.access != deny && ((clientID == "" || strings.Contains(clientID, "/")) && strings.Contains(x.filter, "%c") ||
			strings.Contains(user, "/") && strings.Contains(x.filter, "%u"))
		filter := names.Replace(x.filter)
		reserved := strings.HasPrefix(filter, "$") && x.filter[0] != '$' && x.access != deny // as with the client id $SYS
		if !reaches && !reserved && (user != "" || !strings.Contains(x.filter, "%u")) {
			r.rules = append(r.rules, rule{filter, x.access})
		}
	}
	return r
}

// Has reports whether a plain topic exists, or a filter can match one, whoever may use it.
func (r *Rights) Has(name string) bool {
	return IsPlain(name) && (!IsBelowChat(name) || slices.ContainsFunc(r.inChat, func(filter string) bool {
		_, ok := wildcard.Intersect(filter, name)
		return ok
	}))
}

// HasAny reports whether a rule lets the client read or write some plain topic.
func (r *Rights) HasAny() bool {
	return r.all || slices.ContainsFunc(r.rules, func(x rule) bool { return x.access != deny })
}

// MayRead reports whether the client may get messages of a topic.
func (r *Rights) MayRead(name string) bool {
	if IsSys(name) {
		return r.sys || r.allows(name, read)
	}
	return r.inZone(name) && (r.all || r.allows(name, read))
}

// MayWrite reports whether the client may publish to a topic.
func (r *Rights) MayWrite(name string) bool {
	if IsSys(name) {
		return IsBridgeState(name) && (r.all || r.allows(name, write))
	}
	return r.inZone(name) && (r.all || r.allows(name, write))
}

// MaySubscribe reports whether a filter can match a topic that the client may read.
func (r *Rights) MaySubscribe(filter string) bool {
	if IsSys(filter) {
		return r.sys || r.readsPart(filter)
	}
	if len(r.zones) == 0 {
		return r.all || r.readsPart(filter)
	}
	return slices.ContainsFunc(r.zones, func(zone string) bool {
		part, ok := wildcard.Intersect(zone, filter)
		return ok && (r.all || r.readsPart(part))
	})
}

// MayReadAll reports whether the client may read every topic of a filter. A member of a shared group must, since no other
// member gets its messages.
func (r *Rights) MayReadAll(filter string) bool {
	return r.MayRead(filter) && !slices.ContainsFunc(r.rules, func(x rule) bool {
		part, ok := wildcard.Intersect(x.filter, filter)
		return ok && x.access == deny && !r.allows(part, read)
	})
}

// readsPart reports whether a rule allows reading some topics of a filter that no earlier rule denies.
func (r *Rights) readsPart(filter string) bool {
	return slices.ContainsFunc(r.rules, func(x rule) bool {
		part, ok := wildcard.Intersect(x.filter, filter)
		return ok && x.access&read != 0 && r.allows(part, read)
	})
}

func (r *Rights) inZone(name string) bool {
	if IsBelowChat(name) && !r.Has(name) {
		return false
	}
	return len(r.zones) == 0 || slices.ContainsFunc(r.zones, func(zone string) bool { return wildcard.Match(zone, name) })
}

// allows applies the first rule that matches the name, and denies or has the access.
func (r *Rights) allows(name string, a access) bool {
	for _, x := range r.rules {
		if (x.access == deny || x.access&a != 0) && wildcard.Match(x.filter, name) {
			return x.access != deny
		}
	}
	return false
}
