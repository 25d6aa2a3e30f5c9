package calls

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage/command"
)

func (c *deskTalk) awaitErased() {
	c.t.Helper()
	sim.Eventually(c.t, "the room, the ticket, the notes and the visitor are gone", func() bool {
		u, err := c.node.Store().User(ns, c.visitor)
		c.check(err)
		return !c.exists() && c.ticket() == nil && len(c.records("note")) == 0 && u != nil && u.Deleted == command.Erase
	})
}

func TestErase(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		other := s.waitingTalk()
		for name, erase := range map[string]func(c *deskTalk){
			"an open ticket": func(c *deskTalk) { c.change("ann", object{"status": "erase"}) },
			"without a ticket": func(c *deskTalk) {
				c.change("ann", object{"status": "closed"})
				c.await(nil, object{"status": "closed"})
				c.change("ann", object{"status": "erase"})
			},
			"an admin deletes the room": func(c *deskTalk) { c.call("admin", "DELETE /rooms/"+c.room.Room, nil) },
			"an admin erases the user":  func(c *deskTalk) { c.call("admin", "DELETE /users/"+c.visitor+"?mode=erase", nil) },
		} {
			sim.Step(t, name, func(*testing.T) {
				c := s.waitingTalk()
				c.claim("ann")
				c.note("first")
				c.note(strings.Repeat("more than the search covers ", 80))
				other.note("like " + c.id)
				erase(c)
				c.awaitErased()
			})
		}
		other.expectRecords("note", object{}, object{}, object{}, object{})
	})
}

// The erased operator has written the duty and a ticket last.
func TestErasedOperatorLeavesTheDeskOfOthers(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		c := s.waitingTalk()
		c.claim("ann")
		c.change("bob", object{"status": "open"})
		s.call("bob", "PUT /rooms/desk/state/duty", object{"data": object{"ann": true, "bob": true}})
		s.call("admin", "DELETE /users/bob?mode=erase", nil)
		sim.Eventually(t, "the deletion is complete", func() bool {
			left, err := s.node.Store().Deletions(1)
			return err == nil && len(left) == 0
		})
		if duty, _ := s.state(deskRoom, "duty"); duty["ann"] != true || !s.has(c.ticket(), object{"status": "open", "operator": "ann"}) {
			t.Errorf("the duty is %v, and the ticket %v", duty, c.ticket())
		}
	})
}

func TestErasureFindsEditedNotes(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		c := s.waitingTalk()
		var note sentMail
		body := object{"data": object{"conversation": c.id, "text": "SECRET"}}
		s.check(json.Unmarshal([]byte(s.call("ann", "POST /rooms/desk/messages?type=note", body)), &note))
		s.call("ann", "POST /rooms/desk/messages", object{"type": "edit", "target": note.Seq, "data": object{"text": "SECRET too"}})
		c.change("ann", object{"status": "erase"})
		c.awaitErased()
		if log := s.call("ann", "GET /rooms/desk/messages?view=log", nil); strings.Contains(log, "SECRET") {
			t.Errorf("the desk still has the note: %s", log)
		}
	})
}

func TestDeletedUsers(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		closed, open := s.waitingTalk(), s.waitingTalk()
		closed.claim("bob")
		closed.change("bob", object{"status": "closed"})
		closed.await(nil, object{"operator": object{"id": "bob", "name": "BOB"}})
		open.claim("bob")
		s.call("admin", "DELETE /users/bob?mode=erase", nil)
		closed.await(nil, object{"status": "closed", "operator": nil})
		open.await(object{"status": "waiting", "operator": nil}, object{"status": "waiting", "operator": nil})

		s.call("admin", "DELETE /users/"+open.visitor+"?mode=anonymise", nil)
		open.await(nil, object{"status": "closed"})
		open.expectRecords("closed", object{"answered": nil})
		if history := s.call("admin", "GET /rooms/"+open.room.Room+"/messages", nil); !strings.Contains(history, "from visitor.") {
			t.Errorf("the anonymised conversation has lost its text: %s", history)
		}
	})
}

