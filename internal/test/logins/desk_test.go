package logins

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/chat/support"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const (
	siteSecret = "the secret of the site, 32 bytes or more"
	admitLine  = "POST /support/shop/visitor"
)

// shop is a node with the support desks shop and other. In shop, olga is an operator and ursula an ordinary user.
type shop struct {
	*testcluster.Node
	t                   *testing.T
	files               *files
	admin, olga, ursula string // tokens
}

func newShop(t *testing.T, set ...string) *shop {
	t.Helper()
	f := newFiles(t)
	f.write("site", siteSecret)
	f.write("desks", fmt.Sprintf("support:\n  - namespace: shop\n    identity_secret_file: %s\n  - namespace: other\n", f.path("site")))
	n := testcluster.Start(t, testcluster.Options{File: f.path("desks"), Set: set})
	s := &shop{Node: n, t: t, files: f, admin: chat.Login(t, n, "shop/admin"), olga: chat.Login(t, n, "shop/olga"), ursula: chat.Login(t, n, "shop/ursula")}
	sim.Eventually(t, "the room desk exists", func() bool { return chat.Request(t, n, s.admin, "GET /rooms/desk", "").Status == 200 })
	s.expect(s.admin, "POST /rooms/desk/invite", `{"user":"olga"}`, "")
	return s
}

// expect makes a request and checks its error code, "" = success. It returns the body of the answer.
func (s *shop) expect(token, line, body, want string) string {
	s.t.Helper()
	r := chat.Request(s.t, s.Node, token, line, body)
	if code, _ := r.Code(); code != want || (r.Status < 300) != (want == "") {
		s.t.Errorf("%s %.40s: %v, want %q", line, body, r, want)
	}
	return r.Body
}

// admit returns a visitor's login for a token and an identity, which may both be empty.
func (s *shop) admit(token, identity string) (v support.VisitorLogin) {
	s.t.Helper()
	if err := json.Unmarshal([]byte(chat.MustRequest(s.t, s.Node, token, admitLine, fmt.Sprintf(`{"identity":%q}`, identity))), &v); err != nil {
		s.t.Fatal(err)
	}
	return v
}

// answer lets olga take a conversation and write in it.
func (s *shop) answer(v support.VisitorLogin, text string) {
	s.t.Helper()
	s.expect(s.olga, "PUT /rooms/desk/state/duty", `{"data":{"olga":true}}`, "")
	s.expect(s.olga, "PUT /rooms/desk/state/ticket."+strings.TrimPrefix(v.Room, "talk."), `{"data":{"status":"open","operator":"olga"}}`, "")
	sim.Eventually(s.t, "the operator can write", func() bool {
		return chat.Request(s.t, s.Node, s.olga, "POST /rooms/"+v.Room+"/messages", `{"data":{"text":"`+text+`"}}`).Status < 300
	})
}

// sign returns the token with which the site identifies a customer.
func (s *shop) sign(secret, sub string, ttl time.Duration) string {
	s.t.Helper()
	claims := jwt.MapClaims{"sub": sub, "name": "Kim", "exp": time.Now().Add(ttl).Unix()}
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(secret))
	if err != nil {
		s.t.Fatal(err)
	}
	return token
}

func (s *shop) connect(token string) *mqtttest.Client {
	s.t.Helper()
	return mqtttest.Dial(s.t, s.At(), mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "-", Password: token})
}

// isAccepted publishes, and reports whether the node accepts it.
func isAccepted(c *mqtttest.Client, topic, payload string) bool {
	return c.Publish(mqtttest.Message(topic, payload, 1)).ReasonCode < 0x80
}

// received returns the topics and payloads of all that is on its way to a client.
func received(c *mqtttest.Client) (all []string) {
	sim.Settle()
	for c.Waiting() > 0 {
		pk := c.Next()
		all = append(all, pk.TopicName+" "+string(pk.Payload))
	}
	return all
}

