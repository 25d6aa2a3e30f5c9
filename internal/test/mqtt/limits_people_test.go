package mqtt

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/protocol/limit"
)

// TestLimitsOfPeople checks the limits of a single user, over HTTP and rpc. A refusal names the key and is counted,
// and a reload changes the limit.
func TestLimitsOfPeople(t *testing.T) {
	t.Parallel()
	type params = map[string]any
	for _, tt := range []struct {
		key       limit.Key
		low, high string
		status    int
		code      string
		op, rpc   string // rpc "" = HTTP only
		ask       func(user string, i int) params
	}{
		{limit.RoomsPerUser, "2", "200", 403, "limit", "POST /rooms", "room.create", func(user string, i int) params {
			return params{"room": fmt.Sprint(user, ".", i), "kind": "public"}
		}},
		{limit.Contacts, "2", "200", 403, "limit", "PUT /me/contacts/{user}", "contacts.add", func(_ string, i int) params {
			return params{"user": fmt.Sprint("friend", i)}
		}},
		{limit.Contacts, "2", "200", 403, "limit", "PUT /me/blocks/{user}", "blocks.add", func(_ string, i int) params {
			return params{"user": fmt.Sprint("foe", i)}
		}},
		{limit.ContactsPerDay, "2", "200", 403, "limit", "PUT /me/contacts/{user}", "contacts.add", func(_ string, i int) params {
			return params{"user": fmt.Sprint("friend", i)}
		}},
		{limit.RegisterRate, "1", "1000", 429, "rate_limited", "POST /users", "", func(user string, i int) params {
			return params{"user": fmt.Sprint(user, ".", i), "password": "a long enough one"}
		}},
		{limit.DiskFree, "2GiB", "100MiB", 503, "storage_full", "POST /rooms", "room.create", func(user string, i int) params {
			return params{"room": fmt.Sprint(user, ".", i), "kind": "public"}
		}},
	} {
		sim.Run(t, tt.key.String()+" "+tt.op, func(t *testing.T) {
			d := new(chat.Disk)
			d.Free.Store(1 << 30)
			n := testcluster.Start(t, testcluster.Options{Usage: d.Usage, Set: []string{"auth.register=open"}})
			l := newLimited(t, n, tt.key)
			if tt.key == limit.RegisterRate {
				sim.Only(t)
			}
			user := strings.NewReplacer("limits.", "", "_", "", " ", "", "/", "", "{", "", "}", "").Replace(tt.key.String() + tt.op)
			web := webtest.Login(t, n.At().Web, user, "x")
			if tt.op == "POST /users" {
				web.Token = ""
			}
			tries := 0
			over := func(as string, ask func(i int) (status int, code, text string)) {
				l.set(tt.low)
				before := l.refusals()
				var code, text string
				status := 0
				sim.Eventually(t, "it is refused", func() bool {
					for range 8 {
						tries++
						if status, code, text = ask(tries); code != "" {
							return true
						}
					}
					return false
				})
				if status != tt.status || code != tt.code || !strings.Contains(text, "("+l.key+")") {
					t.Errorf("%s: %d %s %s", as, status, code, text)
				}
				if l.refusals() <= before {
					t.Errorf("%s: not counted", as)
				}
				l.set(tt.high)
				sim.Eventually(t, "it is taken after a reload", func() bool {
					for range 8 {
						tries++
						if _, code, _ := ask(tries); code != "" {
							return false
						}
					}
					return true
				})
			}
			over("HTTP", func(i int) (int, string, string) {
				status, answer := web.Ask(t, tt.op, tt.ask(user, i))
				if status < http.StatusMultipleChoices {
					return status, "", ""
				}
				return status, fmt.Sprint(answer["code"]), fmt.Sprint(answer["detail"])
			})
			if tt.rpc == "" {
				return
			}
			c := chat.Caller(t, n, mqtttest.Flavours[0], user+"2")
			over("rpc", func(i int) (int, string, string) {
				var list []string
				for k, v := range tt.ask(user+"2", i) {
					list = append(list, fmt.Sprintf("%q:%q", k, v))
				}
				r := chat.TryCall(t, c, tt.rpc, "{"+strings.Join(list, ",")+"}")
				return r.Error.Status, r.Error.Code, r.Error.Detail
			})
		})
	}
}

// TestLimitOfWillDelay checks that a will waits for limits.will_delay at most, and that a reload changes the limit.
func TestLimitOfWillDelay(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		l := newLimited(t, n, limit.WillDelay)
		room := chat.Room(t)
		reader := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "reader"})
		reader.Subscribe(chat.MsgFilter(room))
		began := clock.Now()
		for i, value := range []string{"1h", "1s"} {
			l.set(value)
			will := mqtttest.Message(chat.SendTopic(room), value, 1)
			will.Properties.WillDelayInterval = 100
			l.open(mqtttest.Options{ClientID: value, Expiry: 3600, Will: &will}).Cut()
			if got := l.refusals(); got != float64(i) {
				t.Errorf("%s: %v are counted", value, got)
			}
		}
		if e := chat.Parse(t, reader.Next()); e.Text() != "1s" {
			t.Errorf("the will of %q came", e.Text())
		}
		sim.ExpectTime(t, "the will comes", began, time.Second, 2*time.Second)
		chat.ExpectNothing(t, reader)
	})
}
