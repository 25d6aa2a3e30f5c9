package accounts

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"strings"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	linkSecretBytes = 16
	maxLinkRooms    = 20
)

// linkEncoding has only letters and digits, so that no messenger takes a part of a link for markup.
var linkEncoding = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567").WithPadding(base32.NoPadding)

// PasswordLinkInput are the params of password.link.
type PasswordLinkInput struct {
	User  string   `json:"user" doc:"name of the user; the call creates a user that does not exist"`
	TTL   int64    `json:"ttl,omitempty" doc:"seconds for which the link is valid; 0 = 7 days"`
	Rooms []string `json:"rooms,omitempty" doc:"rooms to which the user is invited at once"`

	IsReset bool   `json:"reset,omitempty" doc:"let the link open an existing account; otherwise the name must be free"`
	IsNew   bool   `json:"new,omitempty" doc:"invite a new person, which is the default"`
	Name    string `json:"name,omitempty" doc:"display name"`
	SlackID string `json:"slack_id,omitempty" doc:"an imported person, whose unused account counts as free"`
}

// PasswordLink is a new link that sets a password.
type PasswordLink struct {
	URL       string `json:"url" doc:"the page that sets the password"`
	Token     string `json:"token" doc:"the secret in the url, for a page of your own"`
	ExpiresAt int64  `json:"expires_at"`
}

// PasswordCheckInput are the params of password.check.
type PasswordCheckInput struct {
	Token string `json:"token" doc:"the secret of the link"`
}

// PasswordSetInput are the params of password.set.
type PasswordSetInput struct {
	Token    string `json:"token" doc:"the secret of the link"`
	Password string `json:"password" doc:"new password"`
	Name     string `json:"name,omitempty" doc:"new display name"`
}

// LinkedUser is the user of a password link.
type LinkedUser struct {
	Login   string `json:"login" doc:"user name for the login, with the namespace unless that is the default one"`
	Name    string `json:"name,omitempty" doc:"display name"`
	IsReset bool   `json:"reset" doc:"the link replaces a password"`

	IsPasswordOnly bool `json:"password_only,omitempty" doc:"single sign-on cannot redeem the link; set by password.check"`
}

// CreatePasswordLink returns a link that sets the password of a user once. It ends the user's last link.
// Only a reset accepts a name that is in use.
func (s *Service) CreatePasswordLink(
	ctx context.Context, id auth.Identity, in PasswordLinkInput,
) (PasswordLink, error) {
	if err := s.mayCreateLink(id, &in); err != nil {
		return PasswordLink{}, err
	}
	ttl, err := invitationTTL(in.TTL)
	if err != nil {
		return PasswordLink{}, err
	}
	for _, room := range in.Rooms { // a mistyped room must not leave the user in the others
		info, err := s.calls.RoomGet(ctx, id, calls.RoomInput{Room: room})
		if err != nil {
			return PasswordLink{}, err
		}
		if info.Parent != "" {
			return PasswordLink{}, problem.New(problem.Conflict,
				"rooms: %q has the members of its parent %q; name the parent instead.", room, info.Parent)
		}
	}
	raw := make([]byte, linkSecretBytes)
	_, _ = rand.Read(raw) // never fails
	raw = append(raw, id.Namespace+"/"+in.User...)
	sum := sha256.Sum256(raw)
	cmd := &command.PutUser{
		Key: storage.UserKey{NS: id.Namespace, User: in.User}, By: calls.ActorOf(id),
		Link: sum[:], LinkTTL: ttl.Milliseconds(),
	}
	if cmd.LinkMaker, err = s.cfg.Auth.LinkMakerOf(id); err != nil {
		return PasswordLink{}, rpc.ProblemFrom(err)
	}
	if in.Name != "" {
		if err := s.setName(id, cmd, in.Name); err != nil {
			return PasswordLink{}, err
		}
	}
	u, err := s.commitLink(ctx, id, cmd, &in)
	if err != nil {
		return PasswordLink{}, err
	}
	token := linkEncoding.EncodeToString(raw)
	url := s.cfg.LoginPage(id.Namespace) + "#password=" + token
	return PasswordLink{URL: url, Token: token, ExpiresAt: u.Updated + ttl.Milliseconds()}, nil
}

