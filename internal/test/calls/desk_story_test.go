package calls

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage/command"
)

func TestStoryOfATicket(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		c := s.newTalk()
		began, first := time.Now(), c.say(c.visitor)
		c.await(object{"status": "waiting", "from": first.Seq, "head": first.Seq, "queued": first.TS, "asked": first.TS}, object{"status": "waiting", "place": 1})
		sim.ExpectTime(t, "the ticket", began, 0, deskAtOnce)
		c.expectRecords("waiting", mentions("ann", "bob"))

		contact := c.send(c.visitor, "contact", object{"email": "kim@example.com", "name": "Kim"})
		c.await(object{"head": contact.Seq, "asked": first.TS, "name": "Kim", "verified": nil}, object{"place": 1})
		sim.Sleep(t, time.Until(began.Add(10*time.Second)))
		c.claim("ann")
		sim.Sleep(t, 5*time.Second)
		answer := c.say("ann")
		c.await(object{"head": answer.Seq, "answered": answer.TS, "asked": nil}, object{"status": "open"}, "ann:operator")

		began = time.Now()
		c.say("ann")
		last := c.say("ann")
		c.await(object{"head": last.Seq, "answered": answer.TS}, object{"status": "open"}, "ann:operator")
		sim.ExpectTime(t, "the next update of head", began, time.Second-deskAtOnce, time.Second+deskAtOnce)

		c.expectRecords("handed")
		c.change("ann", object{"operator": "bob"})
		c.awaitOperator("bob")
		c.expectRecords("handed", mentions("bob"))
		claimed, _ := c.ticket()["claimed"].(float64)
		bye := c.say("bob")
		c.change("bob", object{"status": "closed"})
		c.await(nil, object{"status": "closed", "seq": bye.Seq, "operator": object{"id": "bob", "name": "BOB"}})
		record := object{
			"status": "closed", "operator": "bob", "from": first.Seq, "head": bye.Seq, "queued": first.TS, "claimed": claimed,
			"answered": answer.TS, "waited": int64(claimed) - first.TS, "response": answer.TS - first.TS,
		}
		c.expectRecords("closed", record)
		if waited := int64(claimed) - first.TS; waited < 9900 || waited > 10_100 {
			t.Errorf("the visitor has waited %d ms, want 10 s", waited)
		}

		for _, score := range []any{"five", 9, 4, 1} {
			c.send(c.visitor, "rating", object{"score": score, "text": "private"})
		}
		c.expectRecords("rated", object{"close": bye.Seq, "operator": "bob", "score": 4, "text": nil})
		c.await(nil, object{"status": "closed", "rated": true})

		again := c.say(c.visitor)
		c.await(object{"status": "waiting", "from": again.Seq, "queued": again.TS, "answered": nil}, object{"status": "waiting", "operator": nil})
		c.claim("ann")
		unseen := c.say(c.visitor)
		c.change("ann", object{"status": "closed", "head": again.Seq})
		c.await(object{"status": "waiting", "from": unseen.Seq}, object{"status": "waiting", "seq": again.Seq, "rated": nil})
		c.expectRecords("closed", record, object{"from": again.Seq, "head": again.Seq, "answered": nil, "response": nil})
	})
}

// A node of an older release pushes the text.
func TestAlertsHaveEachLanguage(t *testing.T) {
	inShop(t, func(_ *testing.T, s *deskShop) {
		alert := func(en, ko string) object { return object{"text": en, "push": object{"en": en, "ko": ko}} }
		c := s.waitingTalk()
		c.expectRecords("waiting", alert("A visitor is waiting.", "상담을 기다리는 고객이 있습니다."))
		c.change("ann", object{"status": "open", "operator": "bob"})
		c.expectRecords("handed", alert("A conversation was handed over to you.", "새 상담이 배정되었습니다."))
		c.change("bob", object{"status": "closed"})
		c.expectRecords("closed", object{"text": nil, "push": nil})
	})
}

func TestOperatorReopens(t *testing.T) {
	inShop(t, func(_ *testing.T, s *deskShop) {
		c := s.waitingTalk()
		c.change("ann", object{"status": "closed"})
		c.await(nil, object{"status": "closed"})
		for range 2 {
			c.claim("bob")
			c.change("bob", object{"status": "closed"})
			c.await(nil, object{"status": "closed"})
		}
		c.expectRecords("closed", object{"operator": nil}, object{"operator": "bob"}, object{"operator": "bob"})
	})
}

