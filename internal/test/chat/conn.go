package chat

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// OpenConn opens a connection without sending anything.
func OpenConn(t testing.TB, n *testcluster.Node, as mqtttest.Flavour) net.Conn {
	t.Helper()
	conn, err := mqtttest.Open(n.At(), as)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// AwaitClosed waits until the broker has closed the connection.
func AwaitClosed(t testing.TB, conn net.Conn) {
	t.Helper()
	timer := time.AfterFunc(sim.Patience, func() { _ = conn.Close() })
	_, _ = io.Copy(io.Discard, conn)
	if !timer.Stop() {
		t.Fatal("the connection was not closed")
	}
	_ = conn.Close()
}

// ExpectService checks that the node serves another client.
func ExpectService(t testing.TB, n *testcluster.Node, as mqtttest.Flavour) {
	t.Helper()
	c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "witness", ClientID: "w"})
	defer c.Disconnect()
	c.Subscribe(MsgFilter("witness"))
	c.Say("witness", "alive")
	if e := Parse(t, c.Next()); e.Text() != "alive" {
		t.Fatalf("got %q", e.Text())
	}
}
