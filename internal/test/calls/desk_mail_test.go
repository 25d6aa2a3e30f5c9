package calls

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/support"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/smtptest"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const mailAfter = 2 * time.Minute

// postbox is a mail server that refuses the address nobody@example.com.
type postbox struct {
	t        *testing.T
	listener net.Listener
	mails    chan []byte
	refusal  atomic.Pointer[string] // the answer for the next recipient
	lastTo   atomic.Value
	onMail   atomic.Pointer[func()] // runs once, before the server confirms a mail
}

func newPostbox(t *testing.T) *postbox {
	p := &postbox{t: t, mails: make(chan []byte, 100)}
	p.open("127.0.0.1:0")
	t.Cleanup(func() { p.listener.Close() })
	return p
}

func (p *postbox) open(address string) {
	p.listener = sim.MustListen(p.t, address)
	go smtptest.Serve(p.listener, func(to string) string {
		p.lastTo.Store(to)
		if answer := p.refusal.Swap(nil); answer != nil {
			return *answer
		}
		if to == "nobody@example.com" {
			return "550"
		}
		return "250"
	}, func(raw []byte) {
		if f := p.onMail.Swap(nil); f != nil {
			(*f)()
		}
		p.mails <- raw
	})
}

func (p *postbox) options() testcluster.Options {
	return options("mail.server="+p.listener.Addr().String(), "mail.tls=none", "mail.from=chat@shop.example", "listeners.web.advertise=wss://chat.shop.example/mqtt")
}

// letter is a decoded mail.
type letter struct {
	mail.Header
	subject, body string
}

// after lets time pass, and returns the mails since the last call, which must be n.
func (p *postbox) after(d time.Duration, n int) (all []letter) {
	p.t.Helper()
	sim.Sleep(p.t, d)
	for len(p.mails) > 0 {
		m, err := mail.ReadMessage(bytes.NewReader(<-p.mails))
		if err != nil {
			p.t.Fatal(err)
		}
		body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
		subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
		all = append(all, letter{m.Header, subject, string(body)})
	}
	if len(all) != n {
		p.t.Fatalf("%d mails, want %d: %v", len(all), n, all)
	}
	return all
}

func (l letter) token(name string) string {
	link := regexp.MustCompile(`\nhttps://chat\.shop\.example/support/panel/\?desk=shop(?:&lang=de)?#` +
		name + `=([\w.-]+)`)
	return append(link.FindStringSubmatch(l.body), "", "")[1]
}

func withMail(t *testing.T, f func(t *testing.T, s *deskShop, box *postbox)) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		box := newPostbox(t)
		f(t, openShop(t, testcluster.Start(t, box.options())), box)
	})
}

// code returns the code in a mail that confirms an address.
func (l letter) code() string { return regexp.MustCompile(`\b\d{6}\b`).FindString(l.body) }

// leaveAddress lets the visitor type an address, and then the code from its first mail.
func (c *deskTalk) leaveAddress(box *postbox, address string) {
	c.t.Helper()
	c.send(c.visitor, "contact", object{"email": address})
	c.send(c.visitor, "contact", object{"email": address, "code": box.after(2*time.Second, 1)[0].code()})
}

// answeredTalk returns a conversation whose visitor has left an address, and has not read Ann's answer. The site
// vouches for the address, so that the first mail has the answer.
func (s *deskShop) answeredTalk(address string) (*deskTalk, sentMail) {
	c := s.waitingTalk()
	s.call("admin", "PATCH /rooms/"+c.room.Room, object{"attributes": object{"customer_email": address}})
	c.send(c.visitor, "contact", object{"email": address, "name": "BUY PILLS", "lang": "de-AT"})
	c.claim("ann")
	return c, c.say("ann")
}

func (c *deskTalk) expectMailStatus(want any) {
	c.t.Helper()
	if state, _ := c.state(c.room, "mail"); state["status"] != want {
		c.t.Fatalf("the state of the mail is %v, want %v", state, want)
	}
}

