package logins

import (
	"crypto/rand"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// servicesConfiguration has variables for the addresses of the services, and for the secrets that are not in files.
const servicesConfiguration = `
auth:
  jwt: {jwks_url: "$HOOKS/jwks", jwks_ca_file: $DIR/authorities, issuer: issuer, audience: chat, roles_claim: roles}
  http: {url: "$HOOKS/login", secret_file: $DIR/hooks, $TRUST, format: mosquitto-status}
cluster: {ca_file: $DIR/nodes}
webhooks: [{name: w, namespaces: [chat], url: "$HOOKS/events", secret_file: $DIR/hooks, $TRUST}]
hooks: {before_send: {url: "$HOOKS/before", secret_file: $DIR/hooks, $TRUST, on_failure: closed}}
alerts:
  webhook: {url: "$HOOKS/alerts?token=alerts-$TOKEN", secret_file: $DIR/hooks, $TRUST}
  heartbeat_url: "$HOOKS/heartbeat?token=heartbeat-$TOKEN"
  mail: {server: "$MAIL", tls: implicit, ca_file: $DIR/authorities, user: madang, password_file: $DIR/mail, from: a@example.com, to: [b@example.com]}
files: {enabled: true, s3: {url: "$BUCKET/chat/files", credentials_file: $CREDENTIALS, ca_file: $DIR/buckets}}
push:
  contact: mailto:ops@example.com
  vapid_key_file: $DIR/vapid
  allow_private: true
  ca_file: $DIR/authorities
  providers:
    - {name: fcm, service: fcm, key_file: $FCMKEY, url: "$FCM", $TRUST}
    - {name: apns, service: apns, key_file: $APNSKEY, key_id: $APNSID, team_id: $TEAM, topic: $TOPIC, url: "$APNS", $TRUST}
`

// services is a site with a mock of each service that a node calls.
type services struct {
	*site
	accounts  *accounts
	receiver  *receiver
	hooks     *tlsServer // also serves the key set, and lends its certificate to the mail server
	bucket    *s3test.Server
	bucketTLS *tlsServer
	webPush   *pushtest.WebPush
	fcm       *pushtest.FCM
	apns      *pushtest.APNs

	variables map[string]string // of servicesConfiguration
	keySet    atomic.Value      // the JWKs, with commas between them
	sign      func(user string) string
	age       string // "old" or "new": the end of the secrets in accounts that the nodes must use
	rooms     int
}

func (s *services) startMocks(cert, bucketCert tls.Certificate) {
	t, secret := s.t, newHookSecret()
	s.accounts, s.receiver = &accounts{t: t}, &receiver{t: t, signatures: map[string]int{}}
	s.write("hooks", secret)
	s.receiver.use(secret)
	s.hooks = startTLSServer(t, s, cert)
	s.bucket = s3test.Start(t)
	s.accounts.guardBucket(s.bucket)
	s.bucketTLS = startTLSServer(t, s.bucket, bucketCert)
	s.webPush, s.fcm, s.apns = pushtest.NewWebPush(t), pushtest.NewFCM(t), pushtest.NewAPNs(t)
	s.useCertificate(cert)
	s.variables = map[string]string{
		"DIR": s.dir, "TRUST": "allow_private: true, ca_file: " + s.dir + "/authorities", "HOOKS": s.hooks.URL,
		"MAIL": s.accounts.startMail(s.hooks.TLS), "BUCKET": s.bucketTLS.URL, "CREDENTIALS": s.bucket.CredentialsFile,
		"FCM": s.fcm.URL, "FCMKEY": s.fcm.KeyFile,
		"APNS": s.apns.URL, "APNSKEY": s.apns.KeyFile, "APNSID": pushtest.KeyID, "TEAM": pushtest.TeamID, "TOPIC": pushtest.Topic,
	}
}

func (s *services) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch token := r.URL.Query().Get("token"); {
	case token != "" && !s.accounts.accepts(token):
		w.WriteHeader(http.StatusNotFound)
	case r.URL.Path == "/jwks":
		fmt.Fprintf(w, `{"keys":[%s]}`, s.keySet.Load())
	case r.URL.Path != "/heartbeat":
		s.receiver.ServeHTTP(w, r)
	}
}

// useCertificate gives all services but the bucket a new certificate.
func (s *services) useCertificate(cert tls.Certificate) {
	s.hooks.UseCertificate(cert)
	s.webPush.UseCertificate(cert)
	s.fcm.UseCertificate(cert)
	s.apns.UseCertificate(cert)
}

func (s *services) writeConfiguration() string {
	return s.write("madang.yaml", os.Expand(servicesConfiguration, func(name string) string { return s.variables[name] }))
}

