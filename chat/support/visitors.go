package support

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Visitors implements the calls that describe a desk and admit its visitors. Its fields must not change after the first use.
type Visitors struct {
	CheckNamespace func(ns string) error // refuses a namespace that this cluster does not serve

	Desks      func() []Desk          // a reload replaces their secrets
	ClusterKey func(ns string) []byte // a secret that never changes; nil until the log has it
	Calls      *calls.Calls
	Accounts   *accounts.Service
	Store      *storage.Store
	Online     calls.Online
	Token      func(auth.Identity) (token string, expires time.Time, err error) // see auth.Chain.VisitorToken
	Barrier    func(context.Context) error                                      // waits until this node has all acknowledged writes
	Arrivals   *quota.Quotas                                                    // limits.visitors_per_hour
	MaxTickets func() int                                                       // limits.tickets
	Files      bool                                                             // uploads are enabled
	HasMail    func() bool

	// Notifies reports whether a message in a room reaches the push tokens of a provider, by the node or by a webhook.
	Notifies func(k storage.RoomKey, provider string) bool
	MayPush  func(ns, user string, token *storage.Push) bool // see auth.Chain.MayPush

	tickets ticketSummaries
}

// Rows returns the calls for the node's table.
func (v *Visitors) Rows() []*rpc.Call {
	return rpc.About("support",
		rpc.Define("support.get", "GET /support/{desk}", 0, "Get the greeting of a support desk, and whether it is open",
			v.Describe, rpc.NoRPC, rpc.NoLogin),
		rpc.Define("support.visitor", "POST /support/{desk}/visitor", 0, "Get a visitor's token and conversation\n"+
			"With a visitor's token in the header, the call renews it. The token is valid only in that conversation. "+
			"With an anonymous visitor's token and an identity, the customer keeps that conversation, and the anonymous token ends.",
			v.Admit, rpc.NoRPC, rpc.NoLogin, rpc.NoQuota, rpc.Conflict),
		rpc.Define("support.unsubscribe", "POST /support/{desk}/unsubscribe", 0, "Stop the mails of a desk to one address",
			v.Unsubscribe, rpc.NoRPC, rpc.NoLogin, rpc.NoQuota),
	)
}

// DeskInput are the params of Describe.
type DeskInput struct {
	Desk string `json:"desk" doc:"namespace of the desk"`
}

// DeskInfo is what the panel shows before the first message.
type DeskInfo struct {
	Desk     string `json:"desk" doc:"namespace of the desk"`
	Name     string `json:"name" doc:"title of the panel; empty if no admin has set one"`
	Greeting string `json:"greeting" doc:"first text of the panel; empty if no admin has set one"`
	Color    string `json:"color" doc:"colour of the panel; empty if no admin has set one"`
	Open     bool   `json:"open" doc:"it is within the office hours, and an operator on duty can be reached"`
	OpensAt  int64  `json:"opens_at,omitempty" doc:"outside the office hours, their next start in ms since the epoch"`
	Files    bool   `json:"files" doc:"uploads are enabled"`
	Mail     bool   `json:"mail" doc:"the desk mails the answers that a visitor has missed"`

	Texts map[string]map[string]any `json:"texts,omitempty" doc:"the desk's own texts, by language and key"`

	Origins []string `json:"origins,omitempty" doc:"sites that may show the panel; the inbox links only their pages"`
}

func (v *Visitors) find(name string) (*Desk, error) {
	desks := v.Desks()
	i := slices.IndexFunc(desks, func(d Desk) bool { return d.Namespace == name })
	if i < 0 {
		return nil, problem.New(problem.NotFound, "There is no support desk %.60q; the key support of the configuration lists the desks.", name)
	}
	if err := v.CheckNamespace(name); err != nil {
		return nil, rpc.ProblemFrom(err)
	}
	return &desks[i], nil
}

// Describe returns the public settings of a desk, and whether it is open.
func (v *Visitors) Describe(_ context.Context, _ auth.Identity, in DeskInput) (DeskInfo, error) {
	desk, err := v.find(in.Desk)
	if err != nil {
		return DeskInfo{}, err
	}
	s, err := ReadSettings(v.Store, in.Desk)
	if err != nil {
		return DeskInfo{}, v.Calls.StoreError(err)
	}
	out := DeskInfo{Desk: in.Desk, Name: s.Name, Greeting: s.Greeting, Color: s.Color, Files: v.Files, Mail: v.HasMail(), Texts: s.Texts, Origins: desk.Origins}
	if now := time.UnixMilli(v.Store.Now()); !s.Hours.IsOpen(now) {
		if next := s.Hours.NextOpening(now); !next.IsZero() {
			out.OpensAt = next.UnixMilli()
		}
		return out, nil
	}
	if out.Open, err = v.isStaffed(in.Desk); err != nil {
		return DeskInfo{}, v.Calls.StoreError(err)
	}
	return out, nil
}

// VisitorInput are the params of Admit.
type VisitorInput struct {
	Desk     string `json:"desk" doc:"namespace of the desk"`
	Identity string `json:"identity,omitempty" doc:"JWT (HS256) with sub, name and an exp within an hour, signed by the site; without it the visitor is anonymous"`
}

