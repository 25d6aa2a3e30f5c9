package auth

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// sourceWorld is a chain whose test changes the level, the namespace shop and its user kim.
type sourceWorld struct {
	Accounts

	*Chain
	t       testing.TB
	level   int
	now     int64 // ms
	shop    storage.Placement
	kim     *storage.User
	secrets []TokenSecret
}

func newSourceWorld(t testing.TB, level int) *sourceWorld {
	w := &sourceWorld{t: t, level: level, now: time.Now().UnixMilli(), secrets: firstSecret(clusterSecret)}
	w.shop.State = command.NamespaceServed
	w.Chain = newChain(t, Config{
		Accounts: w, Hook: w, WeakHashes: true, Desks: access.Desks{"shop"},
		Placement: func(string) storage.Placement { return w.shop },
		JWT:       JWTConfig{HMACSecretFile: writeFile(t, "secret", string(hmacSecret))},
	})
	return w
}

func (w *sourceWorld) User(_, user string) (*storage.User, error) {
	if user != "kim" {
		return nil, nil
	}
	return w.kim, nil
}

func (*sourceWorld) CheckLogin(_ context.Context, l hooks.Login) (*hooks.Account, error) {
	if l.Password != "of the hook" {
		return nil, nil
	}
	return &hooks.Account{}, nil
}

func (w *sourceWorld) must(errs ...error) {
	w.t.Helper()
	if err := errors.Join(errs...); err != nil {
		w.t.Fatal(err)
	}
}

// register gives the name kim to another person.
func (w *sourceWorld) register() {
	hash, err := w.HashPassword(w.t.Context(), "right")
	w.must(err)
	w.now--
	w.kim = &storage.User{Key: storage.UserKey{NS: "shop", User: "kim"}, There: true, Hash: hash, Created: w.now}
	if w.level >= 5 {
		w.kim.Creation = storage.Creation(w.now * 1000)
	}
}

func (w *sourceWorld) deleteShop() { w.shop.Creation = storage.Creation(w.now * 1000) }

func (w *sourceWorld) restore(namespaces ...string) {
	for i := range w.secrets {
		w.secrets[i] = w.secrets[i].Inherit(namespaces)
	}
	w.level, w.secrets = 5, append(w.secrets, TokenSecret{Cluster: rand.Text(), Value: []byte(rand.Text())})
	w.SetTokenSecrets(w.secrets)
}

// bag has a credential of each kind.
type bag struct {
	token, renewal, link, visitor, registration string
	connection                                  Identity
}

func (w *sourceWorld) logIn() bag {
	token, _, renewal, loginErr := w.LoginRenewable(w.t.Context(), "shop/kim", "right", "phone", home)
	id, verifyErr := w.VerifyToken(w.t.Context(), token)
	link, _, linkErr := w.Links(id)
	visitor, _, visitorErr := w.VisitorToken(NewVisitor("shop"))
	maker := Identity{Namespace: "shop", User: "boss", Method: MethodJWT}
	registration, _, registerErr := w.RegisterToken(maker, "kim", time.Hour)
	w.must(loginErr, verifyErr, linkErr, visitorErr, registerErr)
	b := bag{
		w.inForm(token), w.inForm(renewal.Secret), w.linkInForm(link("file")), w.inForm(visitor),
		w.inForm(registration), id,
	}
	b.connection, verifyErr = w.VerifyToken(w.t.Context(), b.token)
	w.must(verifyErr)
	return b
}

// inForm returns a token as a cluster at w.level has issued it. Below level 5, it names no secret, source or maker.
func (w *sourceWorld) inForm(token string) string {
	if w.level >= since.ClusterIdentity {
		return token
	}
	raw, decodeErr := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1])
	var payload claims
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	w.must(decodeErr, d.Decode(&payload))
	for _, claim := range []string{claimNamespaceCreation, claimAccountCreation, claimMaker, "prf"} {
		delete(payload, claim)
	}
	old, err := sign(w.secrets[0].OldKey, brokerKeyID, payload)
	w.must(err)
	return old
}

// linkInForm is inForm for the link of "file".
func (w *sourceWorld) linkInForm(link string) string {
	if w.level >= since.ClusterIdentity {
		return link
	}
	l, _ := w.readLink("file", link)
	l.SecretName, l.NamespaceCreation, l.AccountCreation = "", 0, 0
	raw, err := json.Marshal(l)
	w.must(err)
	text := base64.RawURLEncoding.EncodeToString(raw)
	return text + "." + signLink(linkKey(w.secrets[0].OldKey), "file", text)
}

