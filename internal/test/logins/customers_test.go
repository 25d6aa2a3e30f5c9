package logins

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/support"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

func inShop(t *testing.T, f func(t *testing.T, s *shop)) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) { f(t, newShop(t, "limits.visitors_per_hour=0")) })
}

// logIn returns the login of a customer in a browser that has a visitor's token, or "".
func (s *shop) logIn(token, customer string) support.VisitorLogin {
	s.t.Helper()
	return s.admit(token, s.sign(siteSecret, customer, time.Hour))
}

func (s *shop) ask(v support.VisitorLogin, payload string) support.VisitorLogin {
	s.t.Helper()
	c := s.connect(v.Token)
	defer c.Disconnect()
	if !isAccepted(c, "shop/rooms/"+v.Room+"/send", payload) {
		s.t.Fatal("the visitor cannot write")
	}
	sim.Sleep(s.t, 2*time.Second) // the job updates a ticket once a second
	return v
}

func ticketPath(v support.VisitorLogin) string {
	return "/rooms/desk/state/ticket." + strings.TrimPrefix(v.Room, "talk.")
}

func (s *shop) setStatus(v support.VisitorLogin, status string) {
	s.t.Helper()
	s.expect(s.olga, "PUT "+ticketPath(v), `{"data":{"status":"`+status+`","from":1,"head":99}}`, "")
	sim.Settle()
}

// expectCustomer checks the id that an operator finds in a conversation and in its ticket, if it has one.
func (s *shop) expectCustomer(v support.VisitorLogin, want string) {
	s.t.Helper()
	sim.Settle()
	var got struct{ Attributes, Data struct{ Customer string } }
	ticket := chat.Request(s.t, s.Node, s.olga, "GET "+ticketPath(v), "")
	for _, body := range []string{s.expect(s.olga, "GET /rooms/"+v.Room, "", ""), ticket.Body} {
		if err := json.Unmarshal([]byte(body), &got); err != nil {
			s.t.Fatal(err)
		}
	}
	if got.Attributes.Customer != want || ticket.Status == 200 && got.Data.Customer != want {
		s.t.Errorf("the operator sees %+v, want the customer %q", got, want)
	}
}

func (s *shop) expectRoom(when string, got, want support.VisitorLogin) {
	s.t.Helper()
	if got.Room != want.Room {
		s.t.Errorf("%s, the customer has %s, want %s", when, got.Room, want.Room)
	}
}

func TestOperatorsSeeTheSignedID(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		kim := s.ask(s.logIn("", "customer-7"), "hi")
		s.expectCustomer(kim, "customer-7")
		s.expect(s.admin, "DELETE /rooms/"+kim.Room, "", "")
		s.expectCustomer(s.admit(kim.Token, ""), "customer-7")
		s.expect(s.admin, "PATCH /rooms/"+kim.Room, `{"attributes":{"customer":null,"customer_user":null}}`, "") // as in an older release
		s.expectCustomer(s.logIn("", "customer-7"), "customer-7")
		s.expectCustomer(s.logIn("", strings.Repeat("가", 1500)), strings.Repeat("가", 255))

		const claim = `{"customer":"customer-7"}`
		v := s.ask(s.admit("", ""), `{"data":`+claim+`,"meta":`+claim+`}`)
		s.answer(v, "hello")
		for _, token := range []string{v.Token, s.olga} {
			s.expect(token, "PATCH /rooms/"+v.Room, `{"attributes":`+claim+`}`, "forbidden")
		}
		s.expect(s.olga, "PUT "+ticketPath(v), `{"data":{"status":"open","operator":"olga","customer":"customer-7"}}`, "")
		s.expectCustomer(v, "")

		s.expect(s.admin, "DELETE /users/"+kim.User+"?mode=anonymise", "", "")
		s.expectCustomer(kim, "")
		if room := s.expect(s.olga, "GET /rooms/"+kim.Room, "", ""); strings.Contains(room, "Kim") {
			t.Errorf("the conversation of a deleted customer is %s", room)
		}
	})
}

