//go:build real

package cli

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/mqtttest"
)

// TestTLS checks that only clients that trust the certificate of a node can connect over TLS. After SIGHUP, new
// connections get a renewed certificate and old connections stay open. An invalid certificate changes nothing.
func TestTLS(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ca := certtest.New(t)
	cert, key := ca.Issue(t, filepath.Join(dir, "server.pem"), x509.ExtKeyUsageServerAuth)
	trusted := ca.File(t, dir)
	args := []string{"--dev", "--set", "listeners.mqtts.bind=127.0.0.1:0"}
	for _, l := range []string{"mqtts", "web", "ops"} {
		args = append(args, "--set", "listeners."+l+".cert_file="+cert, "--set", "listeners."+l+".key_file="+key)
	}
	n := startNode(t, nodeArgs(filepath.Join(dir, "data"), args...)...)
	mqtts, wss := n.url("MQTT over TLS"), n.url("MQTT over WebSocket")
	if !strings.HasPrefix(mqtts, "mqtts://") || !strings.HasPrefix(wss, "wss://") ||
		!strings.HasPrefix(n.url("HTTP API"), "https://") || !strings.HasPrefix(n.url("for operators"), "https://") {
		t.Errorf("the banner names no TLS:\n%s", n.banner)
	}

	// A message sent over one transport is received over all others.
	const in, out = "chat/rooms/lobby/send", "$last/1/chat/rooms/lobby/msg/#"
	for _, u := range []string{mqtts, wss} {
		command(t, "", shell.ExitOK, "pub", "--url", u, "--cafile", trusted, "-u", "alice", "-P", "x", "-t", in, "-m", "over "+u)
		for _, v := range []string{mqtts, wss, n.url("MQTT")} {
			args := []string{"sub", "--url", v, "-u", "bob", "-P", "x", "-t", out, "-C", "1"}
			if v != n.url("MQTT") {
				args = append(args, "--cafile", trusted)
			}
			got, _ := command(t, "", shell.ExitOK, args...)
			if !strings.Contains(got, "over "+u) {
				t.Errorf("through %s came %q", v, got)
			}
		}
		_, why := command(t, "", shell.ExitFailure, "pub", "--url", u, "-u", "alice", "-P", "x", "-t", in, "-m", "x")
		if !strings.Contains(why, "certificate") {
			t.Errorf("a client that does not know the authority hears %q", why)
		}
	}
	api := []string{"room", "list", "--server", "https://" + n.at().Web, "--user", "alice", "--password-stdin"}
	command(t, "x\n", shell.ExitOK, append(api, "--cafile", trusted)...)
	stranger := certtest.New(t).File(t, t.TempDir())
	for _, args := range [][]string{{"sub", "--url", mqtts, "-t", out}, api} {
		_, why := command(t, "x\n", shell.ExitFailure, append(args, "--cafile", stranger)...)
		if !strings.Contains(why, "certificate signed by unknown authority") || !strings.Contains(why, "give --cafile") {
			t.Errorf("%s of one who knows another authority says %q", args[0], why)
		}
	}

	// Renew the certificate.
	old := dialTLS(t, ca, mqtts)
	shown := map[string]string{}
	for what, u := range n.urls() {
		if what != "MQTT" {
			shown[what] = serial(t, ca, u)
		}
	}
	ca.Issue(t, filepath.Join(dir, "server.pem"), x509.ExtKeyUsageServerAuth)
	n.reload(taken)
	renewed := serial(t, ca, mqtts)
	for what, before := range shown {
		if now := serial(t, ca, n.url(what)); now == before || now != renewed {
			t.Errorf("%s shows %s, before %s", what, now, before)
		}
	}
	old.ping()

	good, err := os.ReadFile(cert)
	if err != nil {
		t.Fatal(err)
	}
	rewrite(t, cert, "no certificate")
	if text := n.reload(notTaken); !strings.Contains(text, "listeners.mqtts.cert_file") {
		t.Errorf("the log does not name the key:\n%s", text)
	}
	if now := serial(t, ca, mqtts); now != renewed {
		t.Errorf("a bad file changed the certificate from %s to %s", renewed, now)
	}
	rewrite(t, cert, string(good))
	old.ping()
	n.stop()
}

// tlsClient is an MQTT connection over TLS that can send PINGREQ.
type tlsClient struct {
	t    testing.TB
	conn net.Conn
}

func dialTLS(t testing.TB, ca *certtest.Authority, to string) *tlsClient {
	t.Helper()
	c := &tlsClient{t, handshake(t, ca, to)}
	t.Cleanup(func() { c.conn.Close() })
	c.ask(&packets.Packet{
		FixedHeader: packets.FixedHeader{Type: packets.Connect}, ProtocolVersion: mqtttest.V311,
		Connect: packets.ConnectParams{ProtocolName: []byte("MQTT"), ClientIdentifier: "old", Clean: true},
	}, packets.Connack)
	return c
}

func (c *tlsClient) ping() {
	c.t.Helper()
	c.ask(&packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Pingreq}}, packets.Pingresp)
}

func (c *tlsClient) ask(pk *packets.Packet, want byte) {
	c.t.Helper()
	b, err := mqtttest.Encode(pk)
	if err != nil {
		c.t.Fatal(err)
	}
	_ = c.conn.SetDeadline(time.Now().Add(patience)) // an error here also makes the next line fail
	if _, err := c.conn.Write(b); err != nil {
		c.t.Fatal(err)
	}
	if got, err := mqtttest.ReadPacket(c.conn, mqtttest.V311); err != nil || got.FixedHeader.Type != want || got.ReasonCode != 0 {
		c.t.Fatalf("packet type %d, code %#x, %v; want type %d", got.FixedHeader.Type, got.ReasonCode, err, want)
	}
}

// handshake connects to the address of a URL and checks the certificate.
func handshake(t testing.TB, ca *certtest.Authority, to string) *tls.Conn {
	t.Helper()
	u, err := url.Parse(to)
	if err != nil {
		t.Fatal(err)
	}
	conn, err := tls.Dial("tcp", u.Host, &tls.Config{RootCAs: ca.Pool})
	if err != nil {
		t.Fatalf("%s: %v", to, err)
	}
	return conn
}

// serial returns the serial number of the certificate for new connections.
func serial(t testing.TB, ca *certtest.Authority, to string) string {
	t.Helper()
	conn := handshake(t, ca, to)
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
}
