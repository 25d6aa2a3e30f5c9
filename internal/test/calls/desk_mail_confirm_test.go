package calls

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

func (c *deskTalk) expectAddress(want object) {
	c.t.Helper()
	state, _ := c.state(c.room, "mail")
	if address, _ := state["address"].(object); !c.has(address, want) {
		c.t.Fatalf("the state of the mail is %v, want the address %v", state, want)
	}
}

func TestMistypedAddressGetsOnlyACode(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		c := s.waitingTalk()
		c.claim("ann")
		c.send(c.visitor, "contact", object{"email": "kim@wrong.example", "name": "BUY PILLS"})
		c.say("ann")
		first := box.after(time.Second, 1)[0]
		all := fmt.Sprint(first)
		if first.code() == "" || first.token("unsubscribe") == "" || first.token("visitor") != "" ||
			strings.Contains(all, "from ann") || strings.Contains(all, "PILLS") || strings.Contains(all, c.id) {
			t.Errorf("the first mail is %s", all)
		}
		s.node.Restart()
		box.after(2*mailAfter, 0)
		c.expectMailStatus("unconfirmed")

		// The code holds neither in another conversation nor for another address.
		stranger := s.waitingTalk()
		stranger.claim("bob")
		stranger.send(stranger.visitor, "contact", object{"email": "kim@wrong.example", "code": first.code()})
		box.after(time.Second, 1)
		stranger.expectAddress(object{"status": "sent", "wrong": true})
		wrong := c.send(c.visitor, "contact", object{"email": "kim@example.com", "code": first.code()})
		second := box.after(time.Second, 1)[0]
		c.expectAddress(object{"status": "sent", "wrong": true, "seq": wrong.Seq})

		c.send(c.visitor, "contact", object{"email": "kim@example.com", "code": second.code()})
		m := box.after(time.Second, 1)[0]
		if m.Get("To") != "<kim@example.com>" || !strings.Contains(m.body, "from ann") || m.token("visitor") == "" {
			t.Errorf("the mail after the confirmation is %v", m)
		}
		c.expectAddress(object{"status": "confirmed", "wrong": nil})
		c.expectMailStatus("sent")
	})
}

func TestVisitorAloneCausesThreeCodes(t *testing.T) {
	withMail(t, func(_ *testing.T, s *deskShop, box *postbox) {
		c := s.waitingTalk()
		for i, mails := range []int{1, 1, 1, 0, 0} {
			c.send(c.visitor, "contact", object{"email": fmt.Sprintf("victim%d@example.com", i)})
			box.after(time.Second, mails)
		}
		c.claim("ann")
		c.say("ann")
		box.after(mailAfter+time.Second, 1)
		c.expectMailStatus("unconfirmed")
	})
}

func TestRefusedCodeIsSentAgainOnRequest(t *testing.T) {
	withMail(t, func(_ *testing.T, s *deskShop, box *postbox) {
		c, address := s.waitingTalk(), object{"email": "kim@example.com"}
		box.refusal.Store(new("550"))
		c.send(c.visitor, "contact", address)
		box.after(time.Second, 0)
		c.send(c.visitor, "contact", object{"email": "kim@example.com", "code": "guess"})
		box.after(time.Minute, 0)
		c.expectAddress(object{"status": "failed"})

		// Only a refusal allows another code.
		for _, mails := range []int{1, 0} {
			again := c.send(c.visitor, "contact", address)
			box.after(time.Second, mails)
			c.expectAddress(object{"status": "sent", "seq": again.Seq})
		}
	})
}

func TestVisitorReturnsTheNextDay(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		c := s.waitingTalk()
		c.leaveAddress(box, "kim@example.com")
		c.claim("ann")
		c.say("ann")
		box.after(mailAfter+time.Second, 1)
		c.change("ann", object{"status": "closed"})
		c.await(nil, object{"status": "closed"})

		s.node.Stop()
		sim.Sleep(t, 25*time.Hour)
		s.node.Restart()
		s.tokens = map[string]string{c.visitor: c.token(c.visitor)} // The agents log in again.
		box.after(mailAfter, 0)

		// The token, the conversation and the confirmed address are those of yesterday.
		c.say(c.visitor)
		c.await(object{"status": "waiting"}, object{"status": "waiting", "place": 1})
		c.claim("bob")
		c.say("bob")
		m := box.after(mailAfter+time.Second, 1)[0]
		if !strings.Contains(m.body, "from bob") || strings.Contains(m.body, "from ann") {
			t.Errorf("the mail of the second day is %v", m)
		}
	})
}
