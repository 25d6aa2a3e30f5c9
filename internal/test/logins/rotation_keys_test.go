package logins

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// receiver serves webhooks, alerts, the before-send hook and auth.http. Like a real one, it knows only one secret.
type receiver struct {
	t *testing.T

	mu         sync.Mutex
	signer     webhook.Signer
	signatures map[string]int // in the last request, by path
}

func (v *receiver) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // the signature fails for a part of the body
	seconds, _ := strconv.ParseInt(r.Header.Get(webhook.HeaderTimestamp), 10, 64)
	signatures := strings.Fields(r.Header.Get(webhook.HeaderSignature))
	v.mu.Lock()
	defer v.mu.Unlock()
	if !slices.Contains(signatures, v.signer.Sign(r.Header.Get(webhook.HeaderID), seconds, body)) {
		v.t.Errorf("a request to %s has no valid signature", r.URL.Path)
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	v.signatures[r.URL.Path] = len(signatures)
	if r.URL.Path == "/before" {
		_, _ = io.WriteString(w, `{"action":"allow"}`)
	}
}

func (v *receiver) use(secret string) {
	signer, err := webhook.ParseSecrets(secret)
	if err != nil {
		v.t.Fatal(err)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.signer = signer
}

// take returns the numbers of signatures since its last call.
func (v *receiver) take() (signatures map[string]int) {
	v.mu.Lock()
	defer v.mu.Unlock()
	signatures, v.signatures = v.signatures, map[string]int{}
	return signatures
}

func newHookSecret() string {
	return "whsec_" + base64.StdEncoding.EncodeToString([]byte(rand.Text())) + "\n"
}

// newIssuerKey returns a public key as PEM, and an admin's token that it verifies.
func (s *site) newIssuerKey() (block, token string) {
	public, private, err := ed25519.GenerateKey(nil)
	s.must(err)
	der, err := x509.MarshalPKIXPublicKey(public)
	s.must(err)
	claims := jwt.MapClaims{"sub": "ann", "roles": []string{"admin"}, "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix()}
	claims["aud"] = "chat"
	token, err = jwt.NewWithClaims(jwt.SigningMethodEdDSA, claims).SignedString(private)
	s.must(err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})), token
}

const firstPassword = "a long password"

// logInOverTLS connects to a listener of MQTT with a password. The caller closes the connection.
func (s *site) logInOverTLS(address string, roots *x509.CertPool, user, password string) (*tls.Conn, error) {
	var connect bytes.Buffer
	pk := packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Connect}, ProtocolVersion: mqtttest.V311, Connect: packets.ConnectParams{
		ProtocolName: []byte("MQTT"), Clean: true, ClientIdentifier: rand.Text(),
		UsernameFlag: true, Username: []byte(user), PasswordFlag: true, Password: []byte(password),
	}}
	if err := pk.ConnectEncode(&connect); err != nil {
		return nil, err
	}
	plain, err := sim.Dial(s.t.Context(), "tcp", address)
	if err != nil {
		return nil, err
	}
	conn := tls.Client(plain, &tls.Config{RootCAs: roots, ServerName: "127.0.0.1", MinVersion: tls.VersionTLS12})
	if err := exchange(conn, connect.Bytes(), []byte{packets.Connack << 4, 2, 0, 0}); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// exchange sends a packet and compares the answer.
func exchange(conn io.ReadWriter, packet, want []byte) error {
	if _, err := conn.Write(packet); err != nil {
		return err
	}
	got := make([]byte, len(want))
	if _, err := io.ReadFull(conn, got); err != nil {
		return err
	}
	if !bytes.Equal(got, want) {
		return fmt.Errorf("the answer is %x, want %x", got, want)
	}
	return nil
}

