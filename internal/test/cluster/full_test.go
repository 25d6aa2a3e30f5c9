package cluster

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage"
)

// TestFullDisk checks a node whose disk is nearly full. It refuses writes of clients. A v3.1.1 client gets no answer
// instead, since it would take one for success. Reads and sessions still work, and writes work again when there is
// space.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			d := new(chat.Disk)
			d.Free.Store(10 << 30)
			n := testcluster.Start(t, testcluster.Options{Usage: d.Usage, Set: []string{"limits.disk_free=1GiB"}})
			room := chat.Room(t)
			o := mqtttest.Options{Flavour: as, User: "writer", ClientID: as.String(), Keep: true}
			w := mqtttest.Dial(t, n.At(), o)
			w.Subscribe("chat/me/error")
			w.Say(room, "0")
			d.Free.Store(1<<30 - 1)
			sim.Eventually(t, "the node is not ready", func() bool {
				code, text := readyz(t, n)
				return code == http.StatusServiceUnavailable && strings.Contains(text, "limits.disk_free is 1024 MiB") &&
					strings.Contains(text, "writes are refused")
			})
			began := clock.Now()
			answer, err := w.TryPublish(mqtttest.Message(chat.SendTopic(room), "1", 1))
			if as.Version == mqtttest.V5 {
				if err != nil || answer.ReasonCode != 0x97 || !strings.Contains(answer.Properties.ReasonString, "disk") {
					t.Errorf("%v, %#x %q", err, answer.ReasonCode, answer.Properties.ReasonString)
				}
			} else if err == nil || answer.FixedHeader.Type == packets.Puback {
				t.Errorf("a v3.1.1 client was answered: %v", answer)
			} else {
				sim.ExpectTime(t, "the connection ends", began, 30*time.Second, 31*time.Second)
			}
			if pk := w.Next(); pk.TopicName != "chat/me/error" || !strings.Contains(string(pk.Payload), `"code":"storage_full"`) {
				t.Errorf("%s %s", pk.TopicName, pk.Payload)
			}
			if code := postText(t, n, room); code != http.StatusServiceUnavailable {
				t.Errorf("a message by HTTP: %d", code)
			}
			r := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "reader", ClientID: as.String(), Keep: true})
			r.Subscribe("$last/5/" + chat.MsgFilter(room))
			inOrder(t, chat.Collect(t, r, room, 1, 1))
			d.Free.Store(2 << 30)
			sim.Eventually(t, "the node is ready", func() bool { code, _ := readyz(t, n); return code == http.StatusOK })
			if as.Version != mqtttest.V5 {
				w.Ended()
				w = mqtttest.Dial(t, n.At(), o)
			}
			pk := mqtttest.Message(chat.SendTopic(room), "1", 1)
			pk.FixedHeader.Dup = as.Version != mqtttest.V5 // as libraries do on a new connection
			w.Publish(pk)
			if last := chat.Collect(t, r, room, 2, 1); last[0].Text() != "1" {
				t.Errorf("after it %q", last[0].Text())
			}
		})
	}
}

// TestFullDiskOfTheLeader checks that a leader without disk space hands over leadership. It accepts messages again
// when it has space.
func TestFullDiskOfTheLeader(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var disks sync.Map // by directory
		of := func(dir string) *chat.Disk {
			fresh := new(chat.Disk)
			fresh.Free.Store(10 << 30)
			d, _ := disks.LoadOrStore(dir, fresh)
			return d.(*chat.Disk)
		}
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: []string{"limits.disk_free=1GiB"}, Usage: func(dir string) (uint64, uint64, error) {
			return of(dir).Usage(dir)
		}})
		leader := c.Leader()
		of(leader.Dir()).Free.Store(1)
		sim.Eventually(t, "another node leads", func() bool { return !leader.App.Node().IsLeader() })
		room := chat.Room(t)
		w := mqtttest.Dial(t, c.Leader().At(), mqtttest.Options{User: "w", ClientID: "w"})
		for i := range 20 {
			w.Say(room, fmt.Sprint(i))
		}
		c.SameDigest(storage.RoomKey{NS: "chat", Room: room}, 20)
		of(leader.Dir()).Free.Store(2 << 30)
		sim.Eventually(t, "it is ready", func() bool { code, _ := readyz(t, leader); return code == http.StatusOK })
		mqtttest.Dial(t, leader.At(), mqtttest.Options{User: "x", ClientID: "x"}).Say(room, "0")
	})
}

// TestFullDiskOfAFollower checks that a follower without disk space accepts messages while a majority of the nodes has
// space. Otherwise it refuses them and names the full nodes.
func TestFullDiskOfAFollower(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var full sync.Map // by directory
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: []string{"limits.disk_free=1GiB"}, Usage: func(dir string) (uint64, uint64, error) {
			if _, is := full.Load(dir); is {
				return 1, 100 << 30, nil
			}
			return 10 << 30, 100 << 30, nil
		}})
		follower, other := c.Followers()[0], c.Followers()[1]
		room := chat.Room(t)
		w := mqtttest.Dial(t, follower.At(), mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "w", ClientID: "w"})
		full.Store(follower.Dir(), true)
		sim.Eventually(t, "the leader's status names the failed check", func() bool {
			return slices.ContainsFunc(c.Leader().Cluster().Nodes, func(n api.ClusterNode) bool {
				return n.Node == follower.Name() && slices.Equal(n.Failed, []string{"disk"})
			})
		})
		for i := range 20 {
			w.Say(room, fmt.Sprint(i))
		}
		full.Store(other.Dir(), true)
		sim.Eventually(t, "a majority lacks room, and the refusal names both nodes", func() bool {
			pk := w.Publish(mqtttest.Message(chat.SendTopic(room), "no", 1))
			why := pk.Properties.ReasonString
			return pk.ReasonCode == 0x97 && strings.Contains(why, follower.Name()) && strings.Contains(why, other.Name())
		})
	})
}

// postText sends a message by HTTP and returns the status.
func postText(t *testing.T, n *testcluster.Node, room string) int {
	t.Helper()
	base := "http://" + n.At().Web + "/api/v1"
	resp, err := webtest.Client.Post(base+"/auth/login", "application/json", strings.NewReader(`{"user":"poster","password":"x"}`))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	token := regexp.MustCompile(`"token":"([^"]*)"`).FindSubmatch(text)
	if err != nil || token == nil {
		t.Fatalf("login: %v %s", err, text)
	}
	req, err := http.NewRequest(http.MethodPost, base+"/rooms/"+room+"/messages", strings.NewReader("by http"))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+string(token[1]))
	req.Header.Set("Content-Type", "text/plain")
	resp, err = webtest.Client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	return resp.StatusCode
}
