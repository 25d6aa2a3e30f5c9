package mqtt

import (
	"crypto/tls"
	"path/filepath"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// withBackend returns the options of nodes with one turn and TLS on mqtts, and an API key. The second result checks
// whether a handshake passes a crowd.
func withBackend(t *testing.T) (testcluster.Options, func(*testcluster.Node, bool), string) {
	authority := certtest.New(t)
	cert, key := authority.Issue(t, filepath.Join(t.TempDir(), "node.pem"))
	o, keys := withKeys(t, "limits.connecting=1", "listeners.mqtts.bind=127.0.0.1:0",
		"listeners.mqtts.cert_file="+cert, "listeners.mqtts.key_file="+key)
	trust := &tls.Config{RootCAs: authority.Pool, ServerName: "127.0.0.1", MinVersion: tls.VersionTLS12}
	return o, func(node *testcluster.Node, passes bool) {
		t.Helper()
		const crowd = 2 * time.Second
		n, began, wait := crowdedNode{Node: node, t: t}, clock.Now(), crowd
		n.occupy(crowd)
		if err := tls.Client(n.open("mqtts"), trust).HandshakeContext(t.Context()); err != nil {
			t.Fatal(err)
		}
		if passes {
			wait = 0
		}
		sim.ExpectTime(t, "the handshake", began, wait, wait+10*time.Millisecond)
		sim.Sleep(t, crowd)
	}, keys["all"]
}

func TestBackendPassesACrowdOnEachNode(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		o, expectPass, key := withBackend(t)
		c := testcluster.StartCluster(t, 3, 0, o)
		other := c.Followers()[0]
		webtest.Caller{Addr: c.Leader().At().Web, Token: key + "x"}.Send(t, "GET /whoami", "")
		sim.Sleep(t, time.Second)
		expectPass(other, false)
		webtest.Caller{Addr: c.Leader().At().Web, Token: key}.Must(t, "GET /whoami", nil)
		sim.Sleep(t, time.Second)
		expectPass(other, true)
		added := c.Add(true)
		sim.Sleep(t, 3*time.Second)
		expectPass(added, true)
	})
}

func TestBackendPassesACrowdAfterARestart(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		o, expectPass, key := withBackend(t)
		n := testcluster.Start(t, o)
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "-", Password: key}).Disconnect()
		sim.Sleep(t, time.Second)
		n.Restart()
		expectPass(n, true)
	})
}