func TestCorrectedAddressLogsTheStrangerOut(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		c, _ := s.answeredTalk("kim@wrong.example")
		link := box.after(mailAfter+time.Second, 1)[0].token("visitor")
		renew := func(token string) (login support.VisitorLogin) {
			s.check(json.Unmarshal([]byte(chat.MustRequest(t, s.node, token, "POST /support/shop/visitor", "{}")), &login))
			return login
		}
		expectRefusal := func(token, line, body, want string) {
			t.Helper()
			if code, _ := chat.Request(t, s.node, token, line, body).Code(); code != want {
				t.Errorf("%s: %q, want %s", line, code, want)
			}
		}
		first := renew(link)
		sim.Sleep(t, 5*time.Second)
		if next := renew(first.Token); next.ExpiresAt != first.ExpiresAt {
			t.Errorf("a renewal has moved the end from %d to %d", first.ExpiresAt, next.ExpiresAt)
		}
		expectRefusal(first.Token, "POST /auth/logout", `{"all":true}`, "forbidden")
		own := s.tokens[c.visitor]
		stranger := s.talkOf(c.room.Room, first.Token)
		if reason := stranger.publish("contact", object{"email": "eve@example.com"}); reason != 0x87 {
			t.Errorf("the stranger's address gets the reason code %#x", reason)
		}

		s.tokens[c.visitor] = own
		c.leaveAddress(box, "kim@example.com")
		for _, token := range []string{link, first.Token} {
			expectRefusal(token, "GET /rooms/"+c.room.Room+"/messages", "", "unauthenticated")
		}
		sim.Eventually(t, "the stranger is disconnected", func() bool { return !stranger.client.Alive() })
		c.say(c.visitor)
		c.say("ann")
		m := box.after(mailAfter+time.Second, 1)[0]
		if m.Get("To") != "<kim@example.com>" || renew(m.token("visitor")).Room != c.room.Room {
			t.Errorf("the next mail is %v", m)
		}
	})
}

func TestMissedAnswerIsMailedOnce(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		s.setState("settings", object{
			"name": "<b>Töpferei</b>\r\nBcc: eve@example.com", "email": "help@shop.example", "texts": object{"de": object{"mail.subject": "Antwort von {0}"}},
		})
		c, first := s.answeredTalk("kim@example.com")
		messages := " /rooms/" + c.room.Room + "/messages"
		s.call("ann", "POST"+messages+"?type=edit", object{"target": first.Seq, "data": object{"text": "<i>morgen</i>\n.\nfrüh"}})
		s.call("ann", fmt.Sprint("DELETE", messages, "/", c.say("ann").Seq), nil)
		s.call("ann", "POST"+messages, object{"ttl": 10, "data": object{"text": "from ann, briefly"}})
		c.send("ann", "text", object{"text": "second"})
		box.after(mailAfter-time.Second, 0)
		m := box.after(2*time.Second, 1)[0]
		if m.subject != "Antwort von <b>Töpferei</b> Bcc: eve@example.com" || m.Get("Bcc") != "" || m.Get("To") != "<kim@example.com>" ||
			m.Get("Reply-To") != "<help@shop.example>" || !strings.HasPrefix(m.Get("Content-Type"), "text/plain") {
			t.Errorf("the headers are %v", m.Header)
		}
		if !strings.HasPrefix(m.body, "ANN:\n<i>morgen</i>\n.\nfrüh\n\nANN:\nsecond\n\nRead") || strings.Contains(fmt.Sprint(m), "PILLS") {
			t.Errorf("the mail is %v", m)
		}
		c.expectMailStatus("sent")
		s.node.Restart()
		box.after(mailAfter, 0)

		open := func() chat.Reply {
			return chat.Request(t, s.node, m.token("visitor"), "POST /support/shop/visitor", "{}")
		}
		if r := open(); !strings.Contains(r.Body, c.room.Room) {
			t.Errorf("the link opens %v", r)
		}
		s.call("admin", "DELETE /rooms/"+c.room.Room, nil)
		if code, _ := open().Code(); code != "unauthenticated" {
			t.Errorf("after the erasure the link opens %v", open())
		}
	})
}

