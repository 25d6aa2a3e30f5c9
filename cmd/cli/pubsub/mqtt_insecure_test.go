//go:build real

package pubsub

import (
	"crypto/tls"
	"crypto/x509"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/certtest"
)

func TestInsecureSkipsOnlyHostName(t *testing.T) {
	ca := certtest.New(t)
	trusted := ca.File(t, t.TempDir())
	for _, tt := range []struct {
		name          string
		issuer        *certtest.Authority
		use           x509.ExtKeyUsage
		flag, refusal string
	}{
		{"with the flag", ca, x509.ExtKeyUsageServerAuth, "--insecure", ""},
		{"without the flag", ca, x509.ExtKeyUsageServerAuth, "--insecure=false", "not 127.0.0.2"},
		{"other authority", certtest.New(t), x509.ExtKeyUsageServerAuth, "--insecure", "unknown authority"},
		{"client certificate", ca, x509.ExtKeyUsageClientAuth, "--insecure", "key usage"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			cert, err := tls.LoadX509KeyPair(tt.issuer.Issue(t, filepath.Join(t.TempDir(), "server.pem"), tt.use))
			if err != nil {
				t.Fatal(err)
			}
			ln, err := tls.Listen("tcp", "127.0.0.2:0", &tls.Config{Certificates: []tls.Certificate{cert}})
			if err != nil {
				t.Fatal(err)
			}
			defer new(packetRecorder).start(t, ln)()
			code, _, errOut := call(t, "", "pub", "--url", "mqtts://"+ln.Addr().String(), "--cafile", trusted, tt.flag, "-t", "x", "-n")
			if (code == shell.ExitOK) != (tt.refusal == "") || !strings.Contains(errOut, tt.refusal) {
				t.Errorf("code %d, stderr %q", code, errOut)
			}
		})
	}
}
