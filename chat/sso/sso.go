// Package sso logs users in to the node's own pages at an OpenID provider, with the code flow and PKCE.
//
//	page                      node                       provider
//	 |-- Start ---------------->|                           |
//	 |<-- URL, state, verifier -|                           |
//	 |-- navigates to the URL ----------------------------->|
//	 |<-- redirect to the callback, with code and state ----|
//	 |-- Callback ------------->|                           |
//	 |<-- redirect to the page -|                           |
//	 |-- Finish: code, verifier>|-- code, verifier, secret->|
//	 |<-- token ----------------|<-- ID and refresh token --|
//
// Only the browser stores the verifier. So any node can take each step, and a code is useless in another browser: the
// provider checks the verifier, and the node checks the nonce, which is its hash. Afterwards the leader uses the
// refresh token to ask the provider whether the user still has access (refresh.go).
package sso

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"log/slog"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// CallbackPath is the end of the redirect URL.
const CallbackPath = "/api/v1/auth/oidc/callback"

const (
	maxReason = 400 // bytes of a provider's error that a page shows

	// unconfirmedTTL is the lifetime of a login for which the provider gives no refresh token.
	unconfirmedTTL = 24 * time.Hour

	// Anybody can make the node send a code to the provider, so few such requests run at once.
	maxExchanges, maxExchangesPerAddress = 32, 8
)

// pages maps the name with which a state begins to the path of a page that can log in.
var pages = map[string]string{"chat": "/chat/", "console": "/console/", "inbox": "/support/inbox/"}

// Config configures New. The fields up to RefreshInterval are the settings under auth.oidc.
type Config struct {
	Issuer           string
	ClientID         string
	ClientSecretFile string
	CAFile           string        // "" = the system's certificate authorities
	RedirectURL      func() string // ends with CallbackPath
	Scopes           []string      // empty = openid, profile, email, and offline_access if the provider offers it
	Required, Admins Rules
	RefreshInterval  time.Duration

	Calls    *calls.Calls
	Store    *storage.Store
	Auth     *auth.Chain
	Accounts *accounts.Service
	Dial     outbound.Dial // nil = the operating system's
	Logger   *slog.Logger
	Running  context.Context // ends when the node stops
}

// Service implements the steps of a login. It is safe for concurrent use.
type Service struct {
	cfg       Config
	log       *slog.Logger
	discovery discovery
	exchanges *turns.Fair[netip.Addr]
	warnings  rate.Sometimes
	noTokens  rate.Sometimes         // limits the warnings about logins without a refresh token
	failures  rate.Sometimes         // limits the warnings about failed refreshes
	failure   atomic.Pointer[string] // of the leader's last scan of the grants; nil = none
}

// New returns a service. It makes no request, so a node starts while the provider is down.
func New(cfg Config) (*Service, error) {
	if err := CheckRules(cfg.Issuer, cfg.Required, cfg.Admins); err != nil {
		return nil, err
	}
	s := &Service{
		cfg: cfg, log: cfg.Logger.With("component", "auth"), warnings: rate.Sometimes{Interval: 10 * time.Second},
		exchanges: turns.NewFair[netip.Addr](maxExchanges, maxExchangesPerAddress),
		noTokens:  rate.Sometimes{Interval: time.Hour}, failures: rate.Sometimes{Interval: maxScanPause},
	}
	s.discovery.cfg = &s.cfg
	return s, nil
}

// StartInput are the fields of Start.
type StartInput struct {
	Page      string `json:"page"`            // URL of the page, without query and fragment
	AsksAgain bool   `json:"again,omitempty"` // the user has logged out, and may want another account
}

// Attempt is a login that has begun. The page stores it until the browser returns.
type Attempt struct {
	URL      string `json:"url"`
	State    string `json:"state"`
	Verifier string `json:"verifier"`
}

// Start begins a login. It refuses all pages but those under the redirect URL, because the browser returns there.
func (s *Service) Start(in StartInput) (Attempt, error) {
	base := strings.TrimSuffix(s.cfg.RedirectURL(), CallbackPath)
	names := slices.Sorted(maps.Keys(pages))
	i := slices.IndexFunc(names, func(name string) bool { return isSameURL(in.Page, base+pages[name]) })
	if i < 0 {
		return Attempt{}, problem.New(problem.Forbidden, "Single sign-on works only on the pages under %s/. "+
			"Open the page there, or change auth.oidc.redirect_url.", base)
	}
	p, err := s.discovery.get()
	if err != nil {
		return Attempt{}, s.providerFailed(err)
	}
	a := Attempt{State: names[i] + "." + rand.Text(), Verifier: oauth2.GenerateVerifier()}
	a.URL = p.loginURL(a.State, a.Verifier, in.AsksAgain)
	return a, nil
}

