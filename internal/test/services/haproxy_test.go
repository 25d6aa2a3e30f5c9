//go:build real && linux

package services

import (
	"crypto/tls"
	"net"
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

// startBehindHAProxy starts three nodes whose links a test can cut, and HAProxy with the configuration of madang init.
func startBehindHAProxy(t *testing.T) *testcluster.Cluster {
	t.Helper()
	needOwnNetwork(t)
	out, hosts := t.TempDir(), map[string]string{"one": "127.0.0.2", "two": "127.0.0.3", "three": "127.0.0.4"}
	run(t, process.Build(t), "init", "--domain=127.0.0.1", "--nodes=127.0.0.2,127.0.0.3,127.0.0.4", "--out="+out,
		"--proxy=haproxy", "--proxy-address=127.0.0.1")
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
	startServer(t, listens, "unshare", "--mount", "sh", "-ec", onOwnMachine, "sh", filepath.Join(out, "haproxy"),
		"haproxy", "/usr/sbin/haproxy", "-db", "-f", "/etc/haproxy/haproxy.cfg")
	return c
}

// The reader is a stock client, and its node reaches nobody. So only the proxy can move it.
func TestHAProxyMovesReaderOfCutOffNode(t *testing.T) {
	c := startBehindHAProxy(t)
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
