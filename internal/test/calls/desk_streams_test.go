package calls

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

func TestInterruptedStreamIsNoAnswer(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		s.setState("settings", object{"bot": "robot"})
		answering, waiting := object{"status": "bot", "asked": nil}, object{"status": "waiting"}
		ask := func() (*deskTalk, time.Time) {
			c := s.newTalk()
			c.await(nil, nil, "robot:member")
			began := time.Now()
			c.say(c.visitor)
			c.await(object{"status": "bot"}, object{"status": "bot"}, "robot:member")
			return c, began
		}
		stream := func(c *deskTalk, lasting time.Duration, isInterrupted bool) {
			var m sentMail
			path := "POST /rooms/" + c.room.Room + "/streams"
			c.check(json.Unmarshal([]byte(c.call("robot", path, object{})), &m))
			sim.Sleep(t, lasting)
			c.await(answering, object{"status": "bot"}, "robot:member")
			end := object{"text": "Whole", "interrupted": isInterrupted}
			c.call("robot", fmt.Sprintf("%s/%d/end", path, m.Seq), end)
		}

		retried, _ := ask()
		stream(retried, 2*time.Second, true)
		stream(retried, 2*time.Second, false)

		early, began := ask()
		stream(early, 2*time.Second, true)
		early.awaitAt(began, 30*time.Second, waiting, waiting)

		empty, began := ask()
		var m sentMail
		streams := "POST /rooms/" + empty.room.Room + "/streams"
		s.check(json.Unmarshal([]byte(s.call("robot", streams, object{})), &m))
		s.call("robot", fmt.Sprintf("%s/%d/end", streams, m.Seq), object{"text": ""})
		empty.awaitAt(began, 30*time.Second, waiting, waiting)

		late, _ := ask()
		stream(late, 40*time.Second, true)
		ended := time.Now()
		late.await(waiting, waiting)
		sim.ExpectTime(t, "the ticket enters the queue", ended, 0, deskAtOnce)

		retried.await(answering, object{"status": "bot"}, "robot:member")
	})
}

func TestMailHasAnAnswerAsItsReadersHaveIt(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		c, _ := s.answeredTalk("kim@example.com")
		box.after(mailAfter+time.Second, 1)
		room := "POST /rooms/" + c.room.Room
		post := func(route string, body object) (m sentMail) {
			c.check(json.Unmarshal([]byte(c.call("ann", room+route, body)), &m))
			return m
		}
		expectMail := func(wait time.Duration, want string) {
			t.Helper()
			if got := box.after(wait, 1)[0].body; !strings.HasPrefix(got, want+"\n\nRead the") {
				t.Errorf("the mail is %q, want %q", got, want)
			}
		}

		edited := post("/messages", object{"data": "Frist"})
		post("/messages?type=edit", object{"target": edited.Seq, "data": "First"})
		post(fmt.Sprintf("/streams/%d/end", post("/streams", object{}).Seq), object{"text": ""})
		box.after(mailAfter-10*time.Second, 0)
		open := post("/streams", object{})
		expectMail(11*time.Second, "ANN:\nFirst")

		writer := mqtttest.Dial(t, s.node.At(), mqtttest.Options{User: "shop/ann"})
		for range 3 {
			piece := fmt.Sprintf(`{"seq":%d,"text":"x"}`, open.Seq)
			writer.TryPublish(mqtttest.Message("shop/rooms/"+c.room.Room+"/stream", piece, 1))
			box.after(45*time.Second, 0)
		}
		expectMail(20*time.Second, "ANN:\nxxx\n(this answer was interrupted)")
	})
}