// isSameURL compares the address that a browser shows with one that an operator has written.
func isSameURL(shown, written string) bool {
	u, err := url.Parse(written)
	if err != nil {
		return false
	}
	defaultPort := map[string]string{"http": ":80", "https": ":443"}[u.Scheme]
	u.Host = strings.TrimSuffix(strings.ToLower(u.Host), defaultPort)
	return shown == u.String()
}

func nonceOf(verifier string) string {
	sum := sha256.Sum256([]byte("nonce " + verifier))
	return base64.RawURLEncoding.EncodeToString(sum[:16])
}

// Callback returns the page to which the browser continues from the provider's redirect. The provider's response is in
// the fragment, which browsers send to no server. The page checks that the state is its own.
func (s *Service) Callback(query url.Values) (string, error) {
	name, _, _ := strings.Cut(query.Get("state"), ".")
	if pages[name] == "" {
		return "", problem.New(problem.BadPayload, "This login did not begin here; open the page and log in again.")
	}
	response := url.Values{"sso": {query.Get("state")}}
	switch issuer := query.Get("iss"); {
	case issuer != "" && issuer != s.cfg.Issuer && !auth.IsMultiTenant(s.cfg.Issuer): // RFC 9207
		response.Set("error", "the response is from another issuer")
	case query.Get("code") == "":
		reason := cmp.Or(query.Get("error_description"), query.Get("error"), "the response has no code")
		response.Set("error", text.FirstBytes(reason, maxReason))
	default:
		response.Set("code", query.Get("code"))
	}
	return strings.TrimSuffix(s.cfg.RedirectURL(), CallbackPath) + pages[name] + "#" + response.Encode(), nil
}

// FinishInput are the fields of Finish.
type FinishInput struct {
	Code      string `json:"code" minLength:"1" maxLength:"8192"`
	Verifier  string `json:"verifier" minLength:"43" maxLength:"128"`
	Namespace string `json:"namespace,omitempty"` // of a support desk; "" = the default one
	Device    string `json:"device,omitempty"`    // with a device the login gets a refresh token
	Link      string `json:"link,omitempty"`      // token of a password link, whose account the person gets
}

// SignedOn is the result of Finish.
type SignedOn struct {
	accounts.Token
	User string `json:"user"` // with the namespace, unless that is the default one
}

// Finish exchanges the provider's code for a token of the broker, and creates the account at its first login.
// With a password link, it binds the link's account to the person instead. A refusal leaves the link valid.
func (s *Service) Finish(ctx context.Context, addr netip.Addr, in FinishInput) (SignedOn, error) {
	shared := s.cfg.Calls.Config()
	ns := cmp.Or(in.Namespace, shared.DefaultNamespace)
	switch {
	case ns != shared.DefaultNamespace && !shared.Desks.Has(ns):
		return SignedOn{}, problem.New(problem.Forbidden, "There is no support desk %.64q; check the address.", ns)
	case !topic.ValidClientID(in.Device):
		return SignedOn{}, problem.New(problem.BadPayload, "device must be UTF-8 of at most %d bytes.", topic.MaxClientID)
	}
	var invited *storage.User
	if in.Link != "" {
		var err error
		if invited, err = s.cfg.Accounts.UserToLink(ctx, ns, in.Link); err != nil {
			return SignedOn{}, err
		}
	}
	who, token, err := s.identify(ctx, addr, in)
	if err != nil {
		return SignedOn{}, err
	}
	cmd := &command.SSOLogin{
		Key: storage.UserKey{NS: ns}, Issuer: s.cfg.Issuer, Subject: who.subject, Nonce: who.nonce, Token: token,
		Admin: s.cfg.Admins.MatchAny(who.claims),
	}
	if invited == nil {
		cmd.Key.User, err = s.cfg.Auth.SSOUser(ns, who.subject, who.claims)
	} else {
		cmd.Key, cmd.Link = invited.Key, invited.Link.Sum
		cmd.Unlinked, err = s.cfg.Auth.UnlinkedUser(ns, who.subject, who.claims)
	}
	if err != nil {
		return SignedOn{}, rpc.ProblemFrom(err)
	}
	// Also after a refusal below, because the provider may already have dropped the person's previous token.
	defer s.shareToken(ctx, s.otherAccounts(cmd, who.claims), cmd)
	if err := s.checkAccess(cmd); err != nil {
		return SignedOn{}, err
	}
	res, err := s.cfg.Calls.Write(ctx, cmd)
	if res.Outcome == command.Outdated {
		return SignedOn{}, errStale()
	}
	if err != nil {
		return SignedOn{}, err
	}
	grant := auth.SSOGrant{
		Key: cmd.Key, Device: in.Device, Claims: who.claims, Number: res.LoginNumber(), Logouts: res.Logouts(),
	}
	if !res.HasProviderToken() {
		grant.Until = clock.Now().Add(unconfirmedTTL)
		s.noTokens.Do(func() {
			s.log.Warn("the provider gave no refresh token, so logins expire after 24 hours and a removed user stays until " +
				"then; allow refresh tokens for the client, and add offline_access to auth.oidc.scopes")
		})
	}
	signed, expires, renewal, err := s.cfg.Auth.LoginSSO(ctx, grant)
	if err != nil {
		return SignedOn{}, rpc.ProblemFrom(err)
	}
	out := SignedOn{Token: s.cfg.Accounts.StoreRenewal(ctx, signed, expires, &renewal), User: cmd.Key.User}
	if ns != shared.DefaultNamespace {
		out.User = ns + "/" + out.User
	}
	return out, nil
}

