package calls

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/madang-chat/madang/chat/filter"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage/command"
)

// Limits for the forbidden words and links of a namespace. Both lists together fit in the answer to an rpc.
const (
	maxForbidden      = 10_000   // items of a list
	maxForbiddenBytes = 96 << 10 // of a list, as JSON
)

// NamespaceInput are the params of namespace.get.
type NamespaceInput struct{}

// NamespaceRules are the rules of a namespace, with the defaults applied.
type NamespaceRules struct {
	CreateRooms       string `json:"create_rooms" enum:"all,admins" doc:"who may create public and private rooms"`
	Invite            string `json:"invite" enum:"operators,members,owners" doc:"the lowest role that may invite"`
	WriteToStrangers  string `json:"write_to_strangers" enum:"all,contacts" doc:"contacts: a new direct room needs mutual contacts"`
	AcceptInvitations bool   `json:"accept_invitations" doc:"an invited user becomes a member only by room.join"`
	FindUsers         string `json:"find_users" enum:"all,registered,none" doc:"which users user.search finds; none: only admins search"`
	OnForbidden       string `json:"on_forbidden" enum:"refuse,mask" doc:"what happens to a message with a forbidden word or link"`
	EditWindow        int64  `json:"edit_window,omitempty" doc:"seconds for edits and deletions; absent = no limit"`

	BackendOnly bool `json:"backend_only,omitempty" doc:"only the backend makes rooms, and sets names and pictures"`

	ForbiddenWords []string `json:"forbidden_words,omitempty" doc:"only for admins; * at an end matches the rest of a word"`
	AllowedWords   []string `json:"allowed_words,omitempty" doc:"only for admins; words that stay although a forbidden word matches within them"`
	ForbiddenLinks []string `json:"forbidden_links,omitempty" doc:"only for admins; hosts with their subdomains, or * for all links"`
	StreamWriters  []string `json:"stream_writers,omitempty" doc:"only for admins; users who may stream in rooms with a before-send hook"`
	Admin          bool     `json:"admin,omitempty" doc:"the caller is an admin of the namespace"`
}

// NamespaceSetInput are the params of namespace.set. nil leaves a rule unchanged.
type NamespaceSetInput struct {
	CreateRooms       *string `json:"create_rooms,omitempty" enum:"all,admins" doc:"who may create public and private rooms"`
	Invite            *string `json:"invite,omitempty" enum:"operators,members,owners" doc:"the lowest role that may invite"`
	WriteToStrangers  *string `json:"write_to_strangers,omitempty" enum:"all,contacts" doc:"contacts: a new direct room needs mutual contacts"`
	AcceptInvitations *bool   `json:"accept_invitations,omitempty" doc:"an invited user becomes a member only by room.join"`
	FindUsers         *string `json:"find_users,omitempty" enum:"all,registered,none" doc:"which users user.search finds; none: only admins search"`
	OnForbidden       *string `json:"on_forbidden,omitempty" enum:"refuse,mask" doc:"what happens to a message with a forbidden word or link"`
	EditWindow        *int64  `json:"edit_window,omitempty" doc:"seconds for edits and deletions; 0 = no limit"`

	ForbiddenWords *[]string `json:"forbidden_words,omitempty" doc:"replaces the list; * at an end matches the rest of a word"`
	AllowedWords   *[]string `json:"allowed_words,omitempty" doc:"replaces the list; words that stay although a forbidden word matches within them"`
	StreamWriters  *[]string `json:"stream_writers,omitempty" doc:"replaces the list; users who may stream in rooms with a before-send hook"`
	ForbiddenLinks *[]string `json:"forbidden_links,omitempty" doc:"replaces the list; hosts with their subdomains, or * for all links"`
}

// choice is a rule with named values.
type choice struct {
	name, byDefault string
	others          []command.Rule
}

