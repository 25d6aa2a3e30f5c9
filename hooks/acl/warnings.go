package acl

import (
	"fmt"
	"slices"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/protocol/topic"
)

// maxWarnings is how many lines Warnings names.
const maxWarnings = 100

// Warnings names each line of the file that has no effect, or not the intended one, as "path:line: why". inUsersFile
// reports whether the users file has a name.
func (p *Policy) Warnings(inUsersFile func(name string) bool) (all []string) {
	if p.File == nil {
		return nil
	}
	for _, l := range p.File.lines {
		var why string
		if l.word == "user" {
			why = p.checkUser(l.user, inUsersFile)
		} else {
			why = p.checkRule(l)
		}
		if why == "" {
			continue
		}
		if len(all) == maxWarnings {
			return append(all, p.File.path+": more lines without effect follow")
		}
		all = append(all, fmt.Sprintf("%s:%d: %s", p.File.path, l.number, why))
	}
	return all
}

// checkUser returns why the rules of a user have no effect, "" if they have one.
func (p *Policy) checkUser(name string, inUsersFile func(string) bool) string {
	namespace, user, invalid := auth.SplitLogin(name, topic.DefaultNamespace)
	switch {
	case invalid == nil && namespace != topic.DefaultNamespace:
		return fmt.Sprintf("the rules of %q have no effect: it is a user of the namespace %s, which has no plain topics; use a name without a slash", name, namespace)
	case invalid == nil && user != name:
		return fmt.Sprintf("the rules of %q have no effect; write the name without its namespace", name)
	case invalid != nil && !topic.IsService(name) && !inUsersFile(name):
		return fmt.Sprintf("the rules of %q have no effect: only auth.users_file can have such a name, and it does not; the name is the whole rest of the line", name)
	case strings.ContainsAny(name, "+#") && len(p.File.patterns) > 0:
		return fmt.Sprintf("no pattern applies to %q, because the name has + or #; give the user topic rules", name)
	}
	return ""
}

// checkRule returns why a topic or pattern has no effect, "" if it has one.
func (p *Policy) checkRule(l sourceLine) string {
	section, reach := p.File.users[l.user], l.filter
	if l.word == "pattern" {
		section, reach = p.File.patterns, withWildcards(l.filter)
	}
	meets := func(filter string) bool {
		_, ok := wildcard.Intersect(filter, reach)
		return ok
	}
	first, _, _ := strings.Cut(l.filter, "/")
	zones := p.zones()
	var why string
	switch {
	case first == "$share" || first == "$queue":
		why = "the rules for the topics of a shared subscription decide; leave out the prefix and the group"
	case !IsPlain(l.filter) || (IsBelowChat(l.filter) && len(p.File.inChat) == 0):
		why = "this file does not apply to chat; use the members and roles of rooms, or rename these topics"
	case l.word == "topic" && l.user == "" && !p.Guests:
		why = "rules before the first user are for clients without a user name; set auth.guest to plain, or use pattern for all clients"
	case IsSys(l.filter) && l.access == write && !meets(bridgeStates):
		why = "below $SYS clients can write only " + bridgeStates
	case !IsSys(l.filter) && len(zones) > 0 && !slices.ContainsFunc(zones, meets):
		why = "auth.plain_topics does not include these topics"
	case l.access != deny && isDenied(section, l.filter):
		why = "a deny covers all its topics, and comes first wherever it stands; remove the deny, since topics without a rule are closed"
	case l.word == "topic" && withWildcards(l.filter) != l.filter:
		return fmt.Sprintf("%%u and %%c are not replaced in %q; begin the line with pattern", l.filter)
	case strings.HasPrefix(l.filter, `"`) || strings.HasPrefix(l.filter, "'"):
		return fmt.Sprintf("the quotes in %s are a part of the topic; leave them out", l.filter)
	case slices.Contains(strings.Split(l.filter, "/"), "*"):
		return fmt.Sprintf("* is not a wildcard in %q; use + for one level and # for all below", l.filter)
	default:
		return ""
	}
	return fmt.Sprintf("the rule for %q has no effect: %s", l.filter, why)
}

// isDenied reports whether one rule denies all topics of a filter.
func isDenied(rules []rule, filter string) bool {
	for _, r := range rules {
		if r.access != deny { // those that deny are in front
			break
		}
		if wildcard.Match(r.filter, filter) {
			return true
		}
	}
	return false
}

// withWildcards replaces each level with %u or %c by +.
func withWildcards(filter string) string {
	levels := strings.Split(filter, "/")
	for i, level := range levels {
		if strings.Contains(level, "%u") || strings.Contains(level, "%c") {
			levels[i] = "+"
		}
	}
	return strings.Join(levels, "/")
}
