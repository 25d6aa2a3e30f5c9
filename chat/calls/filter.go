package calls

import (
	"net/mail"
	"strings"
	"sync"

	"github.com/madang-chat/madang/chat/filter"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// filters has the filter of each namespace with forbidden words or links. It is safe for concurrent use.
type filters struct {
	byNamespace sync.Map // of *builtFilter
}

type builtFilter struct {
	rules *storage.Rules
	get   func() *filter.Filter
}

// of returns the filter for the rules of a namespace. The first message after a change of the rules builds it.
func (f *filters) of(ns string, rules *storage.Rules) *filter.Filter {
	if v, ok := f.byNamespace.Load(ns); ok && v.(*builtFilter).rules == rules {
		return v.(*builtFilter).get()
	}
	built := &builtFilter{rules, sync.OnceValue(func() *filter.Filter {
		return filter.New(rules.ForbiddenWords, rules.ForbiddenLinks, rules.AllowedWords...)
	})}
	f.byNamespace.Store(strings.Clone(ns), built)
	return built.get()
}

// filterMessage refuses a message or an edit with a forbidden word or link, or masks them in cmd. The hash in cmd stays that of
// the text as sent, so a repeat is a duplicate under any rules.
func (c *Calls) filterMessage(cmd *command.Append) error {
	rules := c.cfg.Store.Rules(cmd.Room.NS)
	if len(rules.ForbiddenWords)+len(rules.ForbiddenLinks) == 0 || cmd.Type == envelope.TypeDelete {
		return nil
	}
	f := c.filterFor(cmd.Room, cmd.From, rules)
	if cmd.Type == envelope.TypeReaction { // Its emoji can be any short text, and a masked one would mean nothing.
		if _, found := f.Mask(cmd.Emoji); found && !cmd.Off {
			return problem.New(problem.Filtered, "")
		}
		return nil
	}
	mask := f.Mask
	if cmd.Type == access.TypeContact && c.cfg.Desks.ReservesUser(cmd.Room.NS, cmd.From.User) {
		mask = exceptMailAddresses(f)
	}
	masked := envelope.ReplaceShownTexts(cmd.Type, cmd.Tail, mask)
	if masked == nil {
		return nil
	}
	cmd.Tail = masked
	if rules.OnForbidden == command.Mask {
		return nil
	}
	if cmd.CID != "" {
		isRepeat, err := c.cfg.Store.HasCID(cmd.Room, cmd.From.User, cmd.CID)
		if err != nil {
			return c.StoreError(err)
		}
		if isRepeat { // it was stored before the word was forbidden
			return nil
		}
	}
	return problem.New(problem.Filtered, "")
}

// filterFor returns the filter for a writer. In a public managed room, the staff and the backend may post any link.
func (c *Calls) filterFor(k storage.RoomKey, writer command.Actor, rules *storage.Rules) *filter.Filter {
	f := c.filters.of(k.NS, rules)
	if len(rules.ForbiddenLinks) == 0 || writer.Guest {
		return f
	}
	room, err := c.cfg.Store.Room(k)
	if err != nil || room == nil || !room.IsPublicManaged() {
		return f
	}
	if member, err := c.cfg.Store.Member(k, writer.User); err == nil && storage.IsStaff(writer, member.Role) {
		return f.WithoutLinks()
	}
	return f
}

// FilterGrowing refuses or masks the first used bytes of a text that will continue; see filter.Filter.MaskGrowing.
func (c *Calls) FilterGrowing(id auth.Identity, k storage.RoomKey, text string) (masked string, used int, err error) {
	rules := c.cfg.Store.Rules(k.NS)
	if len(rules.ForbiddenWords)+len(rules.ForbiddenLinks) == 0 {
		return text, len(text), nil
	}
	masked, used, found := c.filterFor(k, ActorOf(id), rules).MaskGrowing(text)
	if found && rules.OnForbidden != command.Mask {
		return "", 0, problem.New(problem.Filtered, "")
	}
	return masked, used, nil
}

// FilterFileName refuses the name of a file with a forbidden word, or masks the word. It looks for no links, since many
// extensions are also top-level domains.
func (c *Calls) FilterFileName(ns, name string) (string, error) {
	rules := c.cfg.Store.Rules(ns)
	if len(rules.ForbiddenWords) == 0 {
		return name, nil
	}
	masked, found := c.filters.of(ns, rules).WithoutLinks().Mask(name)
	if found && rules.OnForbidden != command.Mask {
		return "", problem.New(problem.Filtered, "The name of the file has a forbidden word; rename the file.")
	}
	return masked, nil
}

// FilterName refuses the display name of a room or user with a forbidden word or link, or masks them.
// Invitations carry both names to strangers. The stored name passes, and so do the names from admins and service keys.
func (c *Calls) FilterName(id auth.Identity, ns, name, stored string) (string, error) {
	rules := c.cfg.Store.Rules(ns)
	if len(rules.ForbiddenWords)+len(rules.ForbiddenLinks) == 0 || name == stored || id.Admin || id.Service {
		return name, nil
	}
	masked, found := c.filters.of(ns, rules).Mask(name)
	if found && rules.OnForbidden != command.Mask {
		return "", problem.New(problem.Filtered, "The name has a forbidden word or link; choose another.")
	}
	return masked, nil
}

// exceptMailAddresses returns a mask that finds no link in a text that is only a mail address. A desk asks its visitors for one.
func exceptMailAddresses(f *filter.Filter) func(string) (string, bool) {
	return func(s string) (string, bool) {
		if address, err := mail.ParseAddress(s); err == nil && address.Address == s && !strings.Contains(s, "/") {
			return f.WithoutLinks().Mask(s)
		}
		return f.Mask(s)
	}
}