var (
	createRoomsRule      = choice{"create_rooms", "all", []command.Rule{command.OnlyAdmins}}
	inviteRule           = choice{"invite", "operators", []command.Rule{command.AllMembers, command.OnlyOwners}}
	writeToStrangersRule = choice{"write_to_strangers", "all", []command.Rule{command.OnlyContacts}}
	findUsersRule        = choice{"find_users", "all", []command.Rule{command.FindRegistered, command.FindNone}}
	onForbiddenRule      = choice{"on_forbidden", "refuse", []command.Rule{command.Mask}}
)

// show returns the name of a stored value.
func (c choice) show(r command.Rule) string { return cmp.Or(string(r), c.byDefault) }

// read sets *into to the value with a name, unless the name is nil.
func (c choice) read(name *string, into **command.Rule) error {
	switch {
	case name == nil:
	case *name == c.byDefault:
		*into = new(command.Rule)
	case slices.Contains(c.others, command.Rule(*name)):
		*into = new(command.Rule(*name))
	default:
		names := []string{c.byDefault}
		for _, r := range c.others {
			names = append(names, string(r))
		}
		return problem.New(problem.BadPayload, "%s must be %s, not %.40q.", c.name, strings.Join(names, " or "), *name)
	}
	return nil
}

// readList sets *into to a list of forbidden words or links, unless the list is nil.
func readList(param string, list *[]string, check func(string) error, into **command.List) error {
	if list == nil {
		return nil
	}
	if b, err := rpc.Encode(*list); err != nil || len(*list) > maxForbidden || len(b) > maxForbiddenBytes {
		return problem.New(problem.BadPayload, "%s must have at most %d items, and at most %d bytes as JSON.", param, maxForbidden, maxForbiddenBytes)
	}
	items := make([]string, 0, len(*list))
	for i, item := range *list {
		// Lists come from files and forms, so they contain empty lines, CRs and blanks after commas.
		item = strings.TrimSpace(item)
		if item == "" {
			continue
		}
		if err := check(item); err != nil {
			return problem.New(problem.BadPayload, "%s: %.40q (item %d): %v.", param, item, i+1, err)
		}
		items = append(items, item)
	}
	*into = &command.List{Items: items}
	return nil
}

// Namespace returns the rules of the caller's namespace. Only those who may set the lists get them.
func (c *Calls) Namespace(_ context.Context, id auth.Identity, _ NamespaceInput) (NamespaceRules, error) {
	r := c.cfg.Store.Rules(id.Namespace)
	out := NamespaceRules{
		CreateRooms: createRoomsRule.show(r.CreateRooms), Invite: inviteRule.show(r.Invite),
		WriteToStrangers: writeToStrangersRule.show(r.WriteToStrangers), AcceptInvitations: r.AcceptInvitations,
		FindUsers: findUsersRule.show(r.FindUsers), OnForbidden: onForbiddenRule.show(r.OnForbidden),
		EditWindow: r.EditWindow,
	}
	if c.IsBackendOnly(id.Namespace) { // older apps hide their buttons by the other two
		out.BackendOnly, out.CreateRooms, out.FindUsers = true, string(command.OnlyAdmins), string(command.FindNone)
	}
	if id.Service && id.May(auth.ScopeModerate) {
		out.ForbiddenWords, out.ForbiddenLinks = r.ForbiddenWords, r.ForbiddenLinks
	}
	if id.Admin && (!id.Service || id.May(auth.ScopeAdmin)) {
		out.Admin, out.ForbiddenWords, out.AllowedWords, out.ForbiddenLinks = true, r.ForbiddenWords, r.AllowedWords, r.ForbiddenLinks
		out.StreamWriters = r.StreamWriters
	}
	return out, nil
}

