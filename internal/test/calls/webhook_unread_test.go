package calls

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	remindsSoon = "    events: [user.unread]\n    unread_after: 10s\n"
	reminded    = 13 * time.Second // after a message, its reminder has come
)

type unreadRoom struct {
	Room, Name       string
	Unread, Mentions int
	Last             struct {
		Seq        uint64
		TS         int64
		Type, Text string
		From       struct{ User, Name string }
	}
}

// reminders is a node with a webhook for user.unread.
type reminders struct {
	t    *testing.T
	n    *testcluster.Node
	to   *receiver
	seen int // events that expect has checked
}

func startReminders(t *testing.T, more string) *reminders {
	t.Helper()
	r := &reminders{t: t, to: newReceiver(t)}
	r.n = testcluster.Start(t, testcluster.Options{File: configure(t, "", r.to.URL, more)})
	awaitPlanner(t, r.n)
	return r
}

func hasPlanner(n *testcluster.Node) bool {
	all, _ := n.Store().Webhooks()
	return slices.ContainsFunc(all, func(w storage.Webhook) bool { return w.Name == feed.UnreadPrefix+"push" })
}

func awaitPlanner(t *testing.T, n *testcluster.Node) {
	t.Helper()
	sim.Eventually(t, "the reminders have a position", func() bool { return hasPlanner(n) })
}

func (r *reminders) call(user, line, body string) (seq uint64) {
	r.t.Helper()
	var answer struct{ Seq uint64 }
	response := chat.MustRequest(r.t, r.n, chat.Login(r.t, r.n, user), line, body)
	_ = json.Unmarshal([]byte(response), &answer) // only some have a seq
	return answer.Seq
}

// room lets ann create a room.
func (r *reminders) room(room string, members ...string) {
	r.t.Helper()
	list, _ := json.Marshal(members)
	r.call("ann", "POST /rooms", fmt.Sprintf(`{"room":%q,"name":"Red bike","members":%s}`, room, list))
}

// say lets ann write; more has further fields of the message.
func (r *reminders) say(room, text string, more ...string) uint64 {
	r.t.Helper()
	fields := append(more, fmt.Sprintf(`"data":{"text":%q}`, text))
	return r.call("ann", "POST /rooms/"+room+"/messages", "{"+strings.Join(fields, ",")+"}")
}

func (r *reminders) read(user, room string, seq uint64) {
	r.t.Helper()
	r.call(user, "POST /rooms/"+room+"/read", fmt.Sprintf(`{"seq":%d}`, seq))
}

// expect waits, and compares the new events in the form "user room:unread:mentions:text ...".
func (r *reminders) expect(wait time.Duration, want ...string) {
	r.t.Helper()
	sim.Sleep(r.t, wait)
	var got []string
	for _, e := range r.to.all()[r.seen:] {
		r.seen++
		if e.Type != "user.unread" {
			continue
		}
		line := e.Data.User
		for _, room := range e.Data.Rooms {
			line += fmt.Sprintf(" %s:%d:%d:%s", room.Room, room.Unread, room.Mentions, room.Last.Text)
		}
		got = append(got, line)
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		r.t.Fatalf("reminders %q, want %q", got, want)
	}
}

func TestReminderComesOnceUntilTheRoomIsRead(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := startReminders(t, "    events: [user.unread]\n")
		r.room("a", "bob", "cat")
		r.room("b", "bob")
		began := time.Now()
		first := r.say("a", "one")
		sim.Sleep(t, 30*time.Second)
		r.say("b", "other")
		last := r.say("a", "**two**")
		r.read("cat", "a", last)
		r.expect(11*time.Minute, "bob a:2:0:two b:1:0:other")
		e := r.to.all()[0]
		if waited := e.Arrived.Sub(began); waited < 10*time.Minute || waited > 11*time.Minute+2*time.Second {
			t.Errorf("the reminder came after %v", waited)
		}
		room := e.Data.Rooms[0]
		if m := room.Last; room.Name != "Red bike" || m.Seq != last || m.TS == 0 || m.Type != "text" || m.From.User != "ann" {
			t.Errorf("the room is %+v", room)
		}

		r.read("bob", "a", first)
		r.n.Restart()
		last = r.say("a", "three")
		r.expect(12*time.Minute, "cat a:1:0:three")
		r.read("bob", "a", last)
		r.say("a", "four")
		r.expect(12*time.Minute, "bob a:1:0:four")
	})
}

