package mqtt

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// refused checks that a publish is refused with a reason that names a key.
func (c client) refused(pk packets.Packet, key string) {
	c.t.Helper()
	if ack := c.Publish(pk); ack.ReasonCode < 0x80 || !strings.Contains(ack.Properties.ReasonString, key) {
		c.t.Errorf("%s is answered with %#x %q, want a refusal with %s", pk.TopicName, ack.ReasonCode, ack.Properties.ReasonString, key)
	}
}

func TestPlainTopicsAreClosed(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Memory: true, Prod: true, Set: []string{
			"auth.trust=true", "node.accept_risks=any_password", "auth.guest=plain",
		}})
		for _, user := range []string{"", "ann", "admin"} {
			c := dial(t, n, options{Flavour: v5, User: user})
			c.refused(message("test", "hello", 1), "auth.acl_file")
			for _, name := range []string{"test", "sensors/#", "$share/g/test"} {
				if ack := c.SubscribeAs(nil, filter{Filter: name}); ack.ReasonCodes[0] < 0x80 || !strings.Contains(ack.Properties.ReasonString, "auth.acl_file") {
					t.Errorf("%q, %s: %#x %s", user, name, ack.ReasonCodes, ack.Properties.ReasonString)
				}
			}
		}
	})
}

func TestACLAppliesAtOnce(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		const rules = "topic #\nuser ann\ntopic write #\nuser bob\ntopic read home/#\n"
		file := aclFile(t, rules+"topic deny home/safe")
		n := start(t, "auth.acl_file="+file)
		dial(t, n, options{Flavour: v5}).refused(message("t", "", 1), "auth.guest")
		dial(t, n, options{Flavour: v5, User: "other/ann"}).refused(message("t", "", 1), "reserved")
		ann, bob := dial(t, n, options{User: "ann"}), dial(t, n, options{Flavour: v5, User: "bob"})
		bob.refused(message("home/door", "", 1), "auth.acl_file")
		bob.Say("lobby", "chat has its own rules")
		if codes := bob.SubscribeAs(nil, filter{Filter: "home/safe"}, filter{Filter: "car/#"}).ReasonCodes; !slices.Equal(codes, []byte{0x80, 0x80}) {
			t.Errorf("SUBACK has %x", codes)
		}
		if codes := bob.SubscribeAs(nil, filter{Filter: "$share/g/home/+"}).ReasonCodes; codes[0] != 0x87 {
			t.Errorf("a member that may not read home/safe gets %x", codes)
		}
		stored := options{User: "bob", ClientID: "c", Keep: true}
		dial(t, n, stored).on("home/door", 1).on("home/lamp", 1).Disconnect()
		ann.send(retained("home/safe", "secret", 1))
		bob.on("+/+", 1)
		ann.send(message("home/safe", "secret", 1), message("car/door", "secret", 1), message("home/door", "open", 1))
		bob.expect(message("home/door", "open", 1))

		writeFile(t, file, rules+"topic deny home/door")
		bob.must(n.Reload())
		writeFile(t, file, rules+"topic denny home/door")
		if err := n.Reload(); err == nil || !strings.Contains(err.Error(), file+":6:") {
			t.Errorf("a wrong file is loaded with %v", err)
		}
		ann.send(message("home/door", "closed", 1), message("home/lamp", "on", 1))
		bob.expect(message("home/lamp", "on", 1))
		dial(t, n, stored).expect(message("home/lamp", "on", 1))
	})
}

func TestPlainLimits(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t, "limits.retained=1", "limits.message=1KiB", "auth.plain_topics=a/#", "limits.messages_per_second=1")
		c := dial(t, n, options{Flavour: v5, User: "ann"})
		c.send(retained("a/1", "x", 1), retained("a/1", "y", 1))
		c.refused(retained("a/2", "x", 1), "limits.retained")
		c.send(retained("a/1", "", 1), retained("a/2", "x", 1))
		c.refused(message("a", strings.Repeat("x", 1025), 1), "limits.message")
		c.refused(message("b", "", 1), "auth.plain_topics")
		if got := n.Metric(`madang_limit_refusals_total{limit="limits.messages_per_second"}`); got != 0 {
			t.Errorf("the quota of chat delayed %v messages", got)
		}
	})
}

func TestPlainRateLimits(t *testing.T) {
	t.Parallel()
	for key, value := range map[string]string{"limits.plain_messages_per_second": "20", "limits.plain_bytes_per_second": "20KiB"} {
		sim.Run(t, key, func(t *testing.T) {
			n := start(t, key+"="+value, "limits.message=1KiB")
			c := dial(t, n, options{}).on("t", 1)
			all := slices.Repeat([]packets.Packet{message("t", strings.Repeat("x", 1024), 1)}, 20)
			sim.Eventually(t, "the limit delays a message", func() bool {
				c.send(all...)
				for _, pk := range all {
					c.expect(pk)
				}
				return n.Metric(`madang_limit_refusals_total{limit="`+key+`"}`) > 0
			})
		})
	}
}

func TestSys(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cl := testcluster.StartCluster(t, 3, 0, testcluster.Options{Memory: true})
		cl.Meet()
		dial(t, cl.Nodes[1], options{ClientID: "away", Keep: true}).on(jobs, 1).Disconnect()
		ann := dial(t, cl.Nodes[2], options{User: "ann"}).on("t", 1)
		ann.send(retained("t", "12345", 1))
		if codes := ann.SubscribeAs(nil, filter{Filter: "$SYS/#"}).ReasonCodes; codes[0] != 0x80 {
			t.Errorf("a user gets %x", codes)
		}
		admin := dial(t, cl.Nodes[0], options{User: "admin"}).on("$SYS/#", 0)
		want := map[string]string{
			"clients/connected": "2", "clients/disconnected": "1", "clients/total": "3", "retained messages/count": "1",
			"publish/messages/received": "1", "publish/bytes/received": "5", "shared_subscriptions/count": "1", "subscriptions/count": "3",
			"uptime": `\d+ seconds`, "version": "madang version .*", "load/messages/sent/15min": `\d+\.\d\d`, "bytes/sent": `[1-9]\d+`,
		}
		for i := 0; len(want) > 0; i++ {
			pk := admin.Next()
			if i == 0 && !pk.FixedHeader.Retain || i > 400 {
				t.Fatalf("message %d has retain %v; still missing: %v", i, pk.FixedHeader.Retain, want)
			}
			if name := strings.TrimPrefix(pk.TopicName, "$SYS/broker/"); regexp.MustCompile("^" + want[name] + "$").Match(pk.Payload) {
				delete(want, name)
			}
		}
	})
}

func TestSharedMemberLosesItsRights(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		const rules = "user ann\ntopic #\nuser bob\ntopic #\n"
		file := aclFile(t, rules)
		n := start(t, "auth.acl_file="+file)
		ann, bob := dial(t, n, options{User: "ann"}).on(jobs, 2), dial(t, n, options{User: "bob"}).on(jobs, 2).on("$share/g/other", 1)
		writeFile(t, file, rules+"topic deny jobs/#")
		bob.must(n.Reload())
		for i := range byte(6) {
			pk := message("jobs/a", "moves", 2-i/2)
			ann.send(pk)
			ann.expect(pk)
		}

		ann.Unsubscribe(jobs)
		waits, other := message("jobs/a", "waits", 1), message("other", "", 1)
		ann.send(waits, other)
		bob.expect(other)
		writeFile(t, file, rules)
		bob.must(n.Reload())
		bob.expect(waits)
	})
}