func TestCustomerAdoptsTheConversation(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		anonymous := s.ask(s.admit("", ""), "I cannot log in")
		renewed, socket := s.admit(anonymous.Token, ""), s.connect(anonymous.Token)
		kim := s.logIn(anonymous.Token, "7")
		s.expectRoom("after the login", kim, anonymous)
		s.expectCustomer(kim, "7")
		if ticket := s.expect(s.olga, "GET "+ticketPath(kim), "", ""); !strings.Contains(ticket, `"name":"Kim","verified":true`) {
			t.Errorf("the ticket is %s", ticket)
		}
		s.answer(kim, "your voucher")
		history := "GET /rooms/" + kim.Room + "/messages"
		if got := s.expect(kim.Token, history, "", ""); !strings.Contains(got, "I cannot log in") || !strings.Contains(got, "your voucher") {
			t.Errorf("the customer reads %s", got)
		}
		if left := time.Until(time.UnixMilli(s.admit(kim.Token, "").ExpiresAt)); left > 12*time.Hour || socket.Alive() {
			t.Errorf("the token lasts %v, and the anonymous connection is alive: %v", left, socket.Alive())
		}

		// The next person at this computer gets nothing.
		for _, token := range []string{anonymous.Token, renewed.Token} {
			s.expect(token, history, "", "unauthenticated")
			s.expect(token, admitLine, fmt.Sprintf(`{"identity":%q}`, s.sign(siteSecret, "8", time.Hour)), "unauthenticated")
		}
		if lee := s.logIn(kim.Token, "8"); lee.Room == kim.Room {
			t.Error("another customer has the conversation")
		}
		s.expectCustomer(kim, "7")

		phone := s.logIn("", "7")
		s.expectRoom("on another device", phone, kim)
		s.expect(kim.Token, "POST /auth/logout", `{}`, "")
		s.expect(phone.Token, history, "", "")
		s.expectRoom("after a logout", s.logIn("", "7"), kim)
	})
}

func TestOnlyRunningConversationsAreAdopted(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		talks := map[string]support.VisitorLogin{}
		for _, name := range []string{"waiting", "unread", "ended", "recent", "spam"} {
			talks[name] = s.ask(s.admit("", ""), "hi")
		}
		s.answer(talks["unread"], "an answer")
		s.setStatus(talks["unread"], "closed")
		s.setStatus(talks["ended"], "closed")
		s.setStatus(talks["spam"], "spam")
		sim.Sleep(t, 2*time.Minute)
		s.setStatus(s.ask(talks["recent"], "thanks"), "closed")
		sim.Sleep(t, 59*time.Minute)
		s.olga = chat.Login(t, s.Node, "shop/olga")
		for name, v := range talks {
			want := name
			if name == "ended" || name == "spam" {
				want = ""
			}
			if got := s.logIn(v.Token, name); (got.Room == v.Room) != (want != "") {
				t.Errorf("%s: the visitor has %s, and the customer %s", name, v.Room, got.Room)
			}
			s.expectCustomer(v, want)
		}
		s.expect(talks["ended"].Token, "GET /whoami", "", "")
	})
}

func TestCustomerWithTwoConversations(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		own := s.ask(s.logIn("", "7"), "my order")
		adopted := s.logIn(s.ask(s.admit("", ""), "I cannot log in").Token, "7")
		if adopted.Room == own.Room {
			t.Fatal("the customer has lost the running conversation")
		}
		s.expectRoom("with its newest message", s.logIn("", "7"), adopted)
		s.answer(own, "it has shipped")
		sim.Sleep(t, time.Second)
		s.ask(adopted, "hello?")
		s.expectRoom("with an unread answer", s.logIn("", "7"), own)
		s.expect(own.Token, "POST /rooms/"+own.Room+"/read", `{"seq":99}`, "")
		sim.Sleep(t, 2*time.Second)
		s.expectRoom("after the answer is read", s.logIn("", "7"), adopted)
		s.setStatus(adopted, "erase")
		s.expectRoom("after an erasure", s.logIn("", "7"), own)

		adopted = s.logIn(s.ask(s.admit("", ""), "again").Token, "7")
		s.expect(s.admin, "PATCH /users/"+own.User, `{"disabled":true}`, "")
		s.expect("", admitLine, fmt.Sprintf(`{"identity":%q}`, s.sign(siteSecret, "7", time.Hour)), "unauthenticated")
		s.expect(s.admin, "PATCH /users/"+own.User, `{"disabled":false}`, "")
		s.setStatus(own, "spam")
		s.expect(s.admit("", "").Token, admitLine, fmt.Sprintf(`{"identity":%q}`, s.sign(siteSecret, "7", time.Hour)), "banned")

		other := s.logIn(s.ask(s.admit("", ""), "hi").Token, "8")
		s.expect(s.admin, "DELETE /users/"+own.User+"?mode=erase", "", "")
		sim.Settle()
		s.expect(s.admin, "GET /rooms/"+adopted.Room, "", "not_found")
		s.expectCustomer(other, "8")
	})
}

func TestLinksOfACustomerAreBounded(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		user := s.logIn("", "7").User
		var last support.VisitorLogin
		for range storage.MaxAttributes + 1 {
			last = s.logIn(s.ask(s.admit("", ""), "hi").Token, "7")
		}
		s.expectRoom("after many logins", s.logIn("", "7"), last)
		u, err := s.Store().User("shop", user)
		if err != nil || len(u.Attributes) > 17 {
			t.Errorf("the customer is %+v: %v", u, err)
		}
		if all := s.expect(s.admin, "GET /users", "", ""); strings.Contains(all, command.VisitorPrefix) {
			t.Errorf("the users are %s", all)
		}
	})
}
