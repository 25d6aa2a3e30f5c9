//go:build real && linux

package load

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
)

// BenchmarkReturn lets an app return after two of its rooms have changed. It reports the CPU time of the node from the
// CONNECT to the end of the connection, and the bytes of the topics and payloads.
func BenchmarkReturn(b *testing.B) {
	binary := process.Build(b)
	for _, rooms := range []int{14, 1000} {
		n := process.Start(b, binary, b.TempDir(), "--set", "limits.messages_per_second=0", "--set", "limits.rooms_per_day=0")
		dial := func(user string) *mqtttest.Client {
			return mqtttest.Dial(b, mqtttest.Addresses{MQTT: n.MQTT}, mqtttest.Options{User: user, ClientID: "phone"})
		}
		write := func(count int) {
			for i := range count {
				c := dial(fmt.Sprint("user", i))
				c.Say(fmt.Sprint("dm~ann~user", i), "are you coming to the station tonight")
				c.Disconnect()
			}
		}
		write(rooms)
		token, _ := syncChanges(b, dial("ann"), "0")
		write(2)
		for _, topics := range []string{"changes", "heads"} {
			b.Run(fmt.Sprint(topics, "-", rooms), func(b *testing.B) {
				clock := int32(^n.PID()<<3 | 2) // as clock_getcpuclockid(3) makes it
				before, size := cpuTime(b, clock), 0
				for b.Loop() {
					c := dial("ann")
					if topics == "changes" {
						_, size = syncChanges(b, c, token)
					} else {
						size = syncHeads(b, c, rooms)
					}
					c.Disconnect()
				}
				b.ReportMetric(float64(cpuTime(b, clock)-before)/float64(time.Millisecond)/float64(b.N), "node-ms/op")
				b.ReportMetric(float64(size), "received-bytes/op")
			})
		}
		n.Stop()
	}
}

func syncChanges(b *testing.B, c *mqtttest.Client, token string) (next string, size int) {
	b.Helper()
	c.Subscribe("$since/"+token+"/chat/me/changes", "chat/me/reply")
	var update struct{ Next string }
	for update.Next == "" {
		pk := c.Next()
		must(b, json.Unmarshal(pk.Payload, &update))
		size += len(pk.TopicName) + len(pk.Payload)
	}
	return update.Next, size + len(chat.Call(b, c, "home", `{"no_rooms":true}`))
}

func syncHeads(b *testing.B, c *mqtttest.Client, rooms int) (size int) {
	b.Helper()
	c.Subscribe("chat/me/rooms", "chat/me/reply", "chat/rooms/+/head")
	for range rooms {
		pk := c.Next()
		size += len(pk.TopicName) + len(pk.Payload)
	}
	for page := chat.Call(b, c, "home", "{}"); ; {
		size += len(page)
		var list struct{ Next string }
		if must(b, json.Unmarshal(page, &list)); list.Next == "" {
			return size
		}
		page = chat.Call(b, c, "rooms.list", fmt.Sprintf(`{"sort":"newest","limit":1000,"after":%q}`, list.Next))
	}
}