// createAccounts creates the secrets of one age at the services, and writes them to the files of the nodes.
func (s *services) createAccounts(age string) (file string) {
	s.accounts.create("mail-"+age, "bucket-"+age, "alerts-"+age, "heartbeat-"+age)
	s.age, s.variables["TOKEN"] = age, age
	s.write("mail", "mail-"+age)
	s.bucket.WriteKey(s.t, "bucket-"+age)
	return s.writeConfiguration()
}

// subscribe sets the push token of one of bob's devices.
func (s *services) subscribe(service, token string) {
	s.as(0, s.sign("bob")).Must(s.t, "PUT /me/devices/"+service+"/push", map[string]any{"provider": service, "token": token})
}

// subscribeBrowser subscribes with the VAPID key that the nodes name, and returns that key.
func (s *services) subscribeBrowser() string {
	key := fmt.Sprint(s.as(0, s.sign("bob")).Must(s.t, "GET /me/push", nil)["vapid_key"])
	s.webPush.RestrictTo(key)
	s.subscribe("webpush", s.webPush.Token("bob"))
	return key
}

// expectPushes sends a message to a new room, and waits until each push service has accepted it.
func (s *services) expectPushes() {
	s.t.Helper()
	s.rooms++
	room, ann := fmt.Sprint("room", s.rooms), s.as(0, s.sign("ann"))
	ann.Must(s.t, "POST /rooms", map[string]any{"room": room, "kind": "public"})
	s.as(0, s.sign("bob")).Must(s.t, "POST /rooms/"+room+"/join", nil)
	ann.Must(s.t, "POST /rooms/"+room+"/messages", map[string]any{"data": map[string]any{"text": "hello"}})
	for name, mock := range map[string]*pushtest.Server{"Web Push": s.webPush.Server, "FCM": s.fcm.Server, "APNs": s.apns.Server} {
		sim.Eventually(s.t, name+" accepts a push", func() bool {
			return slices.ContainsFunc(mock.Pushes("bob"), func(p pushtest.Push) bool { return p.Payload.Room == room })
		})
	}
}

// expectFiles lets each node write a file to the bucket, and read it.
func (s *services) expectFiles() {
	s.t.Helper()
	for _, n := range s.Nodes {
		s.accounts.expectUse(func() {
			token, content := s.sign("ann"), rand.Text()
			id := chat.Upload(s.t, n, token, "lobby", content)
			if got := chat.MustRequest(s.t, n, token, "GET /rooms/lobby/files/"+id, ""); got != content {
				s.t.Errorf("%s returns the file %q, want %q", n.Name(), got, content)
			}
		}, "bucket-"+s.age)
	}
}

// expectAlerts lets each node send a test alert by mail and by webhook.
func (s *services) expectAlerts() {
	s.t.Helper()
	for i := range s.Nodes {
		s.accounts.expectUse(func() { s.as(i, s.sign("ann")).Must(s.t, "POST /cluster/alerts/test", nil) }, "mail-"+s.age, "alerts-"+s.age)
	}
}

// expectHooks waits for a request of each hook, and checks that each node has fetched the key set since a time.
func (s *services) expectHooks(since time.Time) {
	s.t.Helper()
	s.receiver.take()
	sim.Sleep(s.t, 2*time.Second)
	if got := s.receiver.take(); got["/events"] == 0 || got["/before"] == 0 || got["/login"] == 0 {
		s.t.Errorf("only these hooks were called: %v", got)
	}
	for _, n := range s.Nodes {
		if n.Metric("madang_jwks_fetch_timestamp_seconds") < float64(since.Unix()) {
			s.t.Errorf("%s has not fetched the key set", n.Name())
		}
	}
}

// logInByHTTP connects with a password that auth.http checks.
func (s *services) logInByHTTP(n *testcluster.Node) error {
	c, err := mqtttest.TryDial(s.t, n.At(), mqtttest.Options{Flavour: v5, User: "eve", Password: "a long password"})
	if err == nil {
		c.Cut()
	}
	return err
}

func (s *services) issueForNodes(authority *certtest.Authority) {
	for _, name := range []string{"one", "two", "three"} {
		s.issue(authority, name)
	}
}

func newVAPIDKey() string { return base64.RawURLEncoding.EncodeToString(provider.NewSecret()) + "\n" }

