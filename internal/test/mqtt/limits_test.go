package mqtt

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/protocol/limit"
)

// opsUnlimited is a setting that exempts a test's requests for metrics from limits.connections_per_address.
const opsUnlimited = "listeners.ops.trusted_proxies=127.0.0.1"

// limited is a node whose limits a test sets while it runs.
type limited struct {
	*testcluster.Node
	t    *testing.T
	file string
	key  string
}

func newLimited(t *testing.T, n *testcluster.Node, key limit.Key) *limited {
	return &limited{Node: n, t: t, key: key.String(), file: filepath.Join(t.TempDir(), "madang.yaml")}
}

func (l *limited) set(value string) {
	l.t.Helper()
	name := strings.TrimPrefix(l.key, "limits.")
	text := fmt.Sprintf("limits:\n  disk_reserve: 0\n  %s: %s\n", name, value)
	if err := os.WriteFile(l.file, []byte(text), 0o600); err != nil {
		l.t.Fatal(err)
	}
	l.ReloadWith(l.file)
}

func (l *limited) refusals() float64 {
	return l.Metric(fmt.Sprintf(`madang_limit_refusals_total{limit=%q}`, l.key))
}

func (l *limited) open(o mqtttest.Options) *mqtttest.Client {
	l.t.Helper()
	o.Version = mqtttest.V5
	o.User = "u" + strings.TrimPrefix(l.key, "limits.")
	return mqtttest.Dial(l.t, l.At(), o)
}

// refusedConnect returns the reason code and reason string of a refused CONNECT, 0 when it was accepted.
func (l *limited) refusedConnect(o mqtttest.Options) (byte, string) {
	l.t.Helper()
	o.Version = mqtttest.V5
	o.User = "u" + strings.TrimPrefix(l.key, "limits.")
	c, err := mqtttest.TryDial(l.t, l.At(), o)
	if c == nil {
		l.t.Fatal(err)
	}
	if err == nil {
		defer c.Cut()
	}
	return c.Connack.ReasonCode, c.Connack.Properties.ReasonString
}

// publish publishes a message and returns the reason code and reason string of the answer.
func publish(t *testing.T, c *mqtttest.Client, topic string, payload string) (byte, string) {
	t.Helper()
	pk := mqtttest.Message(topic, payload, 1)
	pk.ProtocolVersion = mqtttest.V5
	answer, err := c.TryPublish(pk)
	if err != nil {
		t.Fatal(err)
	}
	return answer.ReasonCode, answer.Properties.ReasonString
}

func filters(n int, f string) []mqtttest.Filter {
	out := make([]mqtttest.Filter, n)
	for i := range out {
		out[i] = mqtttest.Filter{Filter: fmt.Sprintf(f, i)}
	}
	return out
}