func TestAnswersThatAreNotMailed(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		for _, address := range []string{"BUY PILLS <kim@example.com>", `"BUY PILLS"@example.com`, "a@example.com, b@example.com", "a@example.com\r\nBcc: b@example.com"} {
			s.answeredTalk(address)
		}
		read, answer := s.answeredTalk("read@example.com")
		s.call(read.visitor, "POST /rooms/"+read.room.Room+"/read", object{"seq": answer.Seq})
		banned, _ := s.answeredTalk("banned@example.com")
		banned.change("ann", object{"status": "spam"})
		erased, _ := s.answeredTalk("erased@example.com")
		erased.change("ann", object{"status": "erase"})
		refused, _ := s.answeredTalk("nobody@example.com")

		s.setState("settings", object{"bot": "echo"}) // a bot can be made to repeat the visitor
		c := s.newTalk()
		c.leaveAddress(box, "victim@example.com")
		c.await(object{"status": "bot"}, object{"status": "bot"}, "echo:member")
		c.say("echo")
		box.after(mailAfter+time.Minute, 0)
		refused.expectMailStatus("failed")
	})
}

func TestMailboxHasADailyLimitAndCanUnsubscribe(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		for i := range 10 {
			s.answeredTalk(fmt.Sprintf("K.im+%d@example.com", i))
		}
		token := box.after(mailAfter+time.Second, 10)[0].token("unsubscribe")
		c, _ := s.answeredTalk("kim@example.com")
		s.answeredTalk("lee@example.com")
		box.after(mailAfter+time.Second, 1)
		c.expectMailStatus("limited")

		for _, try := range [][2]string{{token[:40], "not_found"}, {token[:32] + token[:32], "not_found"}, {token, ""}, {token, ""}} {
			if code, _ := chat.Request(t, s.node, "", "POST /support/shop/unsubscribe", s.encode(object{"token": try[0]})).Code(); code != try[1] {
				t.Errorf("unsubscribe with %s: %q", try[0], code)
			}
		}
		c.say("ann")
		box.after(time.Second, 0)
		c.expectMailStatus("unsubscribed")
	})
}

func TestAnswerOfARemovedAgentIsMailed(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		s.answeredTalk("kim@example.com")
		s.call("admin", "POST /rooms/desk/kick", object{"user": "ann"})

		s.setState("settings", object{"bot": "echo"}) // a former bot is no former agent
		c := s.newTalk()
		c.leaveAddress(box, "victim@example.com")
		c.await(object{"status": "bot"}, object{"status": "bot"}, "echo:member")
		c.say("echo")
		s.setState("settings", object{})
		if m := box.after(mailAfter+time.Second, 1)[0]; !strings.HasPrefix(m.body, "shop:\nfrom ann\n") {
			t.Errorf("the mail is %v", m)
		}
	})
}

func TestLinksHaveTheLanguageOfTheMail(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		s.answeredTalk("kim@example.com")
		if m := box.after(mailAfter+time.Second, 1)[0]; strings.Count(m.body, "?desk=shop&lang=de#") != 2 {
			t.Errorf("the mail is %v", m)
		}
		s.setState("settings", object{"texts": object{"pt-BR": object{"mail.open": "Abrir"}}})
		for language, want := range map[string]string{"pt-BR": "&lang=pt-BR#", "ko-PILLS": "&lang=ko#", "pills": "#"} {
			c := s.waitingTalk()
			c.send(c.visitor, "contact", object{"email": "lee@example.com", "lang": language})
			if m := box.after(2*time.Second, 1)[0]; !strings.Contains(m.body, "?desk=shop"+want) {
				t.Errorf("the mail for %s is %v", language, m)
			}
		}
	})
}

