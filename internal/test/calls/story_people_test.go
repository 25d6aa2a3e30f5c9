package calls

import (
	"bytes"
	"io"
	"mime/quotedprintable"
	"net/mail"
	"regexp"
	"time"
)

// keepToken keeps the token of a result for later calls, and returns its user.
func (s *story) keepToken(result raw) string {
	user := storyTextOf(result, "user")
	s.tokens[user] = storyTextOf(result, "token")
	return user
}

func (s *story) logIn(user string) {
	s.tokens[user] = storyTextOf(s.call(nobody, "login", `{"user":%q,"password":"correct horse"}`, user), "token")
}

func (s *story) register() {
	s.call(nobody, "user.register", `{"user":"ann","password":"correct horse","name":"Ann"}`)
	login := s.call(nobody, "login", `{"user":"ann","password":"correct horse","device":"phone"}`)
	s.call(nobody, "renew", `{"renewal":%s,"rotate":true}`, field(login, "renewal"))
	s.logIn("admin")
	s.call("admin", "register_token", `{"user":"bob","ttl":3600}`)
	s.call("admin", "user.register", `{"user":"bob","name":"Bob"}`)
	link := field(s.call("admin", "password.link", `{"user":"cat","new":true,"name":"Cat"}`), "token")
	s.call(nobody, "password.check", `{"token":%s}`, link)
	s.call(nobody, "password.set", `{"token":%s,"password":"correct horse"}`, link)
	for _, user := range []string{"ann", "bob", "cat", "dan"} {
		s.logIn(user)
	}
	s.call("ann", "whoami", `{}`)
	s.call("ann", "auth.renew", `{"token":%q}`, s.tokens["ann"])
	s.call("ann", "session.set", `{"focus":["club"],"backlog":100}`)
	s.call("ann", "user.set", `{"user":"ann","attributes":{"bio":"by the sea"}}`)
	s.call("admin", "user.set", `{"user":"ann","attributes":{"level":7}}`)
	s.call("bob", "user.get", `{"user":"ann"}`)
	s.call("bob", "user.search", `{"q":"an"}`)
	s.call("bob", "profiles", `{"users":["ann","zoe"]}`)
}

// invite makes the notices about rooms. The reader must keep each room, so Cat loses them.
func (s *story) invite() {
	const team, catInTeam = `{"room":"team"}`, `{"room":"team","user":"cat"}`
	others := s.tokens["cat"]
	s.logIn("cat") // endLogins removes the tablet, which revokes the token that it has used
	s.connect("cat", "tablet", "chat/users/cat/inbox", "chat/me/rooms")
	s.tokens["cat"] = others
	s.call("ann", "room.create", `{"room":"team","kind":"private","name":"Team","members":["cat"]}`)
	s.call("ann", "mod.kick", catInTeam)
	s.call("ann", "room.invite", catInTeam)
	s.call("ann", "mod.ban", `{"room":"team","user":"cat","seconds":60,"reason":"late"}`)
	s.call("ann", "mod.unban", catInTeam)
	s.call("ann", "room.invite", catInTeam)

	s.call("admin", "namespace.set", `{"accept_invitations":true}`)
	s.call("ann", "namespace.get", `{}`)
	s.call("ann", "room.invite", `{"room":"team","user":"bob","reason":"We need a fourth"}`)
	s.call("ann", "room.invitations", team)
	s.call("bob", "invitations.list", `{}`)
	s.call("bob", "inbox", `{"limit":1}`)
	s.call("bob", "inbox.read", `{"seq":1}`)
	s.call("bob", "invitations.remove", team)
	s.call("admin", "namespace.set", `{"accept_invitations":false}`)
	s.call("ann", "room.delete", team)
}

func (s *story) limitHistory() {
	s.call("admin", "retention.set", `{"count":2}`)
	s.call("admin", "retention.get", `{}`)
	s.call("admin", "retention.withdraw", `{}`)
	s.call("admin", "retention.set", `{"count":2}`)
	s.call("admin", "retention.confirm", `{"id":%d}`, s.node.Store().Retentions().Waiting("chat").ID)
	s.call("admin", "retention.set", `{"default":true}`) // before the leader's next pass
}

