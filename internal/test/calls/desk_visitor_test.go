package calls

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestNoteNeverReachesTheVisitor(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		const secret = "owes-us-money"
		c := s.newTalk()
		panel := c.panel()
		panel.Subscribe(ns+"/rooms/+/msg/#", ns+"/rooms/+/state/#", ns+"/me/#")
		c.say(c.visitor)
		c.await(object{"status": "waiting"}, object{"status": "waiting"})
		c.claim("ann")
		s.call("ann", "POST /rooms/desk/messages?type=note", object{"data": object{"conversation": c.id, "text": secret}, "mentions": []string{c.visitor}})
		c.say("ann")
		c.change("ann", object{"status": "closed"})
		c.await(nil, object{"status": "closed"})
		sim.Settle()

		var received strings.Builder
		for panel.Waiting() > 0 {
			pk := panel.Next()
			fmt.Fprintf(&received, "%s %v %s\n", pk.TopicName, pk.Properties.User, pk.Payload)
		}
		for _, path := range []string{"/me/inbox", "/me/rooms", "/rooms/" + c.room.Room + "/messages", "/rooms/desk/messages", "/search?q=" + c.id} {
			received.WriteString(chat.Request(t, s.node, s.token(c.visitor), "GET "+path, "").Body)
		}
		if all := received.String(); strings.Contains(all, secret) || !strings.Contains(all, "from ann") || !strings.Contains(all, `"status":"closed"`) {
			t.Errorf("the visitor must get the answer and the status, but not the note:\n%s", all)
		}
		c.expectRecords("note", object{"text": secret})
	})
}

// The shop's service learns of an answer that the visitor has missed, so that it can send a mail.
func TestMissedAnswerIsReported(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var mu sync.Mutex
		missed := map[string][]uint64{}
		server := sim.Server(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			var e struct {
				Data struct {
					User    string
					Message sentMail
				}
			}
			if err := json.NewDecoder(r.Body).Decode(&e); err != nil {
				t.Error(err)
			}
			mu.Lock()
			defer mu.Unlock()
			missed[e.Data.User] = append(missed[e.Data.User], e.Data.Message.Seq)
		}))
		o := options()
		o.File = writeDeskFile(t, "support: [{namespace: shop}]\n"+fmt.Sprintf(
			`webhooks: [{name: mail, url: %q, secret_file: %q, allow_private: true, events: [message.offline], rooms: ["talk.*"]}]`,
			server.URL, writeDeskFile(t, "whsec_"+strings.Repeat("A", 32))))
		c := openShop(t, testcluster.Start(t, o)).waitingTalk()
		c.send(c.visitor, "contact", object{"email": "kim@example.com"})
		c.panel().Disconnect()
		c.claim("ann")
		answer := c.say("ann")
		c.change("ann", object{"status": "closed"})
		sim.Sleep(t, time.Minute)
		mu.Lock()
		defer mu.Unlock()
		if got := missed[c.visitor]; len(missed) != 1 || len(got) != 1 || got[0] != answer.Seq {
			t.Errorf("the webhook got %v, want message %d for %s", missed, answer.Seq, c.visitor)
		}
	})
}
