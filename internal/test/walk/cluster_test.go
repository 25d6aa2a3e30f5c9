package walk

import (
	"crypto/sha512"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/cmd/cli"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// birth says how a cluster got its data.
type birth string

const (
	founded  birth = "founded"
	restored birth = "restored"
	copied   birth = "copied"
	moved    birth = "moved"
)

// cluster is a running cluster with its model. The first one has three nodes, and each later one has one.
type cluster struct {
	model
	label            string
	birth            birth
	parent           *cluster
	dir, backupDir   string
	operatorPassword string

	voters      *testcluster.Cluster // nil with one node
	nodes       []*testcluster.Node
	connections []*connection

	before  moment         // the start of this step, or of the cluster
	moments []moment       // the start of each step
	numbers map[string]int // the step in which a message got a seq; a restore forgets none
	accepts map[*item]bool // at the last try

	hasOnlyTenant, hasLostTenant bool // the two sides of a move
	borrowsFiles                 bool // its original runs on, and may delete the objects of files
}

func (w *world) newCluster(b birth, m model) *cluster {
	c := &cluster{model: m, birth: b, dir: w.t.TempDir(), numbers: map[string]int{}, accepts: map[*item]bool{}}
	c.before = moment{time.Now(), m.clone()}
	c.label = fmt.Sprint(b, w.step)
	c.backupDir, c.operatorPassword = filepath.Join(c.dir, "backup"), "password of "+c.label
	w.must(os.Mkdir(c.backupDir, 0o700))
	return c
}

func (w *world) startFirstCluster() *cluster {
	s := scene{w, w.newCluster(founded, model{spaces: map[string]*space{}, endings: map[*item]cause{}}), home}
	key, line, err := auth.NewServiceKey("backend", home, auth.ScopeAdmin)
	w.must(err)
	keyForAll, lineForAll, err := auth.NewServiceKey("saas", auth.AllNamespaces, auth.ScopeAdmin|auth.ScopeNamespaces)
	w.must(err)
	w.serviceKeyLines, w.keyForAll = line+"\n"+lineForAll, keyForAll
	s.keep(item{kind: serviceKey, secret: key, user: "svc~backend"})
	for _, ns := range []string{home, tenant} {
		s.in(ns).keep(item{kind: serviceKey, secret: keyForAll, user: "svc~saas"})
	}
	s.voters = testcluster.StartCluster(w.t, 3, 0, testcluster.Options{File: s.writeConfig()})
	s.nodes = s.voters.Nodes
	s.join()
	return s.cluster
}

// join adds a started cluster to the walk.
func (s scene) join() {
	s.t.Cleanup(s.client.CloseIdleConnections)
	s.clusters, s.hasChangedRights = append(s.clusters, s.cluster), true
	sim.Sleep(s.t, backupDelay)
}

func (s scene) stop() {
	s.note("stops")
	s.client.CloseIdleConnections()
	var stopping sync.WaitGroup
	for _, n := range s.nodes {
		stopping.Go(func() { n.TryStop(3 * time.Second) }) // the last node has no majority for its last commands
	}
	stopping.Wait()
	s.clusters = slices.DeleteFunc(s.clusters, func(c *cluster) bool { return c == s.cluster })
}

// node returns the node that takes the requests of this step.
func (s scene) node() *testcluster.Node { return s.nodes[s.step%len(s.nodes)] }

func (s scene) url() string { return "http://" + s.node().At().Web }

func (s scene) isServed() bool {
	if s.ns == tenant {
		return !s.hasLostTenant && !s.isTenantDeleted
	}
	return !s.hasOnlyTenant
}

// inherits reports whether the cluster may accept an item of another cluster. A copy has its own secrets,
// but a password link is data of its account, like a password.
func (c *cluster) inherits(it *item) bool {
	isHeir := c.birth == restored || (c.birth == moved && it.ns == tenant) ||
		(c.birth == copied && it.kind == passwordLink)
	return c == it.origin || (isHeir && c.parent.inherits(it))
}

func (w *world) writeFile(dir, name, content string) string {
	path := filepath.Join(dir, name)
	w.must(os.MkdirAll(filepath.Dir(path), 0o700))
	w.must(os.WriteFile(path, []byte(content), 0o600))
	return path
}

// writeConfig writes the configuration of the cluster, and returns its path.
func (s scene) writeConfig() string {
	const salt = "twelve bytes"
	toBase64 := base64.StdEncoding.EncodeToString
	hash := sha512.Sum512([]byte(s.operatorPassword + salt)) // mosquitto's old form is the fastest
	var admins, users []string
	for _, prefix := range []string{"", tenant + "/", mirror + "/"} {
		admins = append(admins, prefix+operator, prefix+admin)
		users = append(users, fmt.Sprintf("%s:$6$%s$%s\n", prefix+operator, toBase64([]byte(salt)), toBase64(hash[:])))
	}
	secret := s.writeFile(s.dir, "hook.secret", "whsec_"+toBase64(hash[:32]))
	anyPort := object{"bind": "127.0.0.1:0"}
	config := object{
		"node":      object{"name": "one", "data_dir": s.dataDir()},
		"listeners": object{"mqtt": anyPort, "web": anyPort, "ops": anyPort},
		"auth": object{
			"trust": false, "register": "token", "admins": admins,
			"users_file":        s.writeFile(s.dir, "users", strings.Join(users, "")),
			"service_keys_file": s.writeFile(s.dir, "keys", s.serviceKeyLines),
			"jwt":               object{"hmac_secret_file": s.writeFile(s.dir, "issuer.secret", issuerSecret)},
			"oidc":              s.providerConfig(),
		},
		"rooms":  object{"auto_create": "off"},
		"limits": object{"message": messageLimit, "disk_reserve": 0},
		"backup": object{"url": s.backupDir, "key_file": "none"},
		"hooks": object{"before_send": object{
			"url": s.outside.url + "/check", "secret_file": secret, "allow_private": true, "rooms": roomNames[:1],
		}},
		"webhooks": []object{
			{"name": webhookName, "url": s.outside.url + "/events/" + s.label, "secret_file": secret, "allow_private": true},
		},
	}
	if !s.hasOnlyTenant {
		config["support"] = []object{{"namespace": desk, "origins": []string{"https://shop.example"}}}
	}
	if bucket := s.outside.bucket; bucket != nil {
		config["files"] = object{"s3": object{"url": bucket.URL, "credentials_file": bucket.CredentialsFile}}
	}
	return s.writeFile(s.dir, "madang.yaml", encode(config))
}

func (c *cluster) dataDir() string { return filepath.Join(c.dir, "data") }

// command runs the command line of madang in this process.
func (s scene) command(args ...string) (output string, isOK bool) {
	var stdout, stderr strings.Builder
	code := cli.Program{Dial: sim.Dial}.Run(s.t.Context(), args, strings.NewReader(""), &stdout, &stderr)
	s.note("madang %.60s -> %d %.600q", strings.Join(args, " "), code, stdout.String())
	return stdout.String() + stderr.String(), code == 0
}