// TestOperatorsReadConversations checks that members of the room desk read conversations by calls, and only by calls.
func TestOperatorsReadConversations(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := newShop(t)
		v := s.admit("", "")
		room := "/rooms/" + v.Room
		listener := s.connect(s.olga)
		listener.Subscribe("shop/rooms/" + v.Room + "/#")
		if !isAccepted(s.connect(v.Token), "shop/rooms/"+v.Room+"/send", "my parcel") {
			t.Fatal("the visitor cannot write")
		}
		if got := received(listener); len(got) > 0 {
			t.Errorf("an operator who is no member receives %q", got)
		}
		for _, line := range []string{"GET " + room + "/messages", "GET /search?q=parcel&desk=true"} {
			if got := s.expect(s.olga, line, "", ""); !strings.Contains(got, "my parcel") {
				t.Errorf("%s: %s", line, got)
			}
		}
		s.expect(s.olga, "POST "+room+"/messages", `{"data":{"text":"hi"}}`, "not_member")
		s.expect(s.admin, "POST /rooms/desk/kick", `{"user":"olga"}`, "")
		for _, token := range []string{s.olga, s.ursula} {
			s.expect(token, "GET "+room+"/messages", "", "not_member")
			s.expect(token, "GET /search?q=parcel&desk=true", "", "forbidden")
		}
	})
}

// TestOnlyAdminsSetUpADesk checks that an operator can neither name a bot nor add an operator.
func TestOnlyAdminsSetUpADesk(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := newShop(t)
		const settings, value = "/rooms/desk/state/settings", `{"data":{"bot":"ursula"}}`
		s.expect(s.admin, "PUT "+settings, `{"data":{"name":"Shop"}}`, "")
		s.expect(s.olga, "PUT "+settings, value, "forbidden")
		s.expect(s.olga, "PUT "+settings, `{"data":null}`, "forbidden")
		if isAccepted(s.connect(s.olga), "shop"+settings, value) {
			t.Error("an operator publishes the settings")
		}
		s.expect(s.olga, "POST /rooms/desk/invite", `{"user":"ursula"}`, "forbidden")
		s.expect(s.olga, "PUT /rooms/desk/state/canned", `{"data":[]}`, "")
		s.expect(s.olga, "POST /rooms", `{"room":"own"}`, "")
		s.expect(s.olga, "PUT /rooms/own/state/settings", value, "")
	})
}

// TestNamesOfADeskAreReserved checks that no user takes the names of a desk or reaches a visitor.
func TestNamesOfADeskAreReserved(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := newShop(t)
		v := s.admit("", s.sign(siteSecret, "7", time.Minute))
		s.connect(v.Token)
		s.expect(s.ursula, "POST /rooms", `{"room":"own"}`, "")
		for _, tc := range [][3]string{
			{"POST /rooms", `{"room":"desk"}`, "forbidden"},
			{"POST /rooms", `{"room":"talk.x"}`, "forbidden"},
			{"POST /rooms/talk.x/messages", `{"data":{"text":"hi"}}`, "not_found"},
			{"POST /rooms", `{"room":"more","members":["VISITOR"]}`, "forbidden"},
			{"POST /rooms/own/invite", `{"user":"VISITOR"}`, "forbidden"},
			{"POST /publish", `{"topic":"shop/users/VISITOR/send","payload":"hi"}`, "forbidden"},
			{"POST /users/VISITOR/signal", `{"data":1}`, "forbidden"},
			{"PUT /me/contacts/VISITOR", "", "forbidden"},
			{"POST /auth/login", `{"user":"shop/VISITOR","password":"x"}`, "unauthenticated"},
			{admitLine, `{}`, "forbidden"},
		} {
			s.expect(s.ursula, strings.ReplaceAll(tc[0], "VISITOR", v.User), strings.ReplaceAll(tc[1], "VISITOR", v.User), tc[2])
		}
		s.expect(s.admin, "POST /users", `{"user":"Visitor.x"}`, "forbidden")
		if all := s.expect(s.admin, "GET /users", "", ""); strings.Contains(all, v.User) || !strings.Contains(all, "olga") {
			t.Errorf("the users are %s", all)
		}
		ann := chat.Login(t, s.Node, "visitor.ann") // the default namespace has no desk
		s.expect(ann, "POST /rooms", `{"room":"talk.x"}`, "")
	})
}
