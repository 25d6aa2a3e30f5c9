//go:build real && linux

package calls

import (
	"crypto/tls"
	"errors"
	"net/smtp"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestPostfix sends mails through a real Postfix. Its stories take three minutes: a desk mails an answer after two, and
// repeats a refused mail after one more.
func TestPostfix(t *testing.T) {
	if os.Getenv("MADANG_TEST_SERVICES") == "" || os.Geteuid() != 0 {
		t.Skip("SKIPPED: make test-services runs this test, as root")
	}
	for name, story := range map[string]func(*testing.T){
		"strict checks":           postfixIsStrict,
		"recipients":              postfixChecksRecipients,
		"refused sender":          postfixRefusesTheSender,
		"sender without a domain": postfixNeedsAFullSender,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			story(t)
		})
	}
}

// postfixIsStrict shows that the other stories pass real checks.
func postfixIsStrict(t *testing.T) {
	p := startPostfix(t, "")
	for _, c := range []struct{ greeting, to, want string }{
		{"n1", "kim@example.com", "need fully-qualified hostname"},
		{"n1.shop.example", "kim@other.example", "Relay access denied"},
	} {
		client, err := smtp.Dial(p.address)
		p.check(err)
		p.check(errors.Join(
			client.Hello(c.greeting), client.StartTLS(&tls.Config{InsecureSkipVerify: true}), client.Mail("chat@shop.example")))
		if err := client.Rcpt(c.to); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
		p.check(client.Quit())
	}
}

func postfixChecksRecipients(t *testing.T) {
	p := startPostfix(t, "max@example.com 552 5.2.2 Mailbox is full") // the response of a quota service
	s, logged := p.openShop("chat@shop.example")
	sent, _ := s.answeredTalk("kim+shop@example.com")
	const text = "안녕하세요\n.\nafter the dot"
	sent.send("ann", "text", object{"text": text})
	missing, _ := s.answeredTalk("nobody@example.com")
	full, _ := s.answeredTalk("max@example.com")
	sent.awaitMailStatus("sent")
	missing.awaitMailStatus("failed")
	full.awaitMailStatus("delayed")
	p.write("refusals", "")
	full.awaitMailStatus("sent")

	p.expectOne("max", "", nil)
	m := p.expectOne("kim", "", map[string]string{
		"Return-Path": "<chat@shop.example>", "X-Original-To": "kim+shop@example.com", "To": "<kim@example.com>",
		"Message-ID": "@shop.example>", "References": "@shop.example>", "Auto-Submitted": "auto-generated",
		"List-Unsubscribe": "<https://chat.shop.example/", "Received": "SMTPS id",
	})
	if !strings.Contains(m.body, text) || m.token("visitor") == "" {
		t.Errorf("the mail is %s", m.body)
	}
	p.expectAlert()
	if tries := strings.Count(p.log(), "User unknown"); tries != 1 || logged.Load() != 1 {
		t.Errorf("%d tries for the missing mailbox and %d errors, want 1 and that of the quota", tries, logged.Load())
	}
}

func postfixRefusesTheSender(t *testing.T) {
	p := startPostfix(t, "chat@shop.example 550 5.1.1 Unknown account") // Postfix says so at RCPT, with another code
	s, _ := p.openShop("chat@shop.example")
	c, _ := s.answeredTalk("kim@example.com")
	c.awaitMailStatus("delayed")
	p.write("refusals", "")
	c.awaitMailStatus("sent")
	p.expectOne("kim", "", nil)
	p.expectAlert()
}

func postfixNeedsAFullSender(t *testing.T) {
	p := startPostfix(t, "")
	s, _ := p.openShop("chat@shop")
	c, _ := s.answeredTalk("kim@example.com")
	c.awaitMailStatus("delayed")
	awaitSlowly(t, "the second try", func() bool { return strings.Count(p.log(), "need fully-qualified address") == 2 })
	c.expectMailStatus("delayed")
	p.expectAlert()
}

// openShop starts a node whose desk and alerts use the server.
func (p *postfix) openShop(from string) (*deskShop, *mailErrors) {
	o, logged := options(
		"mail.server="+p.address, "mail.ca_file="+p.caFile, "mail.from="+from,
		"alerts.mail.server="+p.address, "alerts.mail.ca_file="+p.caFile, "alerts.mail.from=madang@shop.example",
		"alerts.mail.to=ops@example.com", "listeners.web.advertise=wss://chat.shop.example/mqtt",
	), new(mailErrors)
	o.Log = logged
	return openShop(p.t, testcluster.Start(p.t, o)), logged
}

// expectOne returns the only mail about a subject, whose headers must contain the given texts.
func (p *postfix) expectOne(mailbox, subject string, headers map[string]string) letter {
	p.t.Helper()
	all := p.mails(mailbox, subject)
	if len(all) != 1 {
		p.t.Errorf("%s has %d mails about %q, want 1", mailbox, len(all), subject)
	}
	for name, want := range headers {
		if got := all[0].Get(name); !strings.Contains(got, want) {
			p.t.Errorf("the header %s for %s is %q, want %q in it", name, mailbox, got, want)
		}
	}
	return all[0]
}

func (p *postfix) expectAlert() {
	p.t.Helper()
	p.expectOne("ops", "firing: error", map[string]string{
		"From": "madang@shop.example", "To": "ops@example.com", "Auto-Submitted": "auto-generated",
		"Message-ID": "@shop.example>", "References": "@shop.example>",
	})
}

func (c *deskTalk) awaitMailStatus(want string) {
	c.t.Helper()
	awaitSlowly(c.t, "the mail is "+want, func() bool {
		state, _ := c.state(c.room, "mail")
		return state["status"] == want
	})
}

// awaitSlowly waits for a state that comes after the desk's delay.
func awaitSlowly(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for late, tick := time.After(mailAfter+sim.Patience), time.Tick(100*time.Millisecond); !ok(); {
		select {
		case <-tick:
		case <-late:
			t.Fatalf("not in time: %s", what)
		}
	}
}