func TestServiceSecretsAndAuthoritiesRotateUnderLoad(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		s := &services{site: &site{t: t, dir: t.TempDir(), turn: make(chan struct{}, 1), down: -1}}
		oldServices, oldServicesBlock := s.newAuthority()
		oldBuckets, oldBucketsBlock := s.newAuthority()
		oldNodes, oldNodesBlock := s.newAuthority()
		oldVAPID := newVAPIDKey()
		oldJWK, sign := s.newJWK("old")
		s.sign = sign
		s.keySet.Store(oldJWK)
		s.write("authorities", oldServicesBlock)
		s.write("buckets", oldBucketsBlock)
		s.write("nodes", oldNodesBlock)
		s.write("vapid", oldVAPID)
		s.issueForNodes(oldNodes)
		s.startMocks(s.issue(oldServices, "service"), s.issue(oldBuckets, "bucket"))
		s.Cluster = testcluster.StartCluster(t, 3, 0, testcluster.Options{Prod: true, File: s.createAccounts("old"), SetOf: func(node string) []string {
			base := filepath.Join(s.dir, node)
			return []string{"cluster.cert_file=" + base + ".pem", "cluster.key_file=" + base + ".key"}
		}})
		s.as(0, s.sign("ann")).Must(t, "POST /rooms", map[string]any{"room": "lobby", "kind": "public"})
		s.as(0, s.sign("bob")).Must(t, "POST /rooms/lobby/join", nil)
		s.subscribe("fcm", s.fcm.Token("bob"))
		s.subscribe("apns", s.apns.Token("bob"))
		firstVAPID := s.subscribeBrowser()
		s.also = s.logInByHTTP
		s.use("jwt", s.sign("ann"))
		defer s.startLoad()()

		sim.Step(t, "keys at jwks_url", func(*testing.T) {
			oldToken := s.sign("ann")
			newJWK, sign := s.newJWK("new")
			s.keySet.Store(oldJWK + "," + newJWK)
			s.sign = sign
			s.use("jwt", s.sign("ann"))
			s.keySet.Store(newJWK)
			s.reload() // fetches the key set before the five minutes are over
			s.expectRefused(oldToken)
		})
		sim.Step(t, "keys of VAPID, FCM and APNs", func(t *testing.T) {
			s.expectPushes()
			newVAPID := newVAPIDKey()
			s.write("vapid", newVAPID+oldVAPID)
			s.variables["FCMKEY"] = s.fcm.AddKey("key-2")
			s.variables["APNSKEY"], s.variables["APNSID"] = s.apns.AddKey("KEY6543210"), "KEY6543210"
			s.writeConfiguration()
			s.must(s.Leader().HangUp())
			s.reload()
			s.fcm.RevokeFirstKey()
			s.apns.RevokeFirstKey()
			s.expectPushes()
			if s.subscribeBrowser() == firstVAPID {
				t.Error("browsers still subscribe with the old key")
			}
			s.write("vapid", newVAPID)
			s.reload()
			s.expectPushes()
		})
		sim.Step(t, "mail password, access key of S3 and tokens in the URLs of alerts", func(*testing.T) {
			s.expectFiles()
			s.createAccounts("new")
			s.accounts.expectUse(s.reload, "heartbeat-new")
			for _, kind := range []string{"mail", "bucket", "alerts", "heartbeat"} {
				s.accounts.valid.Delete(kind + "-old")
			}
			s.expectAlerts()
			s.expectFiles()
		})
		sim.Step(t, "authority of hooks, push, alerts, auth.http and auth.jwt", func(*testing.T) {
			authority, block := s.newAuthority()
			s.write("authorities", oldServicesBlock+block)
			s.reload()
			s.betweenRounds(func() {
				sim.Settle()
				s.useCertificate(s.issue(authority, "service"))
				sim.Settle()
			})
			s.write("authorities", block)
			began := time.Now()
			s.reload()
			s.expectHooks(began)
			s.expectAlerts()
			s.expectPushes()
		})
		sim.Step(t, "certificates and authorities of the cluster and of the bucket", func(*testing.T) {
			if !scale.IsFull() {
				return // nine restarts cost as much as all other steps
			}
			s.issue(oldNodes, "one") // the first restart also applies a new certificate of the same authority
			nodes, nodesBlock := s.newAuthority()
			buckets, bucketsBlock := s.newAuthority()
			s.write("nodes", oldNodesBlock+nodesBlock)
			s.write("buckets", oldBucketsBlock+bucketsBlock)
			s.restart()
			s.bucketTLS.UseCertificate(s.issue(buckets, "bucket"))
			s.issueForNodes(nodes)
			s.restart()
			s.expectFiles()
			s.write("nodes", nodesBlock)
			s.write("buckets", bucketsBlock)
			s.restart()
			s.expectFiles()
		})
		if s.logins.Load() < 75 {
			t.Errorf("the load made only %d logins", s.logins.Load())
		}
	})
}
