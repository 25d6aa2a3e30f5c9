//go:build real

package services

import (
	"crypto/tls"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// TestACMEChallenges lets pebble reach one port of a node, or none.
func TestACMEChallenges(t *testing.T) {
	t.Setenv("PEBBLE_VA_NOSLEEP", "1")
	t.Setenv("PEBBLE_WFE_NONCEREJECT", "0")
	for _, open := range []string{"http", "tls", "none"} {
		t.Run(open, func(t *testing.T) {
			dir, authority, directory := t.TempDir(), certtest.New(t), porttest.Free(t)
			cert, key := authority.Issue(t, filepath.Join(dir, "api.pem"))
			binds := map[string]string{"http": porttest.Free(t), "tls": porttest.Free(t)}
			asked := map[string]string{"http": porttest.Free(t), "tls": porttest.Free(t), open: binds[open]}
			port := func(name string) string { return strings.TrimPrefix(asked[name], "127.0.0.1:") }
			config := fmt.Appendf(nil, `{"pebble":{"listenAddress":%q,"certificate":%q,"privateKey":%q,"httpPort":%s,"tlsPort":%s}}`, directory, cert, key, port("http"), port("tls"))
			if err := os.WriteFile(dir+"/pebble.json", config, 0o600); err != nil {
				t.Fatal(err)
			}
			kill := startServer(t, func() bool {
				conn, err := net.Dial("tcp", directory)
				return err == nil && conn.Close() == nil
			}, "pebble", "-config", dir+"/pebble.json")
			n := testcluster.Start(t, testcluster.Options{Set: []string{
				"acme.domain=localhost", "acme.directory_url=https://" + directory + "/dir", "acme.ca_file=" + authority.File(t, dir),
				"acme.bind=" + binds["http"], "listeners.web.bind=" + binds["tls"], "listeners.mqtts.bind=127.0.0.1:0",
			}})
			isIssued := func() bool {
				conn, err := tls.Dial("tcp", n.Addr("mqtts"), &tls.Config{InsecureSkipVerify: true}) // without SNI
				if err != nil {
					t.Fatal(err)
				}
				defer conn.Close()
				return strings.HasPrefix(conn.ConnectionState().PeerCertificates[0].Issuer.CommonName, "Pebble")
			}
			if open == "none" {
				sim.EventuallyWithBackoff(t, "an alert reports the order", func() bool {
					_, alerts := webtest.Get(t, "http://"+n.Addr("ops")+"/cluster/alerts")
					return strings.Contains(alerts, "acme.domain has failed") && !isIssued()
				})
				return
			}
			sim.EventuallyWithBackoff(t, "the certificate is in use", isIssued)
			kill()
			if n.Restart(); !isIssued() {
				t.Error("the restart has lost the certificate")
			}
		})
	}
}