func TestSilentConversationsExpire(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		o := options()
		o.File = writeDeskFile(t, "support: [{namespace: shop, keep: 1h2m}]")
		s := openShop(t, testcluster.Start(t, o))
		began := time.Now()
		empty, waiting, closed, active := s.newTalk(), s.waitingTalk(), s.waitingTalk(), s.waitingTalk()
		waiting.note("a note")
		closed.change("ann", object{"status": "closed"})
		sim.Sleep(t, time.Minute)
		active.say(active.visitor)
		s.node.Restart() // the deadlines follow from the store

		for _, step := range []struct {
			after time.Duration
			talks []*deskTalk
		}{{time.Hour, []*deskTalk{empty}}, {62 * time.Minute, []*deskTalk{waiting, closed}}} {
			sim.Sleep(t, time.Until(began.Add(step.after-time.Second)))
			for _, c := range step.talks {
				c.awaitErased()
				sim.ExpectTime(t, "the end of a conversation", began, step.after, step.after+2*time.Second)
			}
		}
		active.await(object{"status": "waiting"}, object{"place": 1})
		closed.expectRecords("closed", object{"status": "closed"})
	})
}

func TestLeaderWithAShorterKeepErasesNothing(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		o := options()
		o.File = writeDeskFile(t, "support: [{namespace: shop, keep: 180d}]")
		nodes := testcluster.StartCluster(t, 3, 0, o)
		s, stale := openShop(t, nodes.Leader()), nodes.Followers()[0]
		c := s.waitingTalk()
		s.check(os.WriteFile(o.File, []byte("support: [{namespace: shop, keep: 1s}]"), 0o600))
		stale.Restart()
		sim.Sleep(t, 2*time.Second) // until it answers the leader
		s.check(s.node.Transfer(t.Context(), stale.Name()))
		sim.Sleep(t, 5*time.Second)
		if !c.exists() {
			t.Error("one node's keep has erased the conversation")
		}
	})
}

func TestDeletedDeskIsCreatedAgain(t *testing.T) {
	inShop(t, func(_ *testing.T, s *deskShop) {
		c := s.waitingTalk()
		c.claim("ann")
		s.call("admin", "DELETE /rooms/desk", nil)
		s.awaitDesk()
		c.await(object{"status": "waiting"}, object{"status": "waiting", "place": 1})
	})
}

// Rooms that users have created before the namespace became a desk are not the job's.
func TestForeignRoomsStay(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		o := options()
		o.File = writeDeskFile(t, "support: [{namespace: other}]")
		s := &deskShop{t: t, node: testcluster.Start(t, o), tokens: map[string]string{}}
		for _, room := range []string{"desk", "talk.team"} {
			s.call("eve", "POST /rooms", object{"room": room, "kind": "public"})
		}
		s.check(os.WriteFile(o.File, []byte("support: [{namespace: shop, keep: 1s}]"), 0o600))
		s.node.Restart()
		sim.Sleep(t, 2*time.Second)
		if room := s.call("admin", "GET /rooms/desk", nil); !strings.Contains(room, `"public"`) {
			t.Errorf("the job has taken a user's room: %s", room)
		}
		s.call("admin", "DELETE /rooms/desk", nil)
		s.awaitDesk()
		sim.Sleep(t, 2*time.Second)
		if !s.talkOf("talk.team", "").exists() {
			t.Error("the job has erased a user's room")
		}
	})
}

// The bot of a running ticket need not be the one in the settings.
func TestDeletedBotLeavesItsTickets(t *testing.T) {
	inShop(t, func(_ *testing.T, s *deskShop) {
		s.setState("settings", object{"bot": "robot"})
		c := s.newTalk()
		c.say(c.visitor)
		c.await(object{"bot": "robot"}, object{"status": "bot"}, "robot:member")
		s.setState("settings", object{})
		c.await(object{"status": "waiting", "bot": "robot"}, object{"status": "waiting"})
		s.call("admin", "DELETE /users/robot?mode=anonymise", nil)
		c.await(object{"bot": "deleted~"}, object{"status": "waiting"})
		c.change("ann", object{"status": "closed"})
		c.expectRecords("closed", object{"bot": "deleted~"})
	})
}
