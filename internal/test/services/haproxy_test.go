//go:build real && linux

package services

import (
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	paho "github.com/eclipse/paho.mqtt.golang"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// startBehind starts three nodes whose links a test can cut, and a proxy with the configuration of madang init.
func startBehind(t *testing.T, proxy string) *testcluster.Cluster {
	t.Helper()
	needOwnNetwork(t)
	out, hosts := t.TempDir(), map[string]string{"one": "127.0.0.2", "two": "127.0.0.3", "three": "127.0.0.4"}
	run(t, process.Build(t), "init", "--domain=127.0.0.1", "--nodes=127.0.0.2,127.0.0.3,127.0.0.4", "--out="+out,
		"--proxy="+proxy, "--proxy-address=127.0.0.1")
	c := testcluster.StartCluster(t, 3, 0, testcluster.Options{SetOf: func(node string) []string {
		return []string{
			"listeners.mqtt.bind=" + hosts[node] + ":1883", "listeners.web.bind=" + hosts[node] + ":8080",
			"listeners.ops.bind=" + hosts[node] + ":8081",
			"listeners.mqtt.proxy_protocol=true", "listeners.mqtt.trusted_proxies=127.0.0.1",
		}
	}})
	listens := func() bool {
		conn, err := net.Dial("tcp", "127.0.0.1:8883")
		return err == nil && conn.Close() == nil
	}
	args := []string{"--mount", "sh", "-ec", onOwnMachine, "sh", filepath.Join(out, proxy), proxy}
	startServer(t, listens, "unshare", append(args, proxies[proxy]...)...)
	return c
}

// The reader is a stock client, and its node reaches nobody. So only the proxy can move it.
func TestHAProxyMovesReaderOfCutOffNode(t *testing.T) {
	c := startBehind(t, "haproxy")
	got, lost := new(process.Output), make(chan error, 100)
	reader := paho.NewClient(paho.NewClientOptions().AddBroker("tls://127.0.0.1:8883").
		SetTLSConfig(&tls.Config{InsecureSkipVerify: true}). // TestInitBehindProxy checks the certificate.
		SetClientID("phone").SetUsername("bob").SetPassword("x").SetCleanSession(false).
		SetConnectionLostHandler(func(_ paho.Client, err error) { lost <- err }).
		SetDefaultPublishHandler(func(_ paho.Client, m paho.Message) { _, _ = got.Write(m.Payload()) }))
	await := func(token paho.Token) {
		t.Helper()
		<-token.Done()
		if err := token.Error(); err != nil {
			t.Fatal(err)
		}
	}
	await(reader.Connect())
	defer reader.Disconnect(0)
	await(reader.Subscribe(chat.MsgFilter("lobby"), 1, nil))
	home := c.Nodes[slices.IndexFunc(c.Nodes, func(n *testcluster.Node) bool { return n.Broker().Connections() == 1 })]

	began := time.Now()
	c.Isolate(home)
	leader := c.LeaderOf(home)
	chat.MustRequest(t, leader, chat.Login(t, leader, "ann"), "POST /rooms/lobby/messages", `{"data":"next"}`)
	sim.Eventually(t, "the reader has the message", func() bool { return strings.Contains(got.String(), "next") })
	t.Logf("the reader has the message %v after the cut", time.Since(began))
	t.Logf("its first connection ended with: %v", <-lost)

	// Now no node has a leader. The alert opens 20 s after the probes have failed.
	c.Isolate(leader)
	sim.Eventually(t, "the outage has an alert", func() bool {
		return leader.Metric(`madang_alert{name="no_leader"}`) == 1
	})
	if len(lost) > 0 {
		t.Errorf("the reader has lost its connection, although no node is better: %v", <-lost)
	}
}

// The full node has the fewest connections, so leastconn would prefer it.
func TestHAProxySparesFullNode(t *testing.T) {
	c := startBehind(t, "haproxy")
	connect := func() (paho.Client, error) {
		client := paho.NewClient(paho.NewClientOptions().AddBroker("tls://127.0.0.1:8883").SetAutoReconnect(false).
			SetTLSConfig(&tls.Config{InsecureSkipVerify: true}).SetUsername(rand.Text()).SetProtocolVersion(4))
		token := client.Connect()
		<-token.Done()
		t.Cleanup(func() { client.Disconnect(0) })
		return client, token.Error()
	}
	var clients []paho.Client
	sim.Eventually(t, "each node has a client", func() bool {
		if client, err := connect(); err == nil {
			clients = append(clients, client)
		}
		return !slices.ContainsFunc(c.Nodes, func(n *testcluster.Node) bool { return n.Broker().Connections() == 0 })
	})
	limit := func(n *testcluster.Node, connections int) {
		file := filepath.Join(t.TempDir(), "madang.yaml")
		if err := os.WriteFile(file, fmt.Appendf(nil, "limits: {connections: %d}", connections), 0o600); err != nil {
			t.Fatal(err)
		}
		n.ReloadWith(file)
	}
	limit(c.Nodes[0], 1)
	sim.Eventually(t, "ten clients in a row get in", func() bool {
		for range 10 {
			if _, err := connect(); err != nil {
				return false
			}
		}
		return true
	})

	// When all nodes are full, all get new connections again, so that HTTP works where it still can.
	refusals := func() float64 { return c.Nodes[0].Metric(`madang_limit_refusals_total{limit="limits.connections"}`) }
	before := refusals()
	limit(c.Nodes[1], 1)
	limit(c.Nodes[2], 1)
	sim.Eventually(t, "the first node is tried again", func() bool {
		_, _ = connect()
		return refusals() > before
	})
	limit(c.Nodes[0], 1000)
	sim.Eventually(t, "the first node admits a client", func() bool {
		_, err := connect()
		return err == nil
	})
	if slices.ContainsFunc(clients, func(c paho.Client) bool { return !c.IsConnectionOpen() }) {
		t.Error("a client of a full node has lost its connection")
	}
}