// limitTries has, for each limit, an action of a v5 client and the expected reason code. The action exceeds the limit
// with the value low, but not with high after a reload.
var limitTries = []struct {
	key       limit.Key
	low, high string
	want      byte
	try       func(l *limited, room string) (code byte, why string)
}{
	{limit.Message, "100", "1KiB", 0x97, func(l *limited, room string) (byte, string) {
		return publish(l.t, l.open(mqtttest.Options{}), chat.SendTopic(room), strings.Repeat("x", 200))
	}},
	{limit.ConnectPacket, "100", "64KiB", 0x95, func(l *limited, _ string) (byte, string) {
		return l.refusedConnect(mqtttest.Options{ClientID: strings.Repeat("c", 100)})
	}},
	{limit.ClientID, "10", "20", 0x85, func(l *limited, _ string) (byte, string) {
		return l.refusedConnect(mqtttest.Options{ClientID: strings.Repeat("c", 15)})
	}},
	{limit.TopicLength, "512", "1024", 0x97, func(l *limited, room string) (byte, string) {
		code, why := publish(l.t, l.open(mqtttest.Options{}), chat.SendTopic(room)+"/"+strings.Repeat("t", 520), "x")
		if code != 0x97 { // no message type is that long, so it is refused for another reason
			return 0, ""
		}
		return code, why
	}},
	{limit.TopicLevels, "6", "16", 0x97, func(l *limited, room string) (byte, string) {
		return firstOf(l.open(mqtttest.Options{}).SubscribeAs(nil, mqtttest.Filter{Filter: "$last/1/chat/rooms/" + room + "/msg/text"}))
	}},
	{limit.FiltersPerSubscribe, "2", "3", 0x97, func(l *limited, room string) (byte, string) {
		return firstOf(l.open(mqtttest.Options{}).SubscribeAs(nil, filters(3, "chat/rooms/"+room+"-%d/msg/#")...))
	}},
	{limit.FiltersPerSession, "2", "3", 0x97, func(l *limited, room string) (byte, string) {
		return firstOf(l.open(mqtttest.Options{}).SubscribeAs(nil, filters(3, "chat/rooms/"+room+"-%d/msg/#")...))
	}},
	{limit.SessionsPerUser, "1", "2", 0x97, func(l *limited, _ string) (byte, string) {
		l.open(mqtttest.Options{ClientID: "one", Keep: true}).Subscribe("chat/me/error") // stays connected, so no other session replaces it
		return l.refusedConnect(mqtttest.Options{ClientID: "two", Keep: true})
	}},
	{limit.PlainSessions, "1", "2", 0x97, func(l *limited, _ string) (byte, string) {
		l.open(mqtttest.Options{ClientID: "one", Keep: true}).Disconnect()
		return l.refusedConnect(mqtttest.Options{ClientID: "two", Keep: true})
	}},
	{limit.PlainMessage, "100", "1KiB", 0x97, func(l *limited, _ string) (byte, string) {
		return publish(l.t, l.open(mqtttest.Options{}), "t", strings.Repeat("x", 200))
	}},
	{limit.PlainFilters, "2", "3", 0x97, func(l *limited, _ string) (byte, string) {
		return firstOf(l.open(mqtttest.Options{}).SubscribeAs(nil, filters(3, "t/%d")...))
	}},
	{limit.Connections, "1", "50", 0x89, func(l *limited, _ string) (byte, string) {
		l.open(mqtttest.Options{})
		return l.refusedConnect(mqtttest.Options{})
	}},
	{limit.ConnectRate, "1", "100", 0x9f, func(l *limited, _ string) (byte, string) {
		sim.Only(l.t)
		for range 8 {
			if code, why := l.refusedConnect(mqtttest.Options{}); code != 0 {
				return code, why
			}
		}
		return 0, ""
	}},
	{limit.RoomsPerDay, "1", "100", 0x97, func(l *limited, room string) (byte, string) {
		c := l.open(mqtttest.Options{})
		publish(l.t, c, chat.SendTopic(room+".1"), "x")
		return publish(l.t, c, chat.SendTopic(room+".2"), "x")
	}},
	{limit.StateKeys, "1", "2", 0x97, func(l *limited, room string) (byte, string) {
		c := l.open(mqtttest.Options{})
		publish(l.t, c, chat.SendTopic(room), "x")
		publish(l.t, c, "chat/rooms/"+room+"/state/a", "1")
		return publish(l.t, c, "chat/rooms/"+room+"/state/b", "1")
	}},
	{limit.StateValue, "10", "20", 0x97, func(l *limited, room string) (byte, string) {
		c := l.open(mqtttest.Options{})
		publish(l.t, c, chat.SendTopic(room), "x")
		return publish(l.t, c, "chat/rooms/"+room+"/state/a", strings.Repeat("1", 15))
	}},
	{limit.Packet, "300KiB", "16MiB", 0x95, func(l *limited, room string) (byte, string) {
		c := l.open(mqtttest.Options{})
		if most := c.Connack.Properties.MaximumPacketSize; most > 400<<10 {
			return 0, ""
		}
		if _, err := c.Send(mqtttest.Message(chat.SendTopic(room), strings.Repeat("x", 400<<10), 0)); err != nil {
			l.t.Log(err) // the broker refuses the packet by its header, so the connection can end during the write
		}
		return c.Ended(), c.Why()
	}},
}

