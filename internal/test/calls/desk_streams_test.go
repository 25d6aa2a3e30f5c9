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
		s.setState("settings", deskObject{"bot": "robot"})
		answering, waiting := deskObject{"status": "bot", "asked": nil}, deskObject{"status": "waiting"}
		ask := func() (*deskTalk, time.Time) {
			c := s.newTalk()
			c.await(nil, nil, "robot:member")
			began := time.Now()
			c.say(c.visitor)
			c.await(deskObject{"status": "bot"}, deskObject{"status": "bot"}, "robot:member")
			return c, began
		}
		stream := func(c *deskTalk, lasting time.Duration, isInterrupted bool) {
			var m sentMail
			path := "POST /rooms/" + c.room.Room + "/streams"
			c.check(json.Unmarshal([]byte(c.call("robot", path, deskObject{})), &m))
			sim.Sleep(t, lasting)
			c.await(answering, deskObject{"status": "bot"}, "robot:member")
			end := deskObject{"text": "Whole", "interrupted": isInterrupted}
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
		s.check(json.Unmarshal([]byte(s.call("robot", streams, deskObject{})), &m))
		s.call("robot", fmt.Sprintf("%s/%d/end", streams, m.Seq), deskObject{"text": ""})
		empty.awaitAt(began, 30*time.Second, waiting, waiting)

		late, _ := ask()
		stream(late, 40*time.Second, true)
		ended := time.Now()
		late.await(waiting, waiting)
		sim.ExpectTime(t, "the ticket enters the queue", ended, 0, deskAtOnce)

		retried.await(answering, deskObject{"status": "bot"}, "robot:member")
	})
}

func TestMailHasAnAnswerAsItsReadersHaveIt(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		c, _ := s.answeredTalk("kim@example.com")
		box.after(mailAfter+time.Second, 1)
		room := "POST /rooms/" + c.room.Room
		post := func(route string, body deskObject) (m sentMail) {
			c.check(json.Unmarshal([]byte(c.call("ann", room+route, body)), &m))
			return m
		}
		expectMail := func(wait time.Duration, want string) {
			t.Helper()
			if got := box.after(wait, 1)[0].body; !strings.HasPrefix(got, want+"\n\nRead the") {
				t.Errorf("the mail is %q, want %q", got, want)
			}
		}

		edited := post("/messages", deskObject{"data": "Frist"})
		post("/messages?type=edit", deskObject{"target": edited.Seq, "data": "First"})
		post(fmt.Sprintf("/streams/%d/end", post("/streams", deskObject{}).Seq), deskObject{"text": ""})
		box.after(mailAfter-10*time.Second, 0)
		open := post("/streams", deskObject{})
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
