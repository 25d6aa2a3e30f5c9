package calls

import (
	"bytes"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/chat/support"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// mailErrors counts the errors about mail in a node's log. Each opens the alert error.
type mailErrors struct{ atomic.Int32 }

func (e *mailErrors) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("ERROR")) && bytes.Contains(line, []byte("mail")) {
		e.Add(1)
	}
	return len(line), nil
}

func withMailErrors(t *testing.T, f func(t *testing.T, s *deskShop, box *postbox, logged *mailErrors)) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		box, logged := newPostbox(t), &mailErrors{}
		o := box.options()
		o.Log = logged
		f(t, openShop(t, testcluster.Start(t, o)), box, logged)
	})
}

func TestOnlyABadAddressEndsAMail(t *testing.T) {
	withMailErrors(t, func(t *testing.T, s *deskShop, box *postbox, logged *mailErrors) {
		for _, c := range []struct {
			response, status string
			errors           int32
		}{
			{"504 5.5.2 <n1>: Helo command rejected", "delayed", 1},
			{"550 5.1.0 <chat@shop.example>: unknown", "delayed", 1},
			{"550 Sender verify failed", "delayed", 1},
			{"550 5.4.5 Daily quota exceeded", "delayed", 1},
			{"552 No space", "delayed", 1},
			{"450 4.7.1 Try later", "delayed", 0},
			{"550 5.1.1 Unknown in the relay table", "failed", 0},
			{"550 <sender@example.com> is unknown", "failed", 0},
		} {
			box.refusal.Store(&c.response)
			talk, _ := s.answeredTalk("sender@example.com")
			box.after(mailAfter+time.Second, 0)
			if got := logged.Swap(0); got != c.errors {
				t.Errorf("%s: %d errors in the log, want %d", c.response, got, c.errors)
			}
			talk.expectMailStatus(c.status)
			if c.status == "delayed" {
				box.after(time.Minute, 1)
			}
		}
	})
}

func TestDeadMailServerOpensAnAlert(t *testing.T) {
	withMailErrors(t, func(t *testing.T, s *deskShop, box *postbox, logged *mailErrors) {
		box.listener.Close()
		s.answeredTalk("kim@example.com")
		box.after(mailAfter+time.Minute+time.Second, 0)
		early := logged.Load()
		box.after(time.Minute, 0)
		if early != 0 || logged.Load() != 1 {
			t.Errorf("%d errors after two tries and %d after three, want 0 and 1", early, logged.Load())
		}
	})
}

func TestSlowServerGetsAMailOnce(t *testing.T) {
	withMail(t, func(_ *testing.T, s *deskShop, box *postbox) {
		checked := make(chan struct{})
		box.onMail.Store(new(func() { <-checked }))
		c, _ := s.answeredTalk("kim@example.com")
		box.after(mailAfter+9*time.Minute, 0)
		close(checked)
		box.after(time.Second, 1)
		c.expectMailStatus("sent")
	})
}

func TestMailsArePlainTextInOneThread(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		c, _ := s.answeredTalk("kim@example.com")
		first := box.after(mailAfter+time.Second, 1)[0]
		c.send("ann", "text", object{"text": "> Where?\n\n**Here**: [the map](https://shop.example/a_b_)"})
		c.send("ann", "order", object{"title": "Order 7", "id": 7})
		m := box.after(mailAfter+time.Second, 1)[0]
		const want = "ANN:\n> Where?\n\nHere: the map <https://shop.example/a_b_>\n\nANN:\nOrder 7\n(a message that"
		if !strings.HasPrefix(m.body, want) {
			t.Errorf("the mail is %s", m.body)
		}
		id, thread := m.Get("Message-ID"), m.Get("References")
		if !strings.HasSuffix(id, "@shop.example>") || id == first.Get("Message-ID") ||
			!strings.HasSuffix(thread, "@shop.example>") || thread != first.Get("References") {
			t.Errorf("the headers are %v and %v", first.Header, m.Header)
		}
	})
}

func TestCustomerGetsMailAtTheSignedAddress(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		box, secret := newPostbox(t), strings.Repeat("s", 32)
		o := box.options()
		o.File = writeDeskFile(t, fmt.Sprintf("support: [{namespace: shop, identity_secret_file: %q}]",
			writeDeskFile(t, secret)))
		s := openShop(t, testcluster.Start(t, o))
		logIn := func(email any) *deskTalk {
			claims := jwt.MapClaims{"sub": "c42", "email": email, "exp": time.Now().Add(time.Hour).Unix()}
			identity, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(secret))
			s.check(err)
			var login support.VisitorLogin
			chat.Post(t, s.node, "/support/shop/visitor", "", s.encode(object{"identity": identity}), &login)
			return s.talkOf(login.Room, login.Token)
		}
		c := logIn("max@example.com")
		c.say(c.visitor)
		c.await(object{"status": "waiting"}, object{"status": "waiting"})
		c.claim("ann")
		expectMailTo := func(want string) {
			t.Helper()
			c.say("ann")
			if got := box.after(mailAfter+time.Second, 1)[0].Get("To"); got != "<"+want+">" {
				t.Errorf("the mail goes to %s, want %s", got, want)
			}
		}
		expectMailTo("max@example.com")
		logIn("new@example.com")
		logIn(nil)
		expectMailTo("new@example.com")
		logIn("")
		c.say("ann")
		box.after(mailAfter+time.Second, 0)
		c.leaveAddress(box, "typed@example.com")
		box.after(2*time.Second, 1)
		logIn("third@example.com")
		expectMailTo("typed@example.com")
	})
}
