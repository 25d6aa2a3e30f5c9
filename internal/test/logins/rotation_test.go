package logins

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

var v5 = mqtttest.Flavour{Version: mqtttest.V5}

// site is a cluster whose nodes share their files, and a load of logins and messages.
type site struct {
	*testcluster.Cluster
	t   *testing.T
	dir string

	tokens sync.Map      // what the load logs in with, by kind
	turn   chan struct{} // held by a round of the load, and while down changes
	down   int           // index of the node that restarts; -1 = none
	logins atomic.Int64
	also   func(n *testcluster.Node) error // a further login of each round; nil = none
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) write(name, text string) string {
	path := filepath.Join(s.dir, name)
	s.must(os.WriteFile(path, []byte(text), 0o600))
	return path
}

// configure writes the configuration. The arguments add to the sections auth, auth.jwt and cluster.
func (s *site) configure(roles, jwt, cluster string) string {
	return s.write("madang.yaml", fmt.Sprintf("auth: {%[2]s, service_keys_file: %[1]s/keys, jwt: {hmac_secret_file: %[1]s/jwt, %[3]s}}\n"+
		"cluster: {secret_file: %[1]s/cluster, %[4]s}\nlisteners: {ops: {token_file: %[1]s/ops}}\nrooms: {auto_create: public}\nfiles: {enabled: true}\n",
		s.dir, roles, jwt, cluster))
}

// load connects with each token to each node and sends a message, until stop is closed.
func (s *site) load(stop <-chan struct{}) {
	for {
		select {
		case <-stop:
			return
		case <-time.After(time.Second):
		}
		s.turn <- struct{}{}
		for i, at := range s.At() {
			if i == s.down {
				continue
			}
			for kind, token := range s.tokens.Range {
				if err := s.send(at, token.(string)); err != nil {
					s.t.Errorf("%s on node %d: %v", kind, i, err)
				}
				s.logins.Add(1)
			}
			if s.also == nil {
				continue
			}
			if err := s.also(s.Nodes[i]); err != nil {
				s.t.Errorf("node %d: %v", i, err)
			}
		}
		<-s.turn
	}
}

// startLoad runs the load until stop is called.
func (s *site) startLoad() (stop func()) {
	stopped := make(chan struct{})
	var load sync.WaitGroup
	load.Go(func() { s.load(stopped) })
	return func() {
		close(stopped)
		load.Wait()
	}
}

func (s *site) send(at mqtttest.Addresses, token string) error {
	c, err := mqtttest.TryDial(s.t, at, mqtttest.Options{Flavour: v5, User: "-", Password: token})
	if err != nil {
		return err
	}
	defer c.Cut()
	ack, err := c.TryPublish(mqtttest.Message("chat/rooms/lobby/send", "hello", 1))
	if err == nil && ack.ReasonCode >= 0x80 {
		err = fmt.Errorf("PUBACK %#x %s", ack.ReasonCode, ack.Properties.ReasonString)
	}
	return err
}

// betweenRounds runs f while the load pauses, and then waits for two more rounds.
func (s *site) betweenRounds(f func()) {
	s.turn <- struct{}{}
	f()
	<-s.turn
	sim.Sleep(s.t, 2*time.Second)
}

func (s *site) use(kind, token string) { s.betweenRounds(func() { s.tokens.Store(kind, token) }) }

func (s *site) reload() {
	for _, n := range s.Nodes {
		s.must(n.HangUp())
		sim.Sleep(s.t, time.Second)
	}
}

func (s *site) restart() {
	for i, n := range s.Nodes {
		s.betweenRounds(func() { s.down = i })
		n.Restart()
		s.Meet()
	}
	s.betweenRounds(func() { s.down = -1 })
}

func (s *site) as(node int, token string) webtest.Caller {
	return webtest.Caller{Addr: s.Nodes[node].At().Web, Token: token}
}

func (s *site) expectRefused(token string) {
	s.t.Helper()
	for i := range s.Nodes {
		if status, answer := s.as(i, token).Ask(s.t, "GET /whoami", nil); status != http.StatusUnauthorized {
			s.t.Errorf("node %d answers the old secret with %d %v", i, status, answer)
		}
	}
}

func (s *site) expectLink(link string, isValid bool) {
	s.t.Helper()
	for i := range s.Nodes {
		if status, answer := s.as(i, "").Send(s.t, link, ""); (status == http.StatusOK) != isValid || status >= http.StatusInternalServerError {
			s.t.Errorf("node %d answers the link with %d %s", i, status, answer)
		}
	}
}

func (s *site) expectOps(token string, want int) {
	s.t.Helper()
	for _, n := range s.Nodes {
		req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, "http://"+n.Addr("ops")+"/cluster", nil)
		s.must(err)
		req.Header.Set("Authorization", "Bearer "+token)
		resp, err := webtest.Client.Do(req)
		s.must(err)
		if _ = resp.Body.Close(); resp.StatusCode != want {
			s.t.Errorf("%s answers the ops token %s with %d", n.Name(), token, resp.StatusCode)
		}
	}
}

func (s *site) jwt(secret string) string {
	token, err := auth.IssueToken([]byte(secret), "ann", auth.TokenClaims{Roles: []string{"admin"}}, time.Hour)
	s.must(err)
	return token
}