// SetNamespace changes rules of the caller's namespace, all or none. Only admins may do that. A service key with the
// scope moderate may set the forbidden words and links.
func (c *Calls) SetNamespace(ctx context.Context, id auth.Identity, in NamespaceSetInput) (NamespaceRules, error) {
	if !id.Admin {
		return NamespaceRules{}, problem.New(problem.Forbidden, "Only admins can change the rules of the namespace.")
	}
	onlyFilter := NamespaceSetInput{ForbiddenWords: in.ForbiddenWords, ForbiddenLinks: in.ForbiddenLinks}
	if in != onlyFilter && rpc.LacksScope(id, auth.ScopeAdmin) {
		return NamespaceRules{}, problem.New(problem.Forbidden,
			"For other rules than forbidden_words and forbidden_links a service key needs the scope %s; this one has %s.",
			auth.ScopeAdmin, id.Scopes)
	}
	if in == (NamespaceSetInput{}) {
		return NamespaceRules{}, problem.New(problem.BadPayload, `There is nothing to change; give a rule, such as {"create_rooms":"admins"}.`)
	}
	cmd, err := in.Command()
	if err != nil {
		return NamespaceRules{}, err
	}
	cmd.NS, cmd.By = id.Namespace, ActorOf(id)
	res, err := c.Write(ctx, cmd)
	if err != nil {
		return NamespaceRules{}, err
	}
	isApplied := func() (bool, error) { return c.cfg.Store.Rules(cmd.NS).Ver >= res.Version(), nil }
	if err := c.Settle(ctx, isApplied); err != nil {
		return NamespaceRules{}, c.StoreError(err)
	}
	return c.Namespace(ctx, id, NamespaceInput{})
}

// Command checks the rules, and returns them as a command without a namespace and an actor.
func (in *NamespaceSetInput) Command() (*command.SetRules, error) {
	cmd := &command.SetRules{AcceptInvitations: in.AcceptInvitations, EditWindow: in.EditWindow}
	if w := in.EditWindow; w != nil && (*w < 0 || *w > command.MaxEditWindow) {
		return nil, problem.New(problem.BadPayload, "edit_window must be between 0 and %d seconds.", command.MaxEditWindow)
	}
	if err := errors.Join(
		createRoomsRule.read(in.CreateRooms, &cmd.CreateRooms),
		inviteRule.read(in.Invite, &cmd.Invite),
		writeToStrangersRule.read(in.WriteToStrangers, &cmd.WriteToStrangers),
		findUsersRule.read(in.FindUsers, &cmd.FindUsers),
		onForbiddenRule.read(in.OnForbidden, &cmd.OnForbidden),
		readList("forbidden_words", in.ForbiddenWords, filter.CheckWord, &cmd.ForbiddenWords),
		readList("allowed_words", in.AllowedWords, filter.CheckWord, &cmd.AllowedWords),
		readList("stream_writers", in.StreamWriters, checkSender, &cmd.StreamWriters),
		readList("forbidden_links", in.ForbiddenLinks, filter.CheckHost, &cmd.ForbiddenLinks),
	); err != nil {
		return nil, rpc.ProblemFrom(err)
	}
	return cmd, nil
}

func checkSender(user string) error {
	if !topic.IsSender(user) {
		return errors.New("it must be the name of a user, or svc~ and that of a service key")
	}
	return nil
}

// AwaitTenant is CheckTenantReader for a namespace that another node may have created a moment ago.
func (c *Calls) AwaitTenant(ctx context.Context, id auth.Identity, ns string) error {
	if !c.catchUp(ctx) {
		return problem.New(problem.NoQuorum, "")
	}
	return c.CheckTenantReader(id, ns)
}

// CheckTenantReader admits the operator and the namespace's own admins to a call about a whole namespace. Others get
// the same refusal whether the namespace exists or not.
func (c *Calls) CheckTenantReader(id auth.Identity, ns string) error {
	if !auth.IsOperator(id) && (!id.Admin || id.Namespace != ns) {
		return problem.New(problem.Forbidden, "Only the operator and the admins of a namespace can read all of it.")
	}
	isFound, err := c.cfg.Store.HasNamespace(ns)
	if err != nil {
		return c.StoreError(err)
	}
	if !topic.ValidNamespace(ns) || (!isFound && ns != id.Namespace && !c.cfg.Desks.Has(ns)) {
		return problem.New(problem.NotFound, "This cluster has no namespace %.60q; see GET /cluster/namespaces.", ns)
	}
	place := c.cfg.Store.Placement(ns)
	if place.IsGone() {
		return ProblemOf(place.Refusal(ns))
	}
	return nil
}