func (s *story) addContacts() {
	s.call("ann", "contacts.add", `{"user":"bob"}`)
	s.call("bob", "contacts.add", `{"user":"ann"}`)
	s.call("ann", "contacts.list", `{}`)
	s.call("bob", "contacts.add", `{"user":"cat"}`)
	s.call("cat", "contacts.add", `{"user":"bob"}`)
	s.call("cat", "contacts.remove", `{"user":"bob"}`)
	s.call("bob", "contacts.remove", `{"user":"cat"}`)
	s.call("bob", "blocks.add", `{"user":"dan"}`)
	s.call("bob", "blocks.list", `{}`)
	s.call("bob", "blocks.remove", `{"user":"dan"}`)
}

func (s *story) useDevices() {
	s.call("bob", "settings.set", `{"settings":{"theme":"dark"}}`)
	s.call("bob", "settings.get", `{}`)
	s.call("ann", "devices.push", `{"device":"phone","provider":"fcm","token":%q}`, s.outside.push.Token("phone"))
	s.call("ann", "push.get", `{}`)
	s.call("ann", "push.send", `{"user":"ann","title":"Your order","body":"The parcel is on its way."}`)
	s.call("ann", "keys.set", `{"device":"phone","keys":{"x25519":"3p7b"}}`)
	s.call("ann", "keys.upload", `{"device":"phone","packages":["AAEAAQ"]}`)
	s.call("bob", "keys.get", `{"user":"ann"}`)
	s.call("bob", "keys.claim", `{"user":"ann","device":"phone"}`)
	s.call("ann", "signal", `{"user":"bob","device":"phone","data":{"offer":"video"}}`)
	s.call("ann", "devices.list", `{}`)
	s.call("admin", "devices.listOf", `{"user":"ann"}`)
}

// askSupport lets a visitor leave before the reply, and unsubscribe from the mail that brings it.
func (s *story) askSupport() {
	s.logIn("shop/admin")
	s.call("shop/admin", "room.join", `{"room":"desk"}`)
	s.call(nobody, "support.get", `{"desk":"shop"}`)
	login := s.call(nobody, "support.visitor", `{"desk":"shop"}`)
	visitor, room := s.keepToken(login), storyTextOf(login, "room")
	s.connect(visitor, "browser", "shop/rooms/"+room+"/msg/+", "shop/rooms/"+room+"/state/+")
	s.publish(visitor, "shop/rooms/"+room+"/send", "Where is my parcel?")
	s.publish(visitor, "shop/rooms/"+room+"/send/contact", `{"email":"mia@example.com"}`)
	s.connectionOf(visitor).Disconnect()
	s.post("shop/admin", room, `"data":{"text":"It arrives today"}`)
	s.wait(3 * time.Minute)
	s.call(nobody, "support.unsubscribe", `{"desk":"shop","token":%q}`, s.unsubscribeToken())
}

func (s *story) unsubscribeToken() []byte {
	content := s.outside.lastMail.Load()
	if content == nil {
		s.t.Error("the desk has sent no mail")
		return nil
	}
	message, err := mail.ReadMessage(bytes.NewReader(*content))
	must(s.t, err)
	text, err := io.ReadAll(quotedprintable.NewReader(message.Body))
	must(s.t, err)
	found := regexp.MustCompile(`unsubscribe=([\w-]+)`).FindSubmatch(text)
	if found == nil {
		s.t.Errorf("the mail has no link to unsubscribe: %s", text)
		return nil
	}
	return found[1]
}

// deleteUsers deletes two writers, which rewrites their entries. They leave first, because a live reader gets the
// event "left" of a deletion with or without the name, depending on the speed of its delivery.
func (s *story) deleteUsers() {
	for _, c := range []struct{ user, mode string }{{"eve", "anonymise"}, {"fay", "erase"}} {
		s.call("admin", "user.register", `{"user":%q}`, c.user)
		s.logIn(c.user)
		s.call(c.user, "room.join", `{"room":"cafe"}`)
		s.call(c.user, "contacts.add", `{"user":"bob"}`)
		s.post(c.user, "cafe", `"data":{"text":"Goodbye, and %s me"},"mentions":["bob"]`, c.mode)
		s.call(c.user, "user.export", `{"user":%q}`, c.user)
		s.call(c.user, "room.leave", `{"room":"cafe"}`)
		s.call("admin", "user.delete", `{"user":%q,"mode":%q}`, c.user, c.mode)
	}
}

func (s *story) endLogins() {
	s.call("cat", "devices.kick", `{"device":"tablet"}`)
	s.call("admin", "devices.kickOf", `{"user":"bob","device":"laptop"}`)
	s.call("cat", "devices.kickAll", `{"except":"phone"}`)
	s.call("admin", "devices.kickAllOf", `{"user":"cat"}`)
	s.call("ann", "logout", `{"device":"phone"}`)
}