func TestConversationShowsAnUnsubscriptionAtOnce(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		c, _ := s.answeredTalk("kim@example.com")
		c.change("ann", object{"status": "closed"})
		token := box.after(2*time.Hour, 1)[0].token("unsubscribe")
		chat.MustRequest(t, s.node, "", "POST /support/shop/unsubscribe", s.encode(object{"token": token}))
		box.after(time.Second, 0)
		if state, _ := c.state(c.room, "mail"); !strings.Contains(s.encode(state["address"]), `"unsubscribed"`) {
			t.Errorf("the state of the mail is %v", state)
		}
	})
}

func TestTagOfAnAddressIsNotInTheMail(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		const address = "kim+BUY_PILLS@example.com"
		s.answeredTalk(address)
		m := box.after(mailAfter+time.Second, 1)[0]
		if fmt.Sprint(m.Header["To"]) != "[<kim@example.com>]" || strings.Contains(fmt.Sprint(m), "PILLS") || box.lastTo.Load() != address {
			t.Errorf("%s got %v", box.lastTo.Load(), m)
		}
	})
}

func TestRefusedRelayLosesNoMail(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		for _, answer := range []string{"554 5.7.1 Relay access denied", "550 relay not permitted", "530"} {
			box.refusal.Store(&answer)
			c, _ := s.answeredTalk("kim@example.com")
			box.after(mailAfter+time.Second, 0)
			c.expectMailStatus("delayed")
			box.after(time.Minute, 1)
		}
	})
}

func TestDeadMailServerDelaysOnlyMail(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		box.listener.Close()
		address := box.listener.Addr().String()
		silent := sim.MustListen(t, address)
		c, _ := s.answeredTalk("kim@example.com")
		box.after(mailAfter+time.Second, 0)
		began := time.Now()
		s.waitingTalk()
		sim.ExpectTime(t, "a ticket while the server hangs", began, 0, deskAtOnce)
		box.after(20*time.Second, 0)
		c.expectMailStatus("delayed")
		silent.Close()
		box.open(address)
		box.after(time.Minute, 1)
		c.expectMailStatus("sent")
	})
}

func TestOperatorsGetAMailAfterThreeMinutes(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		s.setState("settings", object{"email": "help@shop.example"})
		c := s.waitingTalk()
		c.send(c.visitor, "contact", object{"email": "kim@example.com", "name": "BUY PILLS"})
		s.waitingTalk().claim("bob")
		box.after(time.Second, 1) // the visitor's code
		box.after(3*time.Minute-2*time.Second, 0)
		c.await(object{}, object{"delayed": nil})
		m := box.after(2*time.Second, 1)[0]
		want := "A visitor of shop is waiting.\n\nRead the conversation and reply:\nhttps://chat.shop.example/support/inbox/?desk=shop#" + c.room.Room + "\n"
		if m.Get("To") != "<help@shop.example>" || m.body != want || c.status()["delayed"] != true {
			t.Errorf("status %v, mail %v", c.status(), m)
		}
		s.call("admin", "PATCH /users/cyd", object{"attributes": object{"email": "cyd@shop.example"}})
		s.waitingTalk()
		if m := box.after(3*time.Minute+time.Second, 1)[0]; m.Get("To") != "<cyd@shop.example>" {
			t.Errorf("the mail is %v", m)
		}
	})
}

// The first leader dies before the mail is due. The second is cut off before it can record the mail.
func TestKilledLeaderLosesNoMail(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		box := newPostbox(t)
		cluster := testcluster.StartCluster(t, 3, 0, box.options())
		first := cluster.Leader()
		c, _ := openShop(t, first).answeredTalk("kim@example.com")
		cluster.Kill(first)
		second := cluster.LeaderOf(first)
		first.Begin()
		box.onMail.Store(new(func() { cluster.Isolate(second) }))
		mails := box.after(mailAfter+20*time.Second, 2)
		if id := mails[0].Get("Message-ID"); id == "" || id != mails[1].Get("Message-ID") {
			t.Errorf("the repeat has another id: %v", mails)
		}
		c.expectMailStatus("sent")
		cluster.Heal()
	})
}