// commitLink stores a link and invites its user to the rooms. A new user comes first, so that the owner of a taken
// name gets no room. Otherwise the rooms come first, so that a refusal leaves the user's last link valid.
func (s *Service) commitLink(
	ctx context.Context, id auth.Identity, cmd *command.PutUser, in *PasswordLinkInput,
) (*storage.User, error) {
	if in.IsReset {
		if err := s.inviteToRooms(ctx, id, in); err != nil {
			return nil, err
		}
		return s.putUser(ctx, cmd)
	}
	u, err := s.putNewUser(ctx, cmd, in.SlackID)
	if err != nil {
		return nil, err
	}
	if err := s.inviteToRooms(ctx, id, in); err != nil {
		p := rpc.ProblemFrom(err)
		return nil, problem.New(p.Code, "%s The user was created; reset their password to get a link.", p.Sentence())
	}
	return u, nil
}

func (s *Service) inviteToRooms(ctx context.Context, id auth.Identity, in *PasswordLinkInput) error {
	for _, room := range in.Rooms {
		if _, err := s.calls.RoomInvite(ctx, id, calls.OnUsersInput{Room: room, User: in.User}); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) mayCreateLink(id auth.Identity, in *PasswordLinkInput) error {
	if _, _, err := s.calls.UserKey(id, in.User); err != nil {
		return err
	}
	switch {
	case !id.Admin:
		return problem.New(problem.Forbidden, "Only admins and service keys with the scope users may create password links.")
	case s.shared.Desks.ReservesUser(id.Namespace, in.User) || topic.IsDots(in.User) || in.User == auth.TokenUser:
		return problem.New(problem.Forbidden, "The name %s cannot have a password; choose another.", in.User)
	case in.IsReset && (in.IsNew || in.SlackID != ""):
		return problem.New(problem.BadPayload, "reset cannot be combined with new or slack_id, which invite a new person.")
	case len(in.Rooms) > maxLinkRooms:
		return problem.New(problem.BadPayload, "rooms must have at most %d items.", maxLinkRooms)
	case len(in.Rooms) > 0 && rpc.LacksScope(id, auth.ScopeRooms):
		return problem.New(problem.Forbidden, "With rooms, a service key also needs the scope rooms.")
	}
	if err := s.cfg.Auth.MaySetPassword(id, id.Namespace, in.User); err != nil {
		return rpc.ProblemFrom(err)
	}
	return s.calls.ProtectConfigured(id, id.Namespace, in.User)
}

// CheckPasswordLink returns the user of a valid link. The link stays valid.
func (s *Service) CheckPasswordLink(ctx context.Context, _ auth.Identity, in PasswordCheckInput) (LinkedUser, error) {
	u, err := s.userOfLink(ctx, in.Token)
	if err != nil {
		return LinkedUser{}, err
	}
	out := s.linkedUser(u)
	out.IsPasswordOnly = s.maySignOn(u.Key) != nil
	return out, nil
}

// UserToLink returns the user of a valid link that a single sign-on to the namespace may redeem.
func (s *Service) UserToLink(ctx context.Context, ns, token string) (*storage.User, error) {
	u, err := s.userOfLink(ctx, token)
	if err != nil {
		return nil, err
	}
	if u.Key.NS != ns {
		return nil, problem.New(problem.Forbidden, "This link is for another namespace; open it at its own address.")
	}
	return u, s.maySignOn(u.Key)
}

// maySignOn refuses an account that single sign-on could not log in to after it has removed the password.
func (s *Service) maySignOn(k storage.UserKey) error {
	hasPage := k.NS == s.shared.DefaultNamespace || s.shared.Desks.Has(k.NS)
	if !hasPage || s.cfg.Auth.Imitates(k.NS, k.User) || s.shared.Desks.ReservesUser(k.NS, k.User) {
		return problem.New(problem.Forbidden,
			"The name %s is reserved or looks like a name in the configuration, so it needs a password.", k.User)
	}
	return nil
}

// UsePasswordLink sets a password, and ends the link and all logins of its user. The log admits one of several uses.
func (s *Service) UsePasswordLink(ctx context.Context, _ auth.Identity, in PasswordSetInput) (LinkedUser, error) {
	u, err := s.userOfLink(ctx, in.Token)
	if err != nil {
		return LinkedUser{}, err
	}
	cmd, out := &command.PutUser{Key: u.Key, By: command.Actor{User: u.Key.User}, IfLink: u.Link.Sum}, s.linkedUser(u)
	if in.Name != "" {
		if err := s.setName(auth.Identity{Namespace: u.Key.NS}, cmd, in.Name); err != nil {
			return LinkedUser{}, err
		}
		out.Name = *cmd.Name
	}
	hash, err := s.hashNewPassword(ctx, in.Password)
	if err != nil {
		return LinkedUser{}, rpc.ProblemFrom(err)
	}
	cmd.Hash = &hash
	if res, err := s.calls.Write(ctx, cmd); res.Outcome == command.Outdated {
		return LinkedUser{}, endedLink()
	} else if err != nil {
		return LinkedUser{}, err
	}
	return out, s.cfg.Barrier(ctx) // a login on this node can follow at once
}

func (s *Service) linkedUser(u *storage.User) LinkedUser {
	login := strings.TrimPrefix(u.Key.NS+"/"+u.Key.User, s.shared.DefaultNamespace+"/")
	return LinkedUser{Login: login, Name: u.Name, IsReset: u.Hash != ""}
}

// endedLink is the same for all tokens that match no link, so it does not reveal which users exist.
func endedLink() error {
	return problem.New(problem.NotFound, "This link was used or replaced, or is incomplete; ask an admin for a new one.")
}

// userOfLink returns the user who has the link of a token.
func (s *Service) userOfLink(ctx context.Context, token string) (*storage.User, error) {
	raw, err := linkEncoding.DecodeString(token)
	if err != nil || len(raw) < linkSecretBytes {
		return nil, endedLink()
	}
	ns, user, err := auth.SplitLogin(string(raw[linkSecretBytes:]), s.shared.DefaultNamespace)
	if err != nil {
		return nil, endedLink()
	}
	sum := sha256.Sum256(raw)
	u, err := s.cfg.Store.User(ns, user)
	// This node may not have a new link yet. The wait costs the cluster, so it counts like a registration.
	if (u == nil || !u.Link.Matches(sum[:])) && s.takeRegistration(ctx) == 0 {
		if err := s.cfg.Barrier(ctx); err != nil {
			return nil, err
		}
		u, err = s.cfg.Store.User(ns, user)
	}
	switch {
	case err != nil:
		return nil, s.calls.StoreError(err)
	case u == nil || !u.Link.Matches(sum[:]):
		return nil, endedLink()
	case u.Link.Until <= s.cfg.Store.Now():
		return nil, problem.New(problem.TokenExpired, "This link has expired; ask an admin for a new one.")
	}
	if err := s.cfg.Auth.MaySetPassword(auth.Identity{}, ns, user); err != nil {
		return nil, rpc.ProblemFrom(err)
	}
	return u, cmp.Or(s.calls.RefuseSuspended(ns), s.checkLinkMaker(u.Key, u.Link))
}

// checkLinkMaker refuses a link that its maker could not make now. A link from before level 5 names no maker.
func (s *Service) checkLinkMaker(k storage.UserKey, link *storage.PasswordLink) error {
	if link.Maker == nil {
		return nil
	}
	maker, err := s.makerNow(k.NS, link)
	if err == nil && (!maker.Admin || s.mayCreateLink(maker, &PasswordLinkInput{User: k.User}) != nil) {
		return problem.New(problem.NotFound, "This link has ended with the rights of its maker; ask an admin for a new one.")
	}
	return err
}

// makerNow returns the maker of a link or registration token. It is an admin only if it may still create users.
func (s *Service) makerNow(ns string, link *storage.PasswordLink) (auth.Identity, error) {
	maker, err := s.cfg.Auth.RecheckLinkMaker(ns, link)
	if err != nil {
		if r := auth.AsRefusal(err); r.Code != auth.CodeUnauthenticated || r.IsUnserved {
			return auth.Identity{}, rpc.ProblemFrom(err)
		}
	}
	maker.Admin = err == nil && maker.Namespace == ns && (maker.Admin || (maker.Service && maker.May(auth.ScopeUsers)))
	return maker, nil
}
