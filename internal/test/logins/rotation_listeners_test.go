package logins

import (
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// newAuthority returns an authority for the servers of the network in memory, and its certificate as PEM.
func (s *site) newAuthority() (authority *certtest.Authority, block string) {
	host, _, err := net.SplitHostPort(sim.Address(s.t))
	s.must(err)
	authority = certtest.New(s.t)
	authority.Hosts = []net.IP{net.ParseIP(host)}
	text, err := os.ReadFile(authority.File(s.t, s.t.TempDir()))
	s.must(err)
	return authority, string(text)
}

// issue writes name.pem and name.key, and returns their certificate.
func (s *site) issue(authority *certtest.Authority, name string) tls.Certificate {
	cert, err := tls.LoadX509KeyPair(authority.IssueUntil(s.t, filepath.Join(s.dir, name+".pem"), time.Now().AddDate(0, 3, 0)))
	s.must(err)
	return cert
}

// getOverTLS sends a GET on a new connection. It fails for a status other than 200, and returns the state of TLS.
func (s *site) getOverTLS(config *tls.Config, url, token string) (tls.ConnectionState, error) {
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, url, nil)
	if err != nil {
		return tls.ConnectionState{}, err
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := (&http.Transport{DialContext: sim.Dial, TLSClientConfig: config, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return tls.ConnectionState{}, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s answers %d", url, resp.StatusCode)
	}
	return *resp.TLS, err
}

const listenersConfiguration = `
auth: {jwt: {hmac_secret_file: %[1]s/jwt}}
cluster: {secret_file: %[1]s/cluster}
rooms: {auto_create: public}
listeners:
  web: {cert_file: %[1]s/web.pem, key_file: %[1]s/web.key}
  ops: {cert_file: %[1]s/ops.pem, key_file: %[1]s/ops.key, client_ca_file: %[1]s/clients}
`

func TestWebAndOpsCertificatesRotateUnderLoad(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		s := &site{t: t, dir: t.TempDir(), turn: make(chan struct{}, 1), down: -1}
		secret := rand.Text() + rand.Text()
		servers, _ := s.newAuthority()
		oldClients, oldBlock := s.newAuthority()
		s.write("jwt", secret)
		s.write("cluster", rand.Text())
		s.write("clients", oldBlock)
		s.issue(servers, "web")
		s.issue(servers, "ops")
		file := s.write("madang.yaml", fmt.Sprintf(listenersConfiguration, s.dir))
		s.Cluster = testcluster.StartCluster(t, 3, 0, testcluster.Options{Prod: true, File: file})
		clientOf := func(authority *certtest.Authority) *tls.Config {
			return &tls.Config{RootCAs: servers.Pool, Certificates: []tls.Certificate{s.issue(authority, "client")}, MinVersion: tls.VersionTLS12}
		}
		client, token := clientOf(oldClients), s.jwt(secret)
		visit := func(n *testcluster.Node, as *tls.Config) (web, ops tls.ConnectionState, err error) {
			web, webErr := s.getOverTLS(as, "https://"+n.Addr("web")+"/api/v1/whoami", token)
			ops, opsErr := s.getOverTLS(as, "https://"+n.Addr("ops")+"/cluster", "")
			return web, ops, errors.Join(webErr, opsErr)
		}
		s.also = func(n *testcluster.Node) error {
			_, _, err := visit(n, client)
			return err
		}
		s.use("jwt", token)
		defer s.startLoad()()

		sim.Step(t, "certificates of web and ops", func(t *testing.T) {
			newWeb, newOps := s.issue(servers, "web"), s.issue(servers, "ops")
			s.reload()
			for _, n := range s.Nodes {
				web, ops, err := visit(n, client)
				s.must(err)
				if !web.PeerCertificates[0].Equal(newWeb.Leaf) || !ops.PeerCertificates[0].Equal(newOps.Leaf) {
					t.Errorf("%s shows an old certificate", n.Name())
				}
			}
		})
		sim.Step(t, "authority of the ops clients", func(t *testing.T) {
			oldClient := client
			newClients, newBlock := s.newAuthority()
			s.write("clients", oldBlock+newBlock)
			s.reload()
			s.betweenRounds(func() { client = clientOf(newClients) })
			s.write("clients", newBlock)
			s.reload()
			for _, n := range s.Nodes {
				if _, _, err := visit(n, oldClient); err == nil {
					t.Errorf("%s accepts a client of the old authority", n.Name())
				}
			}
		})
		if s.logins.Load() < 25 {
			t.Errorf("the load made only %d logins", s.logins.Load())
		}
	})
}