func TestQueue(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		var queue []*deskTalk
		for range 3 {
			queue = append(queue, s.waitingTalk())
		}
		expect := func(talks ...*deskTalk) {
			t.Helper()
			for i, c := range talks {
				c.await(object{"status": "waiting", "operator": nil, "claimed": nil}, object{"status": "waiting", "place": i + 1, "operator": nil})
			}
		}
		expect(queue...)
		first := queue[0]
		for name, leave := range map[string]func(){
			"off duty":    func() { s.setDuty("bob") },
			"released":    func() { first.change("ann", object{"status": "waiting"}) },
			"left desk":   func() { s.call("ann", "POST /rooms/desk/leave", nil) },
			"is disabled": func() { s.call("admin", "PATCH /users/ann", object{"disabled": true}) },
		} {
			sim.Step(t, name, func(*testing.T) {
				first.claim("ann")
				expect(queue[1:]...)
				leave()
				expect(queue...)
				s.call("admin", "PATCH /users/ann", object{"disabled": false})
				s.call("admin", "POST /rooms/desk/invite", object{"user": "ann"})
				s.setDuty("ann", "bob")
				delete(s.tokens, "ann")
			})
		}
		if alerts := first.records("waiting"); len(alerts) != 5 {
			t.Errorf("five waits have the alerts %v", alerts)
		}
	})
}

func TestDeadlines(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		slow, answered, unclaimed := s.waitingTalk(), s.waitingTalk(), s.waitingTalk()
		queued := time.Now()
		sim.Sleep(t, 10*time.Second)
		claimed := time.Now()
		slow.claim("ann")
		answered.claim("bob")
		answered.say("bob")

		sim.Sleep(t, time.Until(queued.Add(3*time.Minute-time.Second)))
		unclaimed.expectRecords("waiting", mentions("ann", "bob"))
		sim.Sleep(t, time.Second)
		unclaimed.expectRecords("waiting", mentions("ann", "bob"), mentions("ann", "bob", "cyd"))
		if inbox := s.call("cyd", "GET /me/inbox", nil); !strings.Contains(inbox, `"mentioned"`) {
			t.Errorf("the inbox of the operator off duty has no mention: %s", inbox)
		}

		slow.awaitAt(claimed, 5*time.Minute, object{"status": "waiting"}, object{"place": 1})
		slow.expectRecords("waiting", mentions("ann", "bob"), mentions("ann", "bob"))
		unclaimed.await(object{"status": "waiting"}, object{"place": 2})
		answered.awaitOperator("bob")
	})
}

// A wait that begins before the opening counts from the opening. The unit tests of Hours have midnight and daylight saving.
func TestOnlyOfficeHoursCount(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		opens := time.Now().Add(2 * time.Minute).Truncate(time.Minute).In(time.FixedZone("Asia/Seoul", 9*60*60))
		day := strings.ToLower(opens.Format("Mon"))
		s.setState("settings", object{"hours": object{"zone": "Asia/Seoul", "week": object{day: [][]string{{opens.Format("15:04"), "00:00"}}}}})
		c := s.waitingTalk()
		sim.Sleep(t, time.Until(opens.Add(3*time.Minute-time.Second)))
		c.expectRecords("waiting", mentions("ann", "bob"))
		sim.Sleep(t, time.Until(opens.Add(3*time.Minute+time.Second)))
		c.claim("ann")
		answer := c.say("ann")
		c.change("ann", object{"status": "closed"})
		c.expectRecords("waiting", mentions("ann", "bob"), mentions("ann", "bob", "cyd"))
		c.expectRecords("closed", object{"response": answer.TS - opens.UnixMilli()})
	})
}

func TestBot(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		s.setState("settings", object{"bot": "robot"})
		begin := func() *deskTalk {
			c := s.newTalk()
			c.await(nil, nil, "robot:member") // its subscription then delivers the first message
			c.say(c.visitor)
			c.await(object{"status": "bot", "queued": nil}, object{"status": "bot"}, "robot:member")
			return c
		}
		served := begin()
		served.say("robot")
		answered := time.Now()
		if r := chat.Request(t, s.node, s.token("robot"), "GET /rooms/desk/messages", ""); r.Status < http.StatusBadRequest {
			t.Errorf("the bot reads the desk: %v", r)
		}

		for _, isByBot := range []bool{true, false} {
			c, by := begin(), "robot"
			c.say(by)
			if !isByBot {
				by = c.visitor
			}
			handover := c.send(by, "handover", object{})
			c.await(object{"status": "waiting", "queued": handover.TS, "asked": handover.TS, "answered": nil}, object{"status": "waiting"})
			c.expectRecords("waiting", mentions("ann", "bob"))
		}

		began := time.Now()
		begin().awaitAt(began, 30*time.Second, object{"status": "waiting"}, object{"status": "waiting"})

		served.expectRecords("waiting")
		sim.Sleep(t, time.Until(answered.Add(30*time.Minute-time.Second)))
		served.expectRecords("closed")
		served.await(nil, object{"status": "closed"})
		served.expectRecords("closed", object{"bot": "robot", "queued": nil, "answered": nil, "operator": nil})

		s.setState("settings", object{"bot": "cyd"}) // an operator cannot be the bot
		s.waitingTalk()
	})
}