// accepted returns the kinds of credentials that are valid, in byte order.
func (w *sourceWorld) accepted(b bag) string {
	ctx, errs := w.t.Context(), map[string]error{}
	_, errs["token"] = w.VerifyToken(ctx, b.token)
	_, errs["visitor"] = w.VerifyToken(ctx, b.visitor)
	_, errs["link"] = w.VerifyLink("file", b.link)
	_, errs["connection"] = w.Recheck(b.connection)
	_, _, errs["registration"] = w.VerifyRegister(ctx, b.registration)
	renewed, _, err := w.Renew(ctx, b.renewal, home, func(Renewal) (Renewed, error) { return Renewed{Valid: true}, nil })
	errs["renewal"] = err
	if err == nil {
		_, err = w.VerifyToken(ctx, renewed)
		w.must(err)
	}
	var kinds []string
	for kind, err := range errs {
		if err == nil {
			kinds = append(kinds, kind)
		} else if AsRefusal(err).Code != CodeUnauthenticated {
			w.t.Errorf("%s: %v", kind, err)
		}
	}
	slices.Sort(kinds)
	return strings.Join(kinds, " ")
}

const allKinds = "connection link registration renewal token visitor"

func TestCredentialsEndWithTheirSource(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*sourceWorld)
		want   string
	}{
		"at level 5":                 {func(*sourceWorld) {}, allKinds},
		"after two restores":         {func(w *sourceWorld) { w.restore("shop"); w.restore("shop") }, allKinds},
		"with another account":       {(*sourceWorld).register, "registration visitor"},
		"in another namespace":       {(*sourceWorld).deleteShop, ""},
		"after a move and a restore": {func(w *sourceWorld) { w.restore("other"); w.restore("shop") }, "connection"},
		"without the account":        {func(w *sourceWorld) { w.kim = nil }, "registration visitor"},
	} {
		for _, level := range []int{4, 5} {
			w := newSourceWorld(t, level)
			w.register()
			b := w.logIn()
			if token, _ := parseToken(b.token); (token.kid == brokerKeyID) != (level == 4) {
				t.Fatalf("level %d issues the key id %s", level, token.kid)
			}
			w.level = 5
			tt.change(w)
			if got := w.accepted(b); got != tt.want {
				t.Errorf("credentials of level %d %s: %q are valid, want %q", level, name, got, tt.want)
			}
		}
	}
}

func TestKeyOfANamespaceSignsForNoOther(t *testing.T) {
	w := newSourceWorld(t, 5)
	key, _ := w.broker.current("shop")
	for _, subject := range []string{"shop/kim", "chat/kim", "shop"} {
		token, err := key.signToken(claims{
			"iss": brokerIssuer, "aud": brokerIssuer, "sub": subject, "use": useRegister, "exp": w.now/1000 + 3600,
		}, Source{})
		w.must(err)
		_, _, err = w.VerifyRegister(t.Context(), token)
		if subject == "shop/kim" {
			w.must(err)
		} else {
			wantRefusal(t, err, CodeUnauthenticated, "signature")
		}
	}
}

func TestLoginWithoutAnAccount(t *testing.T) {
	for _, level := range []int{4, 5} {
		w := newSourceWorld(t, level)
		token, _, id, err := w.Login(t.Context(), "shop/kim", "of the hook", home)
		w.must(err)
		token = w.inForm(token)
		check := func() error { _, err := w.VerifyToken(t.Context(), token); return err }
		w.level, w.kim = 5, &storage.User{There: true, Created: 1, Creation: 1000} // a profile
		w.must(check())
		w.register()
		wantRefusal(t, check(), CodeUnauthenticated, "another account")
		w.kim.Spared = new(LoginOf(id)) // the login has set the password itself
		w.must(check())
	}
}

func TestRegistrationTokenSetsOnlyThePasswordOfItsAccount(t *testing.T) {
	for _, level := range []int{4, 5} {
		w := newSourceWorld(t, level)
		w.register()
		token := w.logIn().registration
		w.level = 5
		for _, want := range []bool{true, false} {
			w.kim.Hash = ""
			if got := w.SetsFirstPassword(t.Context(), token, w.kim); got != want {
				t.Errorf("a token of level %d: %t, want %t", level, got, want)
			}
			w.register()
		}
	}
}

func TestTokenOfAnIssuerEndsWithItsNamespace(t *testing.T) {
	w := newSourceWorld(t, 5)
	w.deleteShop()
	second := w.now / 1000
	for issued, want := range map[any]string{second + 1: "", second: "another namespace", nil: "no iat"} {
		payload := map[string]any{"sub": "shop/kim", "iat": issued, "exp": second + 3600}
		id, loginErr := w.VerifyToken(t.Context(), mint(t, "HS256", hmacSecret, payload))
		payload["use"] = useRegister
		_, _, registerErr := w.VerifyRegister(t.Context(), mint(t, "HS256", hmacSecret, payload))
		if want != "" {
			wantRefusal(t, loginErr, CodeUnauthenticated, want)
			wantRefusal(t, registerErr, CodeUnauthenticated, want)
			continue
		}
		w.must(loginErr, registerErr)
		link, _, err := w.Links(id)
		w.must(err)
		_, err = w.VerifyLink("file", link("file"))
		w.must(err)
	}
}
