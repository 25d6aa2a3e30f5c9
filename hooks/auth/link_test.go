package auth

import (
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
)

// sameRecord has one record for every name.
type sameRecord struct {
	Accounts

	record storage.User
}

func (a *sameRecord) User(string, string) (*storage.User, error) { return &a.record, nil }

func linkChain(t *testing.T, secret string, accounts Accounts) *Chain {
	c := newChain(t, Config{Trust: true, Accounts: accounts})
	c.SetTokenSecrets(firstSecret([]byte(strings.Repeat(secret, 32))))
	return c
}

func linkTo(t *testing.T, c *Chain, id Identity) string {
	link, _, err := c.Links(id)
	if err != nil {
		t.Fatal(err)
	}
	return link("r/f")
}

func TestLinkLastsOneToTwoPeriods(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		c := linkChain(t, "a", nil)
		sim.Sleep(t, time.Until(time.Now().Truncate(linkPeriod).Add(linkPeriod)))
		id := Identity{Namespace: "chat", User: "ann", Method: MethodJWT, TokenID: "first", Issued: time.Now(), Expires: time.Now().Add(time.Minute)}
		link := linkTo(t, c, id)
		sim.Sleep(t, linkPeriod-time.Second)
		if id.TokenID, id.Issued = "second", time.Now(); linkTo(t, c, id) != link {
			t.Error("the next token gets another link")
		}
		sim.Sleep(t, linkPeriod)
		if got, err := c.VerifyLink("r/f", link); err != nil || got.Login() != "chat/ann" {
			t.Errorf("before its end: %v, %v", got, err)
		}
		sim.Sleep(t, time.Second)
		if _, err := c.VerifyLink("r/f", link); err == nil || AsRefusal(err).Code != CodeTokenExpired {
			t.Errorf("at its end: %v", err)
		}
	})
}

func TestLinkIsBoundToResourceUserAndSecret(t *testing.T) {
	c := linkChain(t, "a", nil)
	link := linkTo(t, c, Identity{Namespace: "chat", User: "ann", Method: MethodTrust})
	_, signature, _ := strings.Cut(link, ".")
	admin, _, _ := strings.Cut(linkTo(t, c, Identity{Namespace: "chat", User: "admin", Method: MethodTrust}), ".")
	for _, wrong := range []string{"", ".", admin, admin + "." + signature, link + "x", link[1:]} {
		if _, err := c.VerifyLink("r/f", wrong); err == nil {
			t.Errorf("%q is accepted", wrong)
		}
	}
	if _, err := c.VerifyLink("r/g", link); err == nil {
		t.Error("it opens another resource")
	}
	if _, err := linkChain(t, "b", nil).VerifyLink("r/f", link); err == nil {
		t.Error("it outlives the secret")
	}
	if _, err := c.VerifyToken(t.Context(), link); err == nil {
		t.Error("it is accepted as a token")
	}
}

// The log drops the ending of a token that has expired. Its links must not work again then.
func TestLinkStaysEnded(t *testing.T) {
	accounts := &sameRecord{}
	c := linkChain(t, "a", accounts)
	link := linkTo(t, c, Identity{Namespace: "chat", User: "ann", Method: MethodJWT, TokenID: "old"})
	tablet := storage.Ending{Device: "tablet", Logouts: 2}
	for _, step := range []struct {
		name   string
		record storage.User
		works  bool
	}{
		{"another device logs out", storage.User{Logouts: 1, Endings: []storage.Ending{{Device: "tablet", Logouts: 1}}}, true},
		{"a later token logs out", storage.User{Logouts: 1, Endings: []storage.Ending{{Token: "new", Logouts: 1}}}, false},
		{"that ending is dropped", storage.User{Logouts: 2, Endings: []storage.Ending{tablet}}, false},
	} {
		accounts.record = step.record
		if _, err := c.VerifyLink("r/f", link); (err == nil) != step.works {
			t.Errorf("%s: %v", step.name, err)
		}
	}
}

func TestLinkEndsWithTheAccountOfAHook(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		c, ends := newChain(t, Config{}), time.Now().Add(time.Hour)
		link, expires, err := c.Links(Identity{Namespace: "chat", User: "ann", Method: MethodHook, Expires: ends})
		if err != nil || !expires.Equal(ends) {
			t.Fatalf("the link expires at %v, %v", expires, err)
		}
		sim.Sleep(t, time.Hour-time.Second)
		if _, err := c.VerifyLink("file", link("file")); err != nil {
			t.Error(err)
		}
		sim.Sleep(t, time.Second)
		_, err = c.VerifyLink("file", link("file"))
		wantRefusal(t, err, CodeTokenExpired, "link has expired")
	})
}
