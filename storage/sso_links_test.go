package storage

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

var linkAdmin = command.Actor{User: "root", Admin: true}

// invite gives a user a password and a link that is valid for a minute.
func (l *testLog) invite(user string) {
	l.done(&command.PutUser{Key: someone(user), By: linkAdmin, Hash: new("h")})
	l.done(&command.PutUser{Key: someone(user), By: linkAdmin, Link: []byte(user), LinkTTL: 60_000})
}

func redeem(user, subject string) *command.SSOLogin {
	return &command.SSOLogin{
		Key: someone(user), Issuer: "i", Subject: subject, Nonce: "link", Link: []byte(user), Unlinked: "id=" + subject,
	}
}

func signOn(user, issuer, subject string) *command.SSOLogin {
	return &command.SSOLogin{Key: someone(user), Issuer: issuer, Subject: subject, Nonce: "later"}
}

func logWithInvitations(t *testing.T, users ...string) *testLog {
	t.Helper()
	l := newLog(t, openOn(t, vfs.NewMem()))
	t.Cleanup(func() { _ = l.s.Close() })
	l.boot("a")
	l.raise(since.Newest)
	for _, user := range users {
		l.invite(user)
	}
	return l
}

// Nodes may propose any of these commands before they have applied the previous one.
func TestApplyDecidesWhoGetsALink(t *testing.T) {
	l := logWithInvitations(t, "ann", "bob")
	l.done(signOn("id=3", "i", "3"))
	l.expectOutcome(command.Conflict, redeem("ann", "3"))
	l.done(redeem("ann", "1"))
	l.expectOutcome(command.NotFound, redeem("ann", "2"))
	l.expectOutcome(command.Conflict, redeem("bob", "1"))
	l.expectOutcome(command.Outdated, signOn("id=1", "i", "1"))
	l.expectOutcome(command.Conflict, signOn("ann", "another issuer", "1"))
	l.done(signOn("ann", "i", "1"))

	l.done(&command.DeleteUser{Key: someone("ann"), By: linkAdmin, Mode: command.Erase})
	l.expectOutcome(command.Outdated, signOn("id=1", "i", "1"))
	l.now += 60_000
	l.expectOutcome(command.NotFound, redeem("bob", "1"))
	l.invite("bob")
	l.done(redeem("bob", "1"))
}

func TestRestoreKeepsALaterLink(t *testing.T) {
	restored, later := logWithInvitations(t, "ann"), logWithInvitations(t, "ann")
	login := redeem("ann", "1")
	login.Admin = true
	later.done(login)
	if err := restored.s.KeepRevocations(later.s); err != nil {
		t.Fatal(err)
	}
	u, err := restored.s.User("chat", "ann")
	if err != nil || u.Hash != "" || u.Link != nil || u.SSO == nil || u.SSO.Admin {
		t.Errorf("ann is %+v, %v", u, err)
	}
	if linked, err := restored.s.LinkedSubject("chat", "i", "1"); err != nil || linked == nil || linked.User != "ann" {
		t.Errorf("the subject leads to %v, %v", linked, err)
	}
}
