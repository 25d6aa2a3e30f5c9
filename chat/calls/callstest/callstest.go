// Package callstest helps to test the rules and the calls. It has a log that applies commands at once to a real store,
// and tokens that consist of the user's name.
package callstest

import (
	"context"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Log applies commands to a real store when they are proposed. Its fields may be changed between calls, under Lock.
type Log struct {
	sync.Mutex
	T     testing.TB
	Store *storage.Store

	Err     error             // returned instead of applying the command
	Silent  bool              // no command gets an answer; Lost collects the callbacks
	Hold    bool              // follow-ups are not applied
	Now     int64             // log time, ms; increases by 1 with every entry
	Seen    []command.Command // all proposed commands
	Lost    []func(command.Result, error)
	index   uint64 // of the newest entry
	applied uint64 // commands
}

// NewLog opens a store at the floor, and returns a log for it. The store is closed when the test ends.
func NewLog(t testing.TB, o storage.Options) *Log {
	t.Helper()
	return NewLogAt(t, o, since.Floor)
}

// NewLogAt is NewLog at any cluster level. Below the floor it serves to store data as an old release did.
func NewLogAt(t testing.TB, o storage.Options, level int) *Log {
	t.Helper()
	s, err := storage.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	l := &Log{T: t, Store: s, Now: 1_795_430_000_000}
	if s.Level() < level {
		l.Now--
		l.Apply(&command.RaiseLevel{Level: level})
	}
	return l
}

// Space implements command.Log. There is always space.
func (l *Log) Space() <-chan struct{} { return nil }

// Propose applies cmd and its follow-ups.
func (l *Log) Propose(cmd command.Command, done func(command.Result, error)) {
	l.Lock()
	defer l.Unlock()
	l.Seen = append(l.Seen, cmd)
	if l.Err != nil {
		done(command.Result{}, l.Err)
		return
	}
	if l.Silent {
		l.Lost = append(l.Lost, done)
		return
	}
	r := l.apply(cmd)
	done(r, nil)
	if !l.Hold {
		l.followUp()
	}
}

// Apply applies cmd and its follow-ups, and returns the result.
func (l *Log) Apply(cmd command.Command) command.Result {
	l.Lock()
	defer l.Unlock()
	r := l.apply(cmd)
	l.followUp()
	return r
}

// ApplyAll is Apply for many commands at once. It ignores their results.
func (l *Log) ApplyAll(cmds []command.Command) {
	l.Lock()
	defer l.Unlock()
	l.batch(cmds)
	l.followUp()
}

// FollowUp applies the follow-ups that Hold kept back.
func (l *Log) FollowUp() {
	l.Lock()
	defer l.Unlock()
	l.followUp()
}

func (l *Log) followUp() {
	for { // follow-ups may cause further ones
		items, err := l.Store.Outbox(1 << 20)
		if err != nil {
			l.T.Error(err)
			return
		}
		if len(items) == 0 {
			return
		}
		cmds := make([]command.Command, len(items))
		for i, it := range items {
			cmds[i] = &command.FollowUp{ID: it.ID}
		}
		l.batch(cmds)
	}
}

func (l *Log) apply(cmd command.Command) command.Result {
	out := l.batch([]command.Command{cmd})
	if out == nil {
		return command.Result{}
	}
	r, err := command.DecodeResult(out[0])
	if err != nil {
		l.T.Errorf("apply %T: %v", cmd, err)
	}
	return r
}

// batch applies commands as one entry of the log. It returns nil after an error.
func (l *Log) batch(cmds []command.Command) [][]byte {
	g := logentry.Group{Node: "n1", Boot: 1, First: l.applied + 1}
	for _, c := range cmds {
		g.Commands = append(g.Commands, command.Encode(c))
	}
	l.index++
	l.Now++
	l.applied += uint64(len(cmds))
	out, err := l.Store.Apply([]logentry.Entry{{Index: l.index, Time: l.Now, Groups: []logentry.Group{g}}})
	if err != nil {
		l.T.Errorf("apply %T: %v", cmds[0], err)
		return nil
	}
	return out[0][0]
}

// Proposed returns how many commands have been proposed.
func (l *Log) Proposed() int {
	l.Lock()
	defer l.Unlock()
	return len(l.Seen)
}

// Tokens accepts user names as tokens: "alice", "ns/bob", "guest~x", "admin" and "auditor". The password is "secret".
type Tokens struct {
	NoGuests bool
	Level    *int64
	Expires  time.Time

	Now func(id auth.Identity) (auth.Identity, error) // result of Recheck; nil = every identity stays valid
}

// Recheck returns id unchanged, or the result of t.Now.
func (t *Tokens) Recheck(id auth.Identity) (auth.Identity, error) {
	if t.Now != nil {
		return t.Now(id)
	}
	return id, nil
}

// VerifyToken accepts every valid name of a user or guest, and "svc~name:scope,scope" as a service key. The names
// "expired" and "starting" cause these errors.
func (t *Tokens) VerifyToken(_ context.Context, token string) (auth.Identity, error) {
	ns, user, found := strings.Cut(token, "/")
	if !found {
		ns, user = "chat", token
	}
	id := auth.Identity{Namespace: ns, User: user, Method: auth.MethodLogin, Level: t.Level, Expires: t.Expires}
	if name, scopes, found := strings.Cut(user, ":"); found && strings.HasPrefix(name, "svc~") {
		id.User, id.Service, id.Method = name, true, auth.MethodService
		var err error
		if id.Scopes, err = auth.ParseScopes(scopes); err != nil {
			return id, err
		}
		id.Admin, id.Auditor = id.May(auth.ScopeAdmin), id.May(auth.ScopeRead)
		return id, nil
	}
	switch {
	case user == "expired":
		return auth.Identity{}, &auth.Refusal{Code: auth.CodeTokenExpired, Title: "the token has expired"}
	case user == "starting":
		return auth.Identity{}, &auth.Refusal{Code: auth.CodeNoQuorum, Title: "not ready yet", RetryAfter: 1500 * time.Millisecond}
	case strings.HasPrefix(user, "guest~"):
		id.Guest, id.Method = true, auth.MethodGuestToken
	case !auth.ValidUser(user):
		return auth.Identity{}, &auth.Refusal{Code: auth.CodeUnauthenticated, Title: "the token's signature is wrong"}
	}
	id.Admin, id.Auditor = user == "admin", user == "auditor"
	return id, nil
}

// Login accepts the password "secret".
func (t *Tokens) Login(
	ctx context.Context, user, password string, addr netip.Addr,
) (string, time.Time, auth.Identity, error) {
	if addr.IsValid() && addr.String() == "192.0.2.66" {
		return "", time.Time{}, auth.Identity{}, &auth.Refusal{
			Code: auth.CodeRateLimited, Title: "too many failed logins", RetryAfter: 4 * time.Second,
		}
	}
	if password != "secret" {
		return "", time.Time{}, auth.Identity{}, &auth.Refusal{
			Code: auth.CodeUnauthenticated, Title: "unknown user or wrong password",
		}
	}
	id, err := t.VerifyToken(ctx, user)
	return user, time.UnixMilli(1_795_440_000_000), id, err
}

// LoginOn is Login.
func (t *Tokens) LoginOn(
	ctx context.Context, user, password, _ string, addr netip.Addr,
) (string, time.Time, auth.Identity, error) {
	return t.Login(ctx, user, password, addr)
}

// LoginRenewable is Login. The renewal secret is "renewal of " and the login.
func (t *Tokens) LoginRenewable(
	ctx context.Context, user, password, device string, addr netip.Addr,
) (string, time.Time, auth.Renewal, error) {
	token, expires, id, err := t.Login(ctx, user, password, addr)
	secret := "renewal of " + user
	return token, expires, auth.Renewal{
		Secret: secret, Device: storage.SessionID{NS: id.Namespace, User: id.User, Client: device}, Sum: []byte(secret), TTL: time.Hour,
	}, err
}

// Renew accepts the secrets of logins for the device "phone".
func (t *Tokens) Renew(
	ctx context.Context, secret string, _ netip.Addr, use func(auth.Renewal) (auth.Renewed, error),
) (string, time.Time, error) {
	user := strings.TrimPrefix(secret, "renewal of ")
	id, err := t.VerifyToken(ctx, user)
	if err != nil {
		return "", time.Time{}, err
	}
	got, err := use(auth.Renewal{Device: storage.SessionID{NS: id.Namespace, User: id.User, Client: "phone"}, Sum: []byte(secret), TTL: time.Hour})
	if err == nil && !got.Valid {
		err = &auth.Refusal{Code: auth.CodeUnauthenticated, Title: "the renewal secret is not valid any more"}
	}
	return user, time.UnixMilli(1_795_440_000_000), err
}

// In lets each service key choose its namespace.
func (t *Tokens) In(_ context.Context, id auth.Identity, ns string) (auth.Identity, error) {
	if !id.Service {
		return id, &auth.Refusal{Code: auth.CodeForbidden, Title: "only a service key can choose another namespace"}
	}
	id.Namespace = ns
	return id, nil
}

// As accepts any name as that of a user.
func (t *Tokens) As(id auth.Identity, login string) (auth.Identity, error) {
	if !id.Service || !id.May(auth.ScopeSendAs) {
		return id, &auth.Refusal{Code: auth.CodeForbidden, Title: "a service key needs the scope send_as to act as a user"}
	}
	return auth.Identity{Namespace: id.Namespace, User: login, Method: auth.MethodService, By: id.User, Scopes: id.Scopes}, nil
}

// MaySetPassword allows every password.
func (*Tokens) MaySetPassword(auth.Identity, string, string) error { return nil }

// LinkMakerOf returns a maker with only the name.
func (*Tokens) LinkMakerOf(id auth.Identity) (*command.LinkMaker, error) {
	return &command.LinkMaker{User: id.User}, nil
}

// RecheckLinkMaker returns the maker as an admin.
func (t *Tokens) RecheckLinkMaker(ns string, link *storage.PasswordLink) (auth.Identity, error) {
	return t.Recheck(auth.Identity{Namespace: ns, User: link.Maker.User, Admin: true})
}

// HashPassword returns "hash of " and the password.
func (t *Tokens) HashPassword(_ context.Context, password string) (string, error) {
	return "hash of " + password, nil
}

// CheckPassword accepts the password "secret".
func (t *Tokens) CheckPassword(_ context.Context, _ auth.Identity, password string, _ netip.Addr) (string, error) {
	if password != "secret" {
		return "", &auth.Refusal{Code: auth.CodeUnauthenticated, Title: "unknown user or wrong password"}
	}
	return "hash of secret", nil
}

// Taken reports whether user is "admin", the only name that is taken.
func (t *Tokens) Taken(_, user string) bool { return user == "admin" }

// TakenInAnyCase is Taken in any letter case.
func (t *Tokens) TakenInAnyCase(_, user string) bool { return strings.EqualFold(user, "admin") }

// UserID converts no id.
func (*Tokens) UserID(_, value string) (string, error) { return value, nil }

// Imitates reports whether user looks like the user admin.
func (t *Tokens) Imitates(_, user string) bool { return text.SameID(user, "admin") }

// VerifyExpired refuses every token.
func (t *Tokens) VerifyExpired(context.Context, string) (auth.Identity, error) {
	return auth.Identity{}, &auth.Refusal{Code: auth.CodeTokenExpired}
}

// SuspendsPassword reports false.
func (*Tokens) SuspendsPassword(string, string) bool { return false }

// IsLockedOut reports false.
func (t *Tokens) IsLockedOut(string, string) bool { return false }

// TokenLife returns one hour.
func (t *Tokens) TokenLife() time.Duration { return time.Hour }

// RegisterToken returns "register " and the login.
func (t *Tokens) RegisterToken(by auth.Identity, user string, _ time.Duration) (string, time.Time, error) {
	ns := by.Namespace
	return "register " + ns + "/" + user, time.UnixMilli(1_795_440_000_000), nil
}

// SetsFirstPassword reports false: these tokens only create users.
func (*Tokens) SetsFirstPassword(context.Context, string, *storage.User) bool { return false }

// VerifyRegister parses a token of RegisterToken.
func (t *Tokens) VerifyRegister(_ context.Context, token string) (ns, user string, err error) {
	login, ok := strings.CutPrefix(token, "register ")
	if !ok {
		return "", "", &auth.Refusal{Code: auth.CodeUnauthenticated, Title: "the token is not a registration token"}
	}
	ns, user, _ = strings.Cut(login, "/")
	return ns, user, nil
}

// GuestToken returns a token for guest~1.
func (t *Tokens) GuestToken(_ context.Context, name string, _ time.Duration) (string, string, time.Time, error) {
	if t.NoGuests {
		return "", "", time.Time{}, &auth.Refusal{Code: auth.CodeForbidden, Title: "guests are not admitted here"}
	}
	if strings.ContainsRune(name, '\n') {
		return "", "", time.Time{}, &auth.Refusal{Code: auth.CodeBadPayload, Title: "a display name has no line breaks"}
	}
	return "guest~1", "guest~1", time.UnixMilli(1_795_440_000_000), nil
}

// Guest returns guest~0, the guest without a token.
func (t *Tokens) Guest(context.Context) (auth.Identity, error) {
	if t.NoGuests {
		return auth.Identity{}, &auth.Refusal{Code: auth.CodeUnauthenticated, Title: "a username is needed here"}
	}
	return auth.Identity{Namespace: "chat", User: "guest~0", Guest: true, Method: auth.MethodGuest}, nil
}
