package walk

import (
	"cmp"
	"slices"
	"time"

	"github.com/madang-chat/madang/protocol/topic"
)

// clockTolerance covers the coarse clock of a node, and times in whole seconds.
const clockTolerance = 1500 * time.Millisecond

// expiry returns when the ttl of a call has certainly passed, or the zero time.
func (c *call) expiry() time.Time {
	if ttl := c.params.number("ttl"); ttl > 0 {
		return time.Now().Add(time.Duration(ttl)*time.Second + clockTolerance)
	}
	return time.Time{}
}

func callWithoutLogin(c *call) {
	c.caller = &item{kind: guestToken, ns: c.ns, user: "nobody"}
	c.caller.login = c.caller
}

func keepRegisterToken(c *call) {
	c.keep(item{kind: registerToken, secret: c.result().text("token")})
}

func chooseNewUser(c *call) {
	free := filter(userNames, func(name string) bool { return c.space().accounts[name].owner == 0 })
	c.user = cmp.Or(pick(c, free...), c.user)
	c.params["user"] = c.user
	tokens := filter(c.items, func(it *item) bool { return it.kind == registerToken && it.ns == c.ns })
	if len(tokens) > 0 && c.oneIn(3) {
		callWithoutLogin(c)
		c.item = pick(c, tokens...)
		c.params["token"] = c.item.secret
	}
}

func recordPassword(c *call) {
	if _, isWaiting := c.space().deletions[c.user]; isWaiting {
		c.violate(c.name+" takes a name whose deletion waits for a hold", "%s/%s", c.ns, c.user)
	}
	c.changeAccount(c.user, func(a *account) { a.password = c.params.text("password") })
	c.endPasswordLinks(c.user)
	c.logIn(c.user)
}

func chooseChange(c *call) {
	if c.caller.isAdmin() && c.oneIn(2) {
		c.params["disabled"] = c.oneIn(3)
		return
	}
	c.params["password"] = values["password"](c)
	if c.caller.user == c.user {
		c.params["old_password"] = c.space().accounts[c.user].password
	}
}

func recordChange(c *call) {
	c.ownerOf(c.user)
	if c.params["disabled"] == true {
		c.endEverythingOf(c.user, loggedOut)
	}
	if c.params["password"] != nil {
		c.endLogins(c.user, loggedOut, func(it *item) bool { return it.login != c.caller.login })
		recordPassword(c)
	}
}

func recordUserDeletion(c *call) {
	owner := c.ownerOf(c.user)
	c.endEverythingOf(c.user, userDeleted)
	c.endItems(makerDeleted, func(it *item) bool { return it.maker == owner })
	if _, isWaiting := c.space().deletions[c.user]; !isWaiting {
		c.space().deletions[c.user] = deletion{owner, c.params["mode"] == "erase"}
	}
	c.continueDeletion(c.user)
}

// continueDeletion records what the deletion of a user has done, which is all but the rooms that it reports as held.
func (s scene) continueDeletion(user string) {
	d, skipped := s.space().deletions[user], s.awaitDeletion(user)
	s.note("  the deletion of %s waits for %v", user, skipped)
	s.endTexts(userDeleted, func(t text) bool { return t.writer == d.owner && t.audience == nobodyElse })
	if d.isErasure {
		s.endTexts(erased, func(t text) bool { return t.writer == d.owner && !slices.Contains(skipped, t.room) })
	}
	s.changeTexts(func(_ string, t *text) {
		if topic.InDirect(t.room, user) {
			t.formerOwners = append(slices.Clone(t.formerOwners), user)
		}
		t.addressees = filter(t.addressees, func(other string) bool { return other != user })
	})
	for _, r := range s.space().rooms {
		delete(r.members, user)
		delete(r.lastTurn, user) // a mute stays with the name
	}
	if own := "dm~" + user + "~" + user; !slices.Contains(skipped, own) {
		s.forgetRoom(own)
	}
	delete(s.space().accounts, user)
	if len(skipped) == 0 {
		delete(s.space().deletions, user)
	}
}

func (s scene) endPasswordLinks(user string) {
	s.endItems(replaced, func(it *item) bool { return it.kind == passwordLink && it.user == user })
}

func keepPasswordLink(c *call) {
	if c.params["reset"] != true && (c.user == admin || c.space().accounts[c.user].owner != 0) {
		c.violate("an invitation hands out the account of another person", "%s/%s", c.ns, c.user)
	}
	c.endPasswordLinks(c.user)
	c.keep(item{
		kind: passwordLink, secret: c.result().text("token"), user: c.user, holder: c.ownerOf(c.user),
		maker: c.ownerOf(c.caller.user), expiresAt: c.expiry(),
	})
	if c.params["rooms"] != nil {
		recordInvitation(c)
	}
}

func choosePasswordLink(c *call) {
	c.item = cmp.Or(pick(c, c.usable(ofKind(passwordLink))...), pick(c, filter(c.items, ofKind(passwordLink))...))
	c.params["token"] = "none"
	if c.item != nil {
		c.ns, c.user, c.params["token"] = c.item.ns, c.item.user, c.item.secret
	}
	callWithoutLogin(c)
}

func recordUsedLink(c *call) {
	c.endings[c.item] = used
	c.endEverythingOf(c.user, loggedOut)
	recordPassword(c)
}

func recordClaim(c *call) {
	claimed := marksIn(c.response.body)
	c.changeTexts(func(mark string, t *text) {
		if t.isOneTime && slices.Contains(claimed, mark) {
			t.endedBy = used
		}
	})
}