func TestReminderFollowsTheRulesOfPush(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := startReminders(t, remindsSoon+"    rooms: [r, large, \"dm~*\"]\n")
		r.room("filtered", "plain")
		r.say("filtered", "no")
		r.room("r", "plain", "none", "named", "unnamed", "blocker", "edited")
		r.call("none", "PUT /rooms/r/push", `{"notify":"none"}`)
		for _, user := range []string{"named", "unnamed", "edited"} {
			r.call(user, "PUT /rooms/r/push", `{"notify":"mentions"}`)
		}
		r.call("blocker", "PUT /me/blocks/ann", "")
		r.say("r", "silent", `"silent":true`)
		r.say("r", "no push", `"meta":{"push":false}`)
		r.expect(reminded)

		seq := r.say("r", "you", `"mentions":["named","none","blocker"]`)
		r.say("dm~ann~bob", "secret", `"meta":{"push":"own text"}`)
		r.expect(reminded, "bob dm~ann~bob:1:0:own text", "named r:2:1:you", "plain r:2:0:you")
		r.say("r", "and you", `"type":"edit","mentions":["edited"]`, fmt.Sprint(`"target":`, seq))
		r.expect(reminded, "edited r:2:1:and you")

		r.room("large", users(0, 99)...)
		r.call("ann", "POST /rooms/large/invite", `{"user":"listener"}`)
		r.call("listener", "PUT /rooms/large/push", `{"notify":"all"}`)
		r.say("large", "early", `"mentions":["u7"]`)
		for range 40 {
			r.say("large", "later")
		}
		r.expect(reminded, "listener large:41:0:later", "u7 large:41:1:early")
	})
}

func TestReadingAThreadEndsItsReminder(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := startReminders(t, remindsSoon)
		r.room("r", "bob")
		r.call("bob", "PUT /rooms/r/push", `{"notify":"mentions"}`)
		thread := r.say("r", "first")
		for i, text := range []string{"one", "two"} {
			seq := r.say("r", text, fmt.Sprint(`"thread":`, thread), `"mentions":["bob"]`)
			r.expect(reminded, fmt.Sprintf("bob r:%d:1:%s", i+2, text))
			r.call("bob", fmt.Sprintf("POST /rooms/r/threads/%d/read", thread), fmt.Sprintf(`{"seq":%d}`, seq))
		}
	})
}

func TestRetriedReminderShowsOnlyWhatIsStillUnread(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := startReminders(t, remindsSoon)
		tried := map[string]string{}
		r.to.answers(func(e *event) int {
			tried[e.Data.User] = e.ID
			return http.StatusServiceUnavailable
		})
		r.room("r", "bob", "kicked", "banned", "erased", "reader", "writer")
		r.call("writer", "PUT /rooms/r/push", `{"notify":"none"}`)
		r.room("emptied", "bob")
		r.room("deleted", "bob")
		wrong, only := r.say("r", "wrong"), r.say("emptied", "only")
		r.say("deleted", "with its room")
		r.say("r", "expired", `"ttl":60`)
		r.call("writer", "POST /rooms/r/messages", `{"data":{"text":"erased"}}`)
		deleted := r.say("r", "deleted")
		r.read("ann", "r", deleted)
		r.expect(reminded)

		r.call("ann", "POST /rooms/r/kick", `{"user":"kicked"}`)
		r.call("ann", "POST /rooms/r/ban", `{"user":"banned"}`)
		r.call("erased", "DELETE /users/erased?mode=anonymise", "")
		r.call("writer", "DELETE /users/writer?mode=erase", "")
		r.read("reader", "r", deleted)
		r.call("ann", fmt.Sprint("DELETE /rooms/r/messages/", deleted), "")
		r.call("ann", fmt.Sprint("DELETE /rooms/emptied/messages/", only), "")
		r.call("ann", "DELETE /rooms/deleted", "")
		r.say("r", "corrected", `"type":"edit"`, fmt.Sprint(`"target":`, wrong))
		r.expect(scale.Of(2*time.Minute, time.Hour))
		r.to.answers(nil)
		r.expect(scale.Of(11*time.Minute, 2*time.Hour), "bob r:1:0:corrected")
		if id := r.to.all()[0].ID; id != tried["bob"] {
			t.Errorf("the id was %q, and then %q", tried["bob"], id)
		}

		r.say("emptied", "new") // no event has named this room
		r.expect(reminded, "bob emptied:1:0:new")
	})
}