// VisitorLogin is a visitor's token with their conversation.
type VisitorLogin struct {
	User      string `json:"user" doc:"the visitor"`
	Token     string `json:"token"`
	ExpiresAt int64  `json:"expires_at"`
	Namespace string `json:"namespace" doc:"namespace of the desk"`
	Room      string `json:"room" doc:"id of the conversation"`
	Name      string `json:"name,omitempty" doc:"the name in the identity"`
}

// Admit returns a token for a new, an identified or a returning visitor. On return, this node shows the visitor in their conversation.
func (v *Visitors) Admit(ctx context.Context, caller auth.Identity, in VisitorInput) (VisitorLogin, error) {
	id, err := v.visitorOf(ctx, caller, in)
	if err != nil {
		return VisitorLogin{}, err
	}
	token, expires, err := v.Token(id)
	if err != nil {
		return VisitorLogin{}, rpc.ProblemFrom(err)
	}
	k := storage.RoomKey{NS: id.Namespace, Room: access.ConversationOf(id.User)}
	email := emailAttribute(in.Identity)
	if err := v.enter(ctx, id, k, email); err != nil {
		return VisitorLogin{}, err
	}
	if err := v.updateEmail(ctx, k, email); err != nil {
		return VisitorLogin{}, err
	}
	return VisitorLogin{User: id.User, Token: token, ExpiresAt: expires.UnixMilli(), Namespace: k.NS, Room: k.Room, Name: id.Name}, nil
}

// visitorOf returns the visitor of a request. Only a new anonymous visitor counts against the limits.
func (v *Visitors) visitorOf(ctx context.Context, caller auth.Identity, in VisitorInput) (auth.Identity, error) {
	d, err := v.find(in.Desk)
	switch {
	case err != nil:
		return auth.Identity{}, err
	case in.Identity != "":
		customer, err := v.identify(ctx, d, in.Identity)
		if err != nil {
			return auth.Identity{}, err
		}
		return v.continueAs(ctx, customer, caller)
	case caller.Visitor && caller.Namespace == d.Namespace:
		return caller, nil
	case caller.User != "":
		return auth.Identity{}, problem.New(problem.Forbidden, "The token is not that of a visitor of this desk; send no token for a new visitor.")
	}
	if most := v.MaxTickets(); most > 0 {
		if tickets, err := v.tickets.get(v.Store, d.Namespace); err != nil {
			return auth.Identity{}, v.Calls.StoreError(err)
		} else if tickets.open >= most {
			return auth.Identity{}, problem.Over(problem.Limit, limit.Tickets, "The desk has too many open conversations; try again later.")
		}
	}
	q := v.Arrivals.Acquire(quota.Address(auth.AddrOf(ctx)))
	defer q.Done()
	if wait := q.Take(0); wait > 0 {
		return auth.Identity{}, problem.Over(problem.RateLimited, limit.VisitorsPerHour, "Too many new visitors from this address; try again later.").After(wait)
	}
	return auth.NewVisitor(d.Namespace), nil
}

// enter makes a visitor a member of their conversation, and creates it if it is new or erased. Each step is harmless when
// another device of the visitor takes it at the same time.
func (v *Visitors) enter(ctx context.Context, id auth.Identity, k storage.RoomKey, email *command.Attribute) error {
	if id.TokenID != "" { // this node may not show a recent erasure or ban yet
		if err := v.Barrier(ctx); err != nil {
			return err
		}
	}
	m, err := v.Store.Member(k, id.User)
	if err != nil {
		return v.Calls.StoreError(err)
	}
	if is, ms := m.Silenced(v.Store.Now()); is == command.Banned {
		return calls.ProblemOf(command.Result{Outcome: is, TS: ms})
	}
	if m.Role != "" {
		return nil
	}
	attributes := customerAttributes(id)
	if email != nil && email.Value != nil {
		attributes = append(attributes, *email)
		slices.SortFunc(attributes, func(a, b command.Attribute) int { return cmp.Compare(a.Name, b.Name) })
	}
	res, err := v.Calls.Write(ctx, &command.RoomCreate{
		Room: k, By: supportActor, Kind: command.Private, Name: id.Name, Members: []string{id.User},
		Attributes: attributes,
	})
	if res.Outcome == command.Conflict {
		res, err = v.Calls.Write(ctx, &command.Moderate{Room: k, By: supportActor, Act: command.ActInvite, User: id.User})
	}
	if err == nil && res.Pending { // the namespace has accept_invitations
		res, err = v.Calls.Write(ctx, &command.Join{Room: k, By: calls.ActorOf(id)})
	}
	if err != nil {
		return err
	}
	err = v.Calls.Settle(ctx, func() (bool, error) {
		m, err := v.Store.Member(k, id.User)
		listed, listErr := v.Store.Delivered(res.Outbox)
		return m.Role != "" && listed, cmp.Or(err, listErr)
	})
	if err != nil {
		return v.Calls.StoreError(err)
	}
	return nil
}