// firstOf returns the first refusal of a SUBACK.
func firstOf(suback packets.Packet) (byte, string) {
	for _, code := range suback.ReasonCodes {
		if code >= 0x80 {
			return code, suback.Properties.ReasonString
		}
	}
	return 0, ""
}

// TestEveryLimit checks that each limit is enforced with its reason code and key, and that the refusal is counted. The
// value appears as a metric and can be changed while the node runs.
func TestEveryLimit(t *testing.T) {
	t.Parallel()
	for _, tt := range limitTries {
		sim.Run(t, strings.TrimPrefix(tt.key.String(), "limits."), func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{Set: []string{"auth.back_off=false"}})
			l := newLimited(t, n, tt.key)
			room := chat.Room(t)
			l.set(tt.low)
			before := l.refusals()
			code, why := tt.try(l, room+".low")
			if code != tt.want || !strings.Contains(why, "("+l.key+")") {
				t.Errorf("refused with %#x %q, want %#x and the key", code, why, tt.want)
			}
			sim.Eventually(t, "the refusal is counted", func() bool { return l.refusals() > before })
			l.set(tt.high)
			c, err := config.Load(config.Options{Set: []string{l.key + "=" + tt.high}})
			if err != nil {
				t.Fatal(err)
			}
			want := config.Lookup(l.key).Number(c)
			if got := l.Metric(fmt.Sprintf(`madang_limit{limit=%q}`, l.key)); got != want {
				t.Errorf("the metric says %v, want %v", got, want)
			}
			if code, why := tt.try(l, room+".high"); code >= 0x80 {
				t.Errorf("with %s: refused with %#x %q", tt.high, code, why)
			}
		})
	}
}

// TestLimitsThatAreGranted checks that a CONNACK announces the current limits, and that existing connections keep the
// announced ones.
func TestLimitsThatAreGranted(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		l := &limited{Node: n, t: t, file: filepath.Join(t.TempDir(), "madang.yaml")}
		count := func(key limit.Key) float64 {
			return n.Metric(fmt.Sprintf(`madang_limit_refusals_total{limit=%q}`, key.String()))
		}
		connack := func(o mqtttest.Options) packets.Properties { return l.open(o).Connack.Properties }
		for _, tt := range []struct {
			key   limit.Key
			value string
			o     mqtttest.Options
			got   func(packets.Properties) uint32
			want  uint32
		}{
			{limit.KeepaliveMin, "20s", mqtttest.Options{KeepAlive: 3}, func(p packets.Properties) uint32 { return uint32(p.ServerKeepAlive) }, 20},
			{limit.KeepaliveMax, "30s", mqtttest.Options{KeepAlive: 60}, func(p packets.Properties) uint32 { return uint32(p.ServerKeepAlive) }, 30},
			{limit.SessionExpiry, "1m", mqtttest.Options{ClientID: "c", Expiry: 3600}, func(p packets.Properties) uint32 { return p.SessionExpiryInterval }, 60},
		} {
			l.key = tt.key.String()
			l.set(tt.value)
			before := count(tt.key)
			if got := tt.got(connack(tt.o)); got != tt.want {
				t.Errorf("%v=%s grants %d, want %d", tt.key, tt.value, got, tt.want)
			}
			if count(tt.key) != before+1 {
				t.Errorf("%v is not counted", tt.key)
			}
		}
		l.key = limit.Packet.String()
		l.set("1MiB")
		old := l.open(mqtttest.Options{})
		l.set("300KiB")
		if got := connack(mqtttest.Options{}).MaximumPacketSize; got != 300<<10 {
			t.Errorf("a new connection is told %d", got)
		}
		if code, why := publish(t, old, chat.SendTopic(chat.Room(t)), strings.Repeat("x", 500<<10)); code != 0x97 || !strings.Contains(why, "limits.message") {
			t.Errorf("an old one may not send what it was told it may: %#x %q", code, why)
		}
	})
}