func TestRemindersBeginWhenTheWebhookNamesThem(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := &reminders{t: t, to: newReceiver(t)}
		file := configure(t, "", r.to.URL, "    events: [\"*\", \"user.*\"]\n    unread_after: 10s\n")
		r.n = testcluster.Start(t, testcluster.Options{File: file})
		fed(t, r.n)
		r.room("old", "bob")
		r.room("new", "bob")
		r.say("old", "history")
		r.expect(reminded)
		r.n.ReloadWith(configure(t, "", r.to.URL, "    events: [\"*\", user.unread]\n    unread_after: 10s\n"))
		awaitPlanner(t, r.n)
		r.say("new", "news")
		r.expect(reminded, "bob new:1:0:news")
		var list struct{ Webhooks []struct{ Name string } }
		webhookCall(t, r.n, http.MethodGet, "/webhooks", "", &list)
		if len(list.Webhooks) != 1 {
			t.Errorf("the webhooks are %v", list.Webhooks)
		}
	})
}

func TestReminderOfAManagedRoomNamesTheWriter(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := startReminders(t, remindsSoon)
		r.call("admin", "PUT /rooms/order", `{"name":"Red bike","members":[{"user":"ann","name":"Bea"},{"user":"bob"}]}`)
		r.say("order", "hello")
		r.expect(reminded, "bob order:1:0:hello")
		if room := r.to.all()[0].Data.Rooms[0]; room.Name != "Red bike" || room.Last.From.Name != "Bea" {
			t.Errorf("the room is %+v", room)
		}
	})
}

func TestHandoverRemindsTheNewMember(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		const members = `{"members":[{"user":"ann"},{"user":"bob","unread":true},{"user":"cat"}]}`
		r := startReminders(t, remindsSoon)
		r.call("admin", "PUT /rooms/order", `{"members":[{"user":"ann"}]}`)
		r.say("order", "no nuts")
		r.expect(reminded)
		r.call("admin", "PUT /rooms/order", members)
		r.expect(reminded, "bob order:1:0:no nuts")
		r.call("admin", "PUT /rooms/order", members)
		r.expect(reminded)
	})
}

func TestRemindersFollowThePlacement(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := startReminders(t, remindsSoon)
		place := func(state command.NamespaceState) {
			t.Helper()
			c := &command.Place{NS: "chat", State: state, For: time.Minute.Milliseconds(), IsConfirmed: true}
			if _, err := r.n.Node().ProposeWait(t.Context(), command.Encode(c)); err != nil {
				t.Fatal(err)
			}
			sim.Eventually(t, "the state has changed", func() bool { return r.n.Store().Placement("chat").State == state })
		}
		r.room("a", "bob")
		r.room("b", "cat")
		r.say("a", "waits")
		sim.Sleep(t, 9*time.Second)
		place(command.NamespacePaused)
		r.expect(4 * time.Second)
		place(command.NamespaceServed)
		r.expect(3*time.Second, "bob a:1:0:waits")

		r.to.answers(func(*event) int { return http.StatusServiceUnavailable })
		r.say("b", "belongs to the new cluster")
		r.expect(reminded)
		place(command.NamespaceMoved)
		r.to.answers(nil)
		r.expect(reminded)
	})
}

func users(from, n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("u", from+i))
	}
	return names
}