// identify returns the person who has logged in at the provider, if the required claims admit them.
func (s *Service) identify(
	ctx context.Context, addr netip.Addr, in FinishInput,
) (who person, refreshToken command.ProviderToken, err error) {
	if err := s.exchanges.Acquire(ctx, addr); err != nil {
		return who, refreshToken, problem.New(problem.RateLimited, "Too many logins wait for the provider; log in again.")
	}
	defer s.exchanges.Release(addr)
	p, err := s.discovery.get()
	if err != nil {
		return who, refreshToken, s.providerFailed(err)
	}
	token, err := p.exchange(ctx, in.Code, in.Verifier)
	if isStaleCode(err) {
		return who, refreshToken, errStale()
	}
	if err != nil {
		return who, refreshToken, s.providerFailed(err)
	}
	if who, err = p.verify(ctx, token); err != nil {
		return who, refreshToken, s.providerFailed(err)
	}
	if who.nonce != nonceOf(in.Verifier) {
		return who, refreshToken, errStale()
	}
	userInfo, err := p.complete(ctx, token, who.claims, nil)
	if err != nil {
		return who, refreshToken, s.providerFailed(err)
	}
	if rule := s.cfg.Required.Refusing(who.claims); rule != "" {
		s.log.Info("a single sign-on does not match auth.oidc.required_claims",
			"rule", rule, "subject", who.subject, "claims", slices.Sorted(maps.Keys(who.claims)))
		return who, refreshToken, problem.New(problem.Forbidden,
			"This account has no access (auth.oidc.required_claims); use another account, or ask an admin.")
	}
	return who, refreshTokenOf(token, userInfo), nil
}

// checkAccess admits only admins and agents to a support desk.
func (s *Service) checkAccess(cmd *command.SSOLogin) error {
	shared := s.cfg.Calls.Config()
	if cmd.Key.NS == shared.DefaultNamespace || cmd.Admin {
		return nil
	}
	isAgent, err := access.Access{Rooms: s.cfg.Store, Desks: shared.Desks}.IsOperator(cmd.Key.NS, cmd.Key.User)
	if err != nil {
		return s.cfg.Calls.StoreError(err)
	}
	if !isAgent {
		return problem.New(problem.Forbidden,
			"You are not an agent of this desk. Ask its admin to add the user %s, without a password.", cmd.Key.User)
	}
	return nil
}

func errStale() error {
	return problem.New(problem.Unauthenticated,
		"This login has expired, was already used, or began in another browser; log in again.")
}

// providerFailed logs the cause, which only an operator can fix and which may name internal hosts.
func (s *Service) providerFailed(err error) error {
	s.warnings.Do(func() { s.log.Warn("single sign-on failed; check auth.oidc and the provider", "err", err) })
	return problem.New(problem.NoQuorum, "The login provider is unreachable or sent an invalid response. "+
		"Try again; if it still fails, the operator finds the cause in the node's log.")
}
