package shard_test

import (
	"bytes"
	"crypto/tls"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/cmd/cli"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/shard"
)

// newCommandWorld returns a world with one old node, whose backup is in a directory.
func newCommandWorld(t *testing.T, set ...string) (w *world, backupDir string) {
	w, backupDir = &world{t: t}, t.TempDir()
	w.old = testcluster.Start(t, testcluster.Options{Dir: t.TempDir(), Set: append(set, "backup.url="+backupDir)})
	w.admin = w.login(w.old, "admin")
	w.config.Node.Name, w.config.Node.DataDir = "one", t.TempDir()
	sim.Sleep(t, 2*time.Second) // for the first base
	return w, backupDir
}

// run runs a command for the new node, with the settings in set.
func (w *world) run(set []string, args ...string) (output string, isOK bool) {
	args = append(args, "--dev", "--data-dir", w.config.Node.DataDir, "--set", "node.name="+w.config.Node.Name)
	for _, setting := range set {
		args = append(args, "--set", setting)
	}
	var out bytes.Buffer
	code := cli.Program{Dial: sim.Dial}.Run(w.t.Context(), args, strings.NewReader(""), &out, &out)
	return out.String(), code == 0
}

func (w *world) mustRun(set []string, args ...string) (output string) {
	w.t.Helper()
	output, isOK := w.run(set, args...)
	if !isOK {
		w.t.Fatalf("madang %s: %s", strings.Join(args, " "), output)
	}
	return output
}

// keySetting returns backup.key_file for a new file with the keys.
func keySetting(t *testing.T, keys ...string) string {
	name := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(name, []byte(strings.Join(keys, "\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	return "backup.key_file=" + name
}

func newBackupKey(t *testing.T) string {
	key, err := backup.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func TestNamespaceMovesFromAnEncryptedBackup(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		oldKey, newKey := newBackupKey(t), newBackupKey(t)
		w, oldBackup := newCommandWorld(t, keySetting(t, oldKey))
		ann := w.login(w.old, "shop/ann")
		say(t, ann, "before the move")
		file := upload(t, ann, "content of a file", true)
		move := []string{
			"namespace", "move", "shop", oldBackup, "--to", newURLs[0],
			"--server", "http://" + w.admin.Addr, "--token", w.admin.Token,
		}
		for words, set := range map[string][]string{
			"set backup.key_file":                      nil,
			"a key that backup.key_file does not have": {keySetting(t, newKey)},
		} {
			if output, isOK := w.run(set, move...); isOK || !strings.Contains(output, words) {
				t.Fatalf("want a refusal with %q, got %s", words, output)
			}
			if left, err := os.ReadDir(w.config.Node.DataDir); len(left) > 0 || err != nil {
				t.Fatalf("the refused move has left %v: %v", left, err)
			}
		}
		say(t, ann, "after the refusals")

		newBackup := t.TempDir()
		set := []string{"backup.url=" + newBackup, keySetting(t, newKey, oldKey)}
		w.mustRun(set, move...)
		expectRefusal(t, ann, "GET /whoami", nil, misdirected, shard.Moved)
		n := w.startNew(testcluster.Options{Set: set})
		sim.Sleep(t, 5*time.Second) // for the first base, and the file
		n.Stop()
		w.must(filepath.WalkDir(newBackup, func(name string, _ fs.DirEntry, err error) error {
			if content, _ := os.ReadFile(name); bytes.Contains(content, []byte("content of a file")) {
				t.Errorf("%s is not encrypted", name)
			}
			return err
		}))

		w.config.Node.DataDir = t.TempDir()
		restore := []string{"restore", "--at", "latest", newBackup}
		output, isOK := w.run([]string{keySetting(t, oldKey)}, restore...)
		if isOK || !strings.Contains(output, "a key that") {
			t.Fatalf("a restore of the new backup with the old cluster's key: %s", output)
		}
		w.mustRun([]string{keySetting(t, newKey)}, restore...)
		ann = at(ann, w.startNew(testcluster.Options{}))
		if got := texts(t, ann); !slices.Equal(got, []string{"before the move", "after the refusals"}) {
			t.Errorf("the room has %q", got)
		}
		expectFile(t, ann, file, "content of a file")
	})
}

// startAuthority runs an ACME directory that counts requests and refuses them. It returns the settings of a node.
func (w *world) startAuthority(requests *atomic.Int64) []string {
	server := sim.UnstartedServer(w.t, http.HandlerFunc(func(response http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		response.WriteHeader(http.StatusForbidden)
	}))
	host, _, err := net.SplitHostPort(server.Listener.Addr().String())
	w.must(err)
	issuer, dir := certtest.New(w.t), w.t.TempDir()
	issuer.Hosts = []net.IP{net.ParseIP(host)}
	certificate, err := tls.LoadX509KeyPair(issuer.Issue(w.t, filepath.Join(dir, "directory.pem")))
	w.must(err)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
	server.StartTLS()
	return []string{
		"acme.domain=chat.example.com", "acme.bind=127.0.0.1:0", "listeners.mqtts.bind=127.0.0.1:0",
		"acme.directory_url=" + server.URL, "acme.ca_file=" + issuer.File(w.t, dir),
	}
}

func TestCopyOrdersNoCertificate(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w, backupDir := newCommandWorld(t)
		w.old.Stop()
		var requests atomic.Int64
		set := w.startAuthority(&requests)
		w.mustRun(set, "restore", "--at", "latest", backupDir, "--copy")
		n := w.startNew(testcluster.Options{Set: set})
		w.must(n.HangUp())
		sim.Sleep(t, 2*time.Minute)
		n.Stop()
		if got := requests.Load(); got != 0 {
			t.Fatalf("the copy has sent %d requests to the authority", got)
		}

		w.config.Node.DataDir = t.TempDir()
		w.mustRun(set, "restore", "--at", "latest", backupDir)
		w.startNew(testcluster.Options{Set: set})
		sim.Sleep(t, time.Second)
		if requests.Load() == 0 {
			t.Error("a restore without --copy orders no certificate either")
		}
	})
}