// TestKeepAliveFloor checks that a keep-alive below the minimum counts as the minimum, even though v3.1.1 cannot
// announce it.
func TestKeepAliveFloor(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "floor", KeepAlive: 1})
		expectSilenceEnds(t, c, as, 7500*time.Millisecond)
	})
}

// TestLimitsBeforeTheConnect checks that refused connections are counted: those above the limit of their address, and
// those without a CONNECT.
func TestLimitsBeforeTheConnect(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.connections_per_address=2", opsUnlimited}})
		l := newLimited(t, n, limit.ConnectTimeout)
		silent, began := chat.OpenConn(t, n, mqtttest.Flavour{}), clock.Now()
		if _, err := silent.Write([]byte{0x10}); err != nil {
			t.Fatal(err)
		}
		chat.AwaitClosed(t, silent)
		sim.ExpectTime(t, "the silent connection is closed", began, 10*time.Second, 10*time.Second+lookEvery)
		sim.Eventually(t, "the silent one is counted", func() bool { return l.refusals() > 0 })
		l.key = limit.ConnectionsPerAddress.String()
		for range 2 { // the silent connection counts for its address until shortly after its socket is closed
			mqtttest.DialSoon(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "ann"})
		}
		before := l.refusals()
		if c, err := mqtttest.TryDial(t, n.At(), mqtttest.Options{User: "third"}); err == nil {
			t.Error("a third connection came in")
			c.Cut()
		}
		if got := l.refusals() - before; got != 1 {
			t.Errorf("%v refusals are counted", got)
		}
	})
}

// TestLimitsOverHTTP checks that HTTP refusals name the key and are counted.
func TestLimitsOverHTTP(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		l := newLimited(t, n, limit.Message)
		l.set("1KiB")
		post := func(size int) (int, string) {
			t.Helper()
			resp, err := webtest.Client.Post("http://"+n.At().Web+"/api/v1/auth/login", "application/json", strings.NewReader(`{"user":"poster","password":"x"}`))
			if err != nil {
				t.Fatal(err)
			}
			text, err := io.ReadAll(resp.Body)
			resp.Body.Close()
			if err != nil {
				t.Fatal(err)
			}
			_, rest, _ := strings.Cut(string(text), `"token":"`)
			token, _, _ := strings.Cut(rest, `"`)
			req, err := http.NewRequest(http.MethodPost, "http://"+n.At().Web+"/api/v1/rooms/"+chat.Room(t)+"/messages", strings.NewReader(strings.Repeat("x", size)))
			if err != nil {
				t.Fatal(err)
			}
			req.Header.Set("Authorization", "Bearer "+token)
			req.Header.Set("Content-Type", "text/plain")
			resp, err = webtest.Client.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			defer resp.Body.Close()
			text, err = io.ReadAll(resp.Body)
			if err != nil {
				t.Fatal(err)
			}
			return resp.StatusCode, string(text)
		}
		for i, size := range []int{2 << 10, 300 << 10} { // the body of the second is too large to be read
			if code, text := post(size); code != http.StatusRequestEntityTooLarge || !strings.Contains(text, "(limits.message)") {
				t.Errorf("%d bytes: %d %s", size, code, text)
			}
			if got := l.refusals(); got != float64(i+1) {
				t.Errorf("%v refusals are counted, want %d", got, i+1)
			}
		}
		l.set("512KiB")
		if code, text := post(300 << 10); code != http.StatusCreated {
			t.Errorf("after a reload: %d %s", code, text)
		}
	})
}