func (s *site) serviceKey() (key, line string) {
	key, line, err := auth.NewServiceKey("game", "chat", auth.ScopeAdmin)
	s.must(err)
	return key, line + "\n"
}

func TestSecretsRotateUnderLoad(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		const roles = "admins: [boss], auditors: [boss]"
		s := &site{t: t, dir: t.TempDir(), turn: make(chan struct{}, 1), down: -1}
		oldJWT, oldCluster := rand.Text()+rand.Text(), rand.Text()
		oldKey, oldLine := s.serviceKey()
		s.write("jwt", oldJWT)
		s.write("cluster", oldCluster)
		s.write("keys", oldLine)
		s.write("ops", "old\n")
		s.Cluster = testcluster.StartCluster(t, 3, 0, testcluster.Options{Prod: true, File: s.configure(roles, "", "")})
		s.as(0, oldKey).Must(t, "POST /users", map[string]any{"user": "boss", "password": "a long password"})
		s.as(0, oldKey).Must(t, "POST /rooms", map[string]any{"room": "lobby", "kind": "public"})
		login := s.as(0, "").Must(t, "POST /auth/login", map[string]any{"user": "boss", "password": "a long password", "device": "d"})
		renew := func() string {
			return fmt.Sprint(s.as(1, "").Must(t, "POST /auth/renew", map[string]any{"renewal": login["renewal"]})["token"])
		}
		oldToken := fmt.Sprint(login["token"])
		s.use("jwt", s.jwt(oldJWT))
		s.use("service key", oldKey)
		s.use("login", oldToken)
		defer s.startLoad()()

		sim.Step(t, "HMAC secret, service key and ops token", func(t *testing.T) {
			newJWT := rand.Text() + rand.Text()
			newKey, newLine := s.serviceKey()
			s.configure(roles, "hmac_previous_secret_file: "+s.write("previous", oldJWT), "")
			s.write("jwt", newJWT)
			s.write("keys", oldLine+newLine)
			s.write("ops", "old\nnew\n")
			s.reload()
			s.expectOps("old", http.StatusOK)
			s.expectOps("new", http.StatusOK)
			s.use("jwt", s.jwt(newJWT))
			s.use("service key", newKey)
			s.configure(roles, "", "")
			s.write("keys", newLine)
			s.write("ops", "new\n")
			s.reload()
			s.expectRefused(s.jwt(oldJWT))
			s.expectRefused(oldKey)
			s.expectOps("old", http.StatusUnauthorized)
			s.expectOps("new", http.StatusOK)
		})
		sim.Step(t, "the secret of the broker's tokens", func(t *testing.T) {
			open := mqtttest.Dial(t, s.Nodes[2].At(), mqtttest.Options{Flavour: v5, User: "-", Password: oldToken})
			file, _ := chat.SendFile(t, s.Nodes[0], oldToken, "lobby", "bytes")
			oldLink := chat.Link(t, s.Nodes[0], oldToken, "lobby", file)
			s.as(0, oldToken).Must(t, "POST /cluster/tokens/rotate", nil)
			sim.Sleep(t, time.Minute)
			s.expectLink(oldLink, true)
			newToken := renew()
			s.use("login", newToken)
			s.must(open.Ping())
			newLink := chat.Link(t, s.Nodes[0], newToken, "lobby", file)
			s.as(1, newToken).Must(t, "POST /cluster/tokens/retire", nil)
			open.Ended()
			sim.Settle()
			s.expectRefused(oldToken)
			s.expectLink(oldLink, false)
			s.expectLink(newLink, true)
			s.use("login", renew())
		})
		sim.Step(t, "cluster secret", func(t *testing.T) {
			newCluster := rand.Text()
			s.configure(roles, "", "other_secret_file: "+s.write("other", newCluster))
			s.restart()
			s.write("cluster", newCluster)
			s.write("other", oldCluster)
			s.restart()
			s.configure(roles, "", "")
			s.restart()
			s.expectRefused(oldToken)
			s.write("cluster", oldCluster)
			n := s.Followers()[0]
			s.betweenRounds(func() { s.down = slices.Index(s.Nodes, n) })
			n.Stop()
			s.must(n.TryOpen())
			sim.Sleep(t, 5*time.Second)
			if leader := n.Node().Leader(); leader != "" {
				t.Errorf("a node with the old secret follows %s", leader)
			}
			_ = n.TryStop(time.Second) // it cannot commit its last commands
			s.write("cluster", newCluster)
			n.Begin()
		})
		sim.Step(t, "roles", func(t *testing.T) {
			boss := s.as(0, renew())
			open := mqtttest.Dial(t, s.Nodes[0].At(), mqtttest.Options{Flavour: v5, User: "-", Password: boss.Token})
			open.Subscribe("$all/chat/rooms/+/msg/text")
			open.Next()
			s.configure("admins: []", "", "")
			s.reload()
			if me := boss.Must(t, "GET /whoami", nil); me["admin"] == true || me["auditor"] == true {
				t.Errorf("the token is still %v", me)
			}
			before := open.Waiting()
			if sim.Sleep(t, 3*time.Second); open.Waiting() != before {
				t.Error("the open connection still reads all rooms")
			}
		})
		if s.logins.Load() < 500 {
			t.Errorf("the load made only %d logins", s.logins.Load())
		}
	})
}