func TestCopyWarnsOfThePrintedCommands(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w, backupDir := newCommandWorld(t)
		say(t, w.login(w.old, "ann"), "before the moment")
		sim.Sleep(t, time.Second)
		restore := []string{"restore", "--at", time.Now().UTC().Format(backup.TimeLayout), backupDir}
		sim.Sleep(t, time.Second)
		w.admin.Must(t, "DELETE /rooms/r", nil)
		sim.Sleep(t, 2*time.Second)
		w.old.Stop()

		for _, args := range [][]string{restore, append(restore, "--copy")} {
			w.config.Node.DataDir = t.TempDir()
			output := w.mustRun(nil, args...)
			if strings.Contains(output, "against production") != slices.Contains(args, "--copy") {
				t.Errorf("%q prints %s", args, output)
			}
		}
	})
}

func TestIgnoreLaterUndoesLaterRevocations(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w, backupDir := newCommandWorld(t)
		ann, bob := w.login(w.old, "ann"), w.login(w.old, "bob")
		say(t, ann, "before the moment")
		bob.Must(t, "POST /auth/logout", nil)
		sim.Sleep(t, time.Second)
		moment := time.Now().UTC().Format(backup.TimeLayout)
		sim.Sleep(t, time.Second)
		ann.Must(t, "POST /auth/logout", nil)
		w.admin.Must(t, "DELETE /rooms/r", nil)
		sim.Sleep(t, 2*time.Second)
		w.old.Stop()

		for _, ignoresLater := range []bool{false, true} {
			args := []string{"restore", "--at", moment, backupDir}
			if ignoresLater {
				args = append(args, "--ignore-later")
			}
			w.config.Node.DataDir = t.TempDir()
			output := w.mustRun(nil, args...)
			listsDeletion := strings.Contains(output, "/rooms/r")
			endsAtMoment := strings.Contains(output, "knows nothing after "+moment)
			if listsDeletion == ignoresLater || endsAtMoment != ignoresLater {
				t.Errorf("%q prints %s", args, output)
			}
			n := w.startNew(testcluster.Options{})
			expectLoggedOut(t, at(bob, n))
			if !ignoresLater {
				expectLoggedOut(t, at(ann, n))
			} else if got := texts(t, at(ann, n)); !slices.Equal(got, []string{"before the moment"}) {
				t.Errorf("the room has %q", got)
			}
		}
	})
}