// rotateCertificate replaces node.pem, the certificate of a listener of MQTT, while eve is connected.
func (s *site) rotateCertificate(listener string, authority *certtest.Authority) {
	open, err := s.logInOverTLS(s.Nodes[0].Addr(listener), authority.Pool, "eve", firstPassword)
	s.must(err)
	defer open.Close()
	cert := s.issue(authority, "node")
	s.reload()
	s.must(exchange(open, []byte{packets.Pingreq << 4, 0}, []byte{packets.Pingresp << 4, 0}))
	for _, n := range s.Nodes {
		conn, err := s.logInOverTLS(n.Addr(listener), authority.Pool, "eve", firstPassword)
		s.must(err)
		if !conn.ConnectionState().PeerCertificates[0].Equal(cert.Leaf) {
			s.t.Errorf("%s shows the old certificate", n.Name())
		}
		_ = conn.Close()
	}
}

const keysConfiguration = `
auth:
  jwt: {public_key_file: %[1]s/issuer, audience: chat, roles_claim: roles}
  http: {url: "%[2]s/login", secret_file: %[1]s/hooks, allow_private: true, format: mosquitto-status}
cluster: {secret_file: %[1]s/cluster}
listeners: {mqtts: {bind: "127.0.0.1:0", cert_file: %[1]s/node.pem, key_file: %[1]s/node.key}}
webhooks: [{name: w, namespaces: [chat], url: "%[2]s/events", secret_file: %[1]s/hooks, allow_private: true}]
hooks: {before_send: {url: "%[2]s/before", secret_file: %[1]s/hooks, allow_private: true, on_failure: closed}}
alerts: {webhook: {url: "%[2]s/alerts", secret_file: %[1]s/hooks, allow_private: true}}
`

func TestKeysAndHookSecretsRotateUnderLoad(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		s := &site{t: t, dir: t.TempDir(), turn: make(chan struct{}, 1), down: -1}
		authority := certtest.New(t)
		s.issue(authority, "node")
		oldSecret := newHookSecret()
		oldKey, oldToken := s.newIssuerKey()
		s.write("hooks", oldSecret)
		s.write("issuer", oldKey)
		s.write("cluster", rand.Text())
		hooks := &receiver{t: t, signatures: map[string]int{}}
		hooks.use(oldSecret)
		file := s.write("madang.yaml", fmt.Sprintf(keysConfiguration, s.dir, sim.Server(t, hooks).URL))
		s.Cluster = testcluster.StartCluster(t, 3, 0, testcluster.Options{Prod: true, File: file})
		s.as(0, oldToken).Must(t, "POST /rooms", map[string]any{"room": "lobby", "kind": "public"})
		s.use("jwt", oldToken)
		s.also = func(n *testcluster.Node) error {
			conn, err := s.logInOverTLS(n.Addr("mqtts"), authority.Pool, "eve", firstPassword)
			if err == nil {
				_ = conn.Close()
			}
			return err
		}
		defer s.startLoad()()

		sim.Step(t, "secrets of webhooks, before-send, auth.http and alerts", func(t *testing.T) {
			expectSignatures := func(n int) {
				t.Helper()
				hooks.take()
				sim.Sleep(t, 2*time.Second)
				s.as(0, oldToken).Must(t, "POST /cluster/alerts/test", nil)
				if got, want := hooks.take(), map[string]int{"/events": n, "/before": n, "/login": n, "/alerts": n}; !maps.Equal(got, want) {
					t.Errorf("the requests have the signatures %v, want %v", got, want)
				}
			}
			newSecret := newHookSecret()
			s.write("hooks", oldSecret+newSecret)
			s.reload()
			expectSignatures(2)
			hooks.use(newSecret)
			expectSignatures(2)
			s.write("hooks", newSecret)
			s.reload()
			expectSignatures(1)
		})
		sim.Step(t, "public key of the issuer", func(*testing.T) {
			newKey, newToken := s.newIssuerKey()
			s.write("issuer", oldKey+newKey)
			s.reload()
			s.use("jwt", newToken)
			s.write("issuer", newKey)
			s.reload()
			s.expectRefused(oldToken)
		})
		sim.Step(t, "certificate of a listener", func(*testing.T) { s.rotateCertificate("mqtts", authority) })
		if s.logins.Load() < 50 {
			t.Errorf("the load made only %d logins", s.logins.Load())
		}
	})
}