func TestSpam(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		c := s.waitingTalk()
		last := c.say(c.visitor) // the ticket does not show it yet
		c.change("ann", object{"status": "spam"})
		c.await(nil, object{"status": "closed", "seq": last.Seq})
		c.expectRecords("closed", object{"status": "spam"})
		if c.publish("text", object{"text": "more"}) == 0 {
			t.Error("the banned visitor writes")
		}

		c.claim("ann") // reopens it
		c.say("ann")
		if page := s.call(c.visitor, "GET /rooms/"+c.room.Room+"/messages", nil); !strings.Contains(page, "from ann") ||
			!strings.Contains(page, "from "+c.visitor) {
			t.Errorf("after the reopening the visitor reads %s", page)
		}
		c.say(c.visitor)
		c.change("ann", object{"status": "spam"})
		c.await(nil, object{"status": "closed"})
		if c.publish("text", object{"text": "more"}) == 0 {
			t.Error("the visitor writes after the second ban")
		}
	})
}

func TestDisabledAgentGoesOffDuty(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		s.call("admin", "PATCH /users/bob", object{"disabled": true})
		sim.Eventually(t, "only ann is on duty", func() bool {
			duty, _ := s.state(deskRoom, "duty")
			return s.has(duty, object{"ann": true, "bob": nil})
		})
	})
}

func TestMalformedValues(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		c := s.waitingTalk()
		for _, value := range []any{
			7, "text",
			[]int{1},
			object{},
			object{"status": "other", "from": "x", "head": -1},
			object{"status": "open", "operator": "a\x00b"},
			object{"status": "bot"},
			object{"status": "closed"},
			object{"status": "waiting", "since": -1 << 63, "queued": 1 << 62},
		} {
			sim.Step(t, fmt.Sprint(value), func(*testing.T) {
				s.setState("settings", value)
				s.setState("duty", value)
				s.setState(c.key(), value)
				s.setState("ticket.nobody", value)
				sim.Settle()
				c.await(object{"status": "waiting"}, object{"status": "waiting", "place": 1})
				s.talkOf("talk.nobody", "").await(nil, nil)
			})
		}
		settings := object{"bot": "a\x00b", "hours": object{"zone": "Mars/Base"}}
		r := chat.Request(t, s.node, s.token("admin"), "PUT /rooms/desk/state/settings", s.encode(object{"data": settings}))
		if !strings.Contains(r.Body, `"bad_payload"`) || !strings.Contains(r.Body, "hours.zone") {
			t.Errorf("an unknown zone: %d %s", r.Status, r.Body)
		}
		// An older release has stored such settings without a check.
		log := command.NodeLog{Node: s.node.Node(), Level: s.node.Store().Level}
		result, err := command.Wait(t.Context(), log, &command.SetState{
			Room: deskRoom, From: command.Actor{User: "admin", Admin: true}, Key: "settings", Data: []byte(s.encode(settings)),
		})
		if err != nil || result.Outcome != command.Done {
			t.Fatalf("%+v, %v", result, err)
		}
		s.waitingTalk()
	})
}

func TestRuleAgainstLinksLeavesTheMailAddress(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		s.call("admin", "PATCH /namespace", object{"forbidden_links": []string{"*"}, "forbidden_words": []string{"idiot"}, "on_forbidden": "mask"})
		c := s.waitingTalk()
		c.send(c.visitor, "contact", object{"email": "kim@example.com", "name": "see example.com"})
		c.send(c.visitor, "contact", object{"email": "idiot@example.com"})
		got := s.call("admin", "GET /rooms/"+c.room.Room+"/messages", nil)
		if !strings.Contains(got, `"kim@example.com"`) || !strings.Contains(got, `"see ***********"`) || !strings.Contains(got, `"*****@example.com"`) {
			t.Errorf("the conversation has %s", got)
		}
	})
}

// The tickets of accepted messages do not count against limits.state_keys.
func TestTicketsAboveTheLimitOfStateKeys(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := openShop(t, testcluster.Start(t, options("limits.state_keys=2")))
		s.waitingTalk()
		s.waitingTalk().claim("ann")
	})
}