// The leader dies while it sends reminders. Some are accepted but not committed, some wait, and some are not due yet.
func TestRemindersSurviveAKilledLeader(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		const perRoom = 50
		total := scale.Of(400, 10_000)
		to := newReceiver(t)
		slow := sim.Server(t, http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			to.ServeHTTP(w, req)
			clock.Sleep(req.Context(), 20*time.Millisecond)
		}))
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{File: configure(t, "", slow.URL, remindsSoon)})
		r := &reminders{t: t, n: c.Followers()[0], to: to}
		awaitPlanner(t, r.n)
		admin := chat.Login(t, r.n, "admin")
		for from := 0; from < total; from += perRoom {
			list, _ := json.Marshal(users(from, perRoom))
			chat.MustRequest(t, r.n, admin, "POST /rooms", fmt.Sprintf(`{"room":"r%d","members":%s}`, from, list))
			sim.Sleep(t, 50*time.Millisecond)
		}
		for from := 0; from < total; from += perRoom {
			if from == total/2 {
				sim.Sleep(t, 5*time.Second)
			}
			chat.MustRequest(t, r.n, admin, fmt.Sprintf("POST /rooms/r%d/messages", from), `{"data":{"text":"hello"}}`)
			sim.Sleep(t, 20*time.Millisecond)
		}
		sim.Eventually(t, "the first reminders have come", func() bool { return len(to.all()) >= perRoom })
		c.Kill(c.Leader())
		before := len(to.all())
		sim.Sleep(t, scale.Of(20*time.Second, time.Minute))

		ids, all := map[string]string{}, to.all()
		for _, e := range all {
			if id, isRepeat := ids[e.Data.User]; isRepeat && id != e.ID {
				t.Fatalf("%s got %s and %s", e.Data.User, id, e.ID)
			}
			if rooms := e.Data.Rooms; len(rooms) != 1 || rooms[0].Unread != 1 || rooms[0].Last.Text != "hello" {
				t.Fatalf("%s got %+v", e.Data.User, rooms)
			}
			ids[e.Data.User] = e.ID
		}
		distinct := slices.Compact(slices.Sorted(maps.Values(ids)))
		t.Logf("%d events before the kill, %d repeats", before, len(all)-len(ids))
		if len(ids) != total || len(distinct) != total || before >= total/2 || len(all) == total {
			t.Errorf("%d of %d users got %d events with %d ids, %d before the kill",
				len(ids), total, len(all), len(distinct), before)
		}
	})
}

func TestReminderEndsWithItsMessage(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := startReminders(t, remindsSoon)
		rooms := []string{"blocked", "collapsed", "deleted", "erased", "expired"} // Each has a reader of its name.
		for _, room := range rooms {
			r.room(room, room, "w"+room)
			r.call("ann", "PUT /rooms/"+room+"/push", `{"notify":"none"}`)
			r.call("w"+room, "PUT /rooms/"+room+"/push", `{"notify":"none"}`)
		}
		r.call("wblocked", "POST /rooms/blocked/messages", `{"data":{"text":"old"}}`)
		r.call("werased", "POST /rooms/erased/messages", `{"data":{"text":"old"}}`)
		r.say("collapsed", "old", `"collapse_key":"status"`)
		r.say("expired", "old", `"ttl":60`)
		deleted := r.say("deleted", "old")
		r.expect(reminded, "blocked blocked:1:0:old", "collapsed collapsed:1:0:old", "deleted deleted:1:0:old",
			"erased erased:1:0:old", "expired expired:1:0:old")

		r.call("blocked", "PUT /me/blocks/wblocked", "")
		r.call("werased", "DELETE /users/werased?mode=erase", "")
		r.call("ann", fmt.Sprint("DELETE /rooms/deleted/messages/", deleted), "")
		r.expect(2 * time.Minute)
		for _, room := range rooms {
			r.say(room, "new", `"collapse_key":"status"`)
		}
		r.expect(reminded, "blocked blocked:2:0:new", "deleted deleted:1:0:new", "erased erased:1:0:new",
			"expired expired:1:0:new")
		for _, room := range rooms {
			r.say(room, "newest")
		}
		r.expect(reminded)
	})
}

func TestLaterMessageRemindsAgainIfTheWebhookAsks(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := startReminders(t, remindsSoon+"    unread_repeat: 1m\n")
		r.room("r", "bob")
		r.say("r", "first")
		r.expect(55*time.Second, "bob r:1:0:first")
		r.say("r", "too early")
		r.expect(2 * time.Minute)
		r.say("r", "again")
		r.expect(reminded, "bob r:3:0:again")
		r.n.Restart()
		r.say("r", "too early again")
		r.expect(2 * time.Minute)
	})
}
