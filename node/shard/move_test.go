package shard_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/node/shard"
)

const (
	serverMoved = 0x9d
	misdirected = http.StatusMisdirectedRequest
)

var (
	v5  = mqtttest.Flavour{Version: mqtttest.V5}
	hey = map[string]any{"data": map[string]any{"text": "hey"}}
)

// writer sends numbered messages without a cid, one at a time, and follows a server reference.
type writer struct {
	name  string
	acked int
	wait  time.Duration // the longest for one message
}

func (x *writer) run(t *testing.T, old *testcluster.Node, moved *atomic.Pointer[testcluster.Node], stop *atomic.Bool) {
	var c *mqtttest.Client
	for node, began := old, time.Now(); !stop.Load(); <-time.After(20 * time.Millisecond) {
		if c == nil {
			var err error
			if c, err = mqtttest.TryDial(t, node.At(), mqtttest.Options{Flavour: v5, User: "shop/" + x.name, ClientID: "c"}); err != nil {
				if c != nil && c.Connack.ReasonCode == serverMoved && moved.Load() != nil {
					node = moved.Load()
				}
				c = nil
				continue
			}
		}
		switch ack, err := c.TryPublish(mqtttest.Message("shop/rooms/r/send", fmt.Sprint(x.name, "-", x.acked), 1)); {
		case err != nil:
			c = nil
		case ack.ReasonCode >= 0x80:
			t.Errorf("%s was refused: %s", x.name, ack.Properties.ReasonString)
			return
		default:
			x.acked, x.wait, began = x.acked+1, max(x.wait, time.Since(began)), time.Now()
		}
	}
}

func TestNamespaceMovesUnderLoad(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t, 3, testcluster.Options{})
		other := mqtttest.Dial(t, w.old.At(), mqtttest.Options{User: "bob", ClientID: "c"})
		var moved atomic.Pointer[testcluster.Node]
		var stop atomic.Bool
		var running sync.WaitGroup
		defer running.Wait()
		defer stop.Store(true)
		var writers []*writer
		for i, n := range w.cluster.Nodes {
			x := &writer{name: fmt.Sprint("w", i)}
			writers = append(writers, x)
			running.Go(func() { x.run(t, n, &moved, &stop) })
		}
		sim.Sleep(t, time.Second)
		w.onCall = func(shard.NamespaceStateInput, bool) { other.Say("r", "meanwhile") }
		w.must(w.move("shop"))
		moved.Store(w.startNew(testcluster.Options{}))
		sim.Sleep(t, 2*time.Second)
		stop.Store(true)
		running.Wait()

		stored := texts(t, w.login(moved.Load(), "shop/ann"))
		for _, x := range writers {
			var want []string
			for i := range x.acked {
				want = append(want, fmt.Sprint(x.name, "-", i))
			}
			got := slices.DeleteFunc(slices.Clone(stored), func(text string) bool { return !strings.HasPrefix(text, x.name) })
			if !slices.Equal(got, want) || x.acked < 80 {
				t.Errorf("%s has %d acknowledgements, and the new cluster has %q", x.name, x.acked, got)
			}
			if x.wait < 2*time.Second || x.wait > 6*time.Second {
				t.Errorf("%s has waited for %v", x.name, x.wait)
			}
		}
		other.Say("r", "afterwards")
	})
}

func TestLoginsSessionsAndFilesMove(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t, 1, testcluster.Options{})
		login := webtest.Caller{Addr: w.old.At().Web}.Must(t, "POST /auth/login", map[string]any{"user": "shop/ann", "password": "x", "device": "phone"})
		ann, bob := webtest.Caller{Addr: w.old.At().Web, Token: login["token"].(string)}, w.login(w.old, "bob")
		ann.Must(t, "PUT /me/devices/phone/push", map[string]any{"provider": "other", "token": "t"})
		ended := w.login(w.old, "shop/cat")
		ended.Must(t, "POST /auth/logout", nil)
		early, late := upload(t, ann, "early", true), ""
		upload(t, bob, "of chat", true)

		reader := mqtttest.Options{Flavour: v5, User: "shop/dan", ClientID: "c", Keep: true}
		online, away := mqtttest.Dial(t, w.old.At(), reader), reader
		away.ClientID = "away"
		online.Subscribe("shop/rooms/r/msg/#")
		c := mqtttest.Dial(t, w.old.At(), away)
		c.Subscribe("shop/rooms/r/msg/#")
		c.Disconnect()
		w.onCall = func(in shard.NamespaceStateInput, isAnswered bool) {
			if in.State == shard.Paused && !isAnswered {
				say(t, ann, "last")
				online.Next()
				late = upload(t, ann, "late", false)
			}
		}
		w.must(w.move("shop"))
		n := w.startNew(testcluster.Options{})

		moved := at(ann, n)
		moved.Must(t, "POST /rooms/r/messages", map[string]any{"files": []string{late}, "data": map[string]any{"text": "new"}})
		expectFile(t, moved, early, "early")
		expectFile(t, moved, late, "late")
		moved.Must(t, "POST /auth/renew", map[string]any{"renewal": login["renewal"]})
		expectRefusal(t, at(ended, n), "GET /whoami", nil, http.StatusUnauthorized, "unauthenticated")
		if devices, err := n.Store().PushDevices("shop", "ann"); len(devices) != 1 {
			t.Errorf("push tokens: %v, %v", devices, err)
		}
		for _, o := range []struct {
			mqtttest.Options
			next string
		}{{reader, `"seq":4`}, {away, `"seq":3`}} {
			c := mqtttest.Dial(t, n.At(), o.Options)
			if got := c.Next(); !c.Connack.SessionPresent || !strings.Contains(string(got.Payload), o.next) {
				t.Errorf("%s resumes with %s, want %s", o.ClientID, got.Payload, o.next)
			}
		}
		if copies, _ := filepath.Glob(w.config.FilesDir() + "/??/*"); len(copies) != 2 {
			t.Errorf("the new node has the files %q", copies)
		}
	})
}

func TestEachClusterRefusesTheOthersNamespaces(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t, 1, testcluster.Options{})
		ann, bob := w.login(w.old, "shop/ann"), w.login(w.old, "bob")
		nobody := webtest.Caller{Addr: w.old.At().Web}
		password := map[string]any{"user": "shop/ann", "password": "x", "device": "phone"}
		renewal := map[string]any{"renewal": nobody.Must(t, "POST /auth/login", password)["renewal"]}
		w.must(w.move("shop"))
		n := w.startNew(testcluster.Options{})
		for _, step := range []func(){func() {}, w.deleteShop} {
			step()
			for _, answer := range []map[string]any{
				expectRefusal(t, ann, "GET /rooms", nil, misdirected, "moved"),
				expectRefusal(t, nobody, "POST /auth/login", password, misdirected, "moved"),
				expectRefusal(t, nobody, "POST /auth/renew", renewal, misdirected, "moved"),
			} {
				if answer["location"] != newURLs[0] || answer["revoked"] != nil {
					t.Errorf("the refusal is %v", answer)
				}
			}
			for f, want := range map[mqtttest.Flavour]string{v5: "shop.example.com:1884", {Version: mqtttest.V5, Web: true}: "wss://shop.example.com/mqtt"} {
				c, _ := mqtttest.TryDial(t, w.old.At(), mqtttest.Options{Flavour: f, User: "-", Password: ann.Token})
				if c.Connack.ReasonCode != serverMoved || c.Reference() != want {
					t.Errorf("%v: %#x with %q, want %q", f, c.Connack.ReasonCode, c.Reference(), want)
				}
			}
		}
		say(t, bob, "still here")
		expectRefusal(t, at(bob, n), "GET /rooms/r/messages", nil, misdirected, "moved")
		expectRefusal(t, webtest.Caller{Addr: n.At().Web}, "GET /rooms/r/messages", nil, misdirected, "moved")
		admin := w.login(n, "admin")
		expectRefusal(t, admin, "POST /rooms/r/messages", hey, misdirected, "moved")
		const onlyShop = "[map[data:stored namespace:shop state:served " +
			"usage:map[file_bytes:0 message_bytes:120 messages:1 rooms:1 users:1]]]"
		if all := fmt.Sprint(admin.Must(t, "GET /cluster/namespaces", nil)["namespaces"]); all != onlyShop {
			t.Errorf("the new cluster has %s", all)
		}
	})
}

// The move dies before or after each of its calls. The old cluster then takes a write if it can.
func TestKilledMoveNeverLeavesTwoOwners(t *testing.T) {
	const steps = 8
	for step := range steps {
		t.Run(fmt.Sprint("step ", step), func(t *testing.T) {
			t.Parallel()
			sim.Always(t, func(t *testing.T) {
				w, calls := newWorld(t, 1, testcluster.Options{}), 0
				ann, want := w.login(w.old, "shop/ann"), []string{"first"}
				w.onCall = func(shard.NamespaceStateInput, bool) {
					if calls++; calls == step+1 {
						kill()
					}
				}
				if err := w.move("shop"); !errors.Is(err, errKilled) {
					t.Fatalf("the move has ended with %v", err)
				}
				if _, err := app.New(&w.config, app.Options{}); err == nil || !strings.Contains(err.Error(), "madang namespace move") {
					t.Fatalf("the new node starts: %v", err)
				}
				sim.Sleep(t, shard.PauseLength)
				if step == steps-1 {
					expectRefusal(t, ann, "POST /rooms/r/messages", hey, misdirected, "moved")
				} else {
					say(t, ann, "between")
					want = append(want, "between")
				}
				w.must(w.move("shop"))
				expectRefusal(t, ann, "POST /rooms/r/messages", hey, misdirected, "moved")
				if got := texts(t, at(ann, w.startNew(testcluster.Options{}))); !slices.Equal(got, want) {
					t.Errorf("the new cluster has %q, want %q", got, want)
				}

				w.config.Node.DataDir = t.TempDir()
				if err := w.move("shop"); err == nil || !strings.Contains(err.Error(), "is moved") {
					t.Errorf("a second move: %v", err)
				}
			})
		})
	}
}

func TestMoveSurvivesALostLeader(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t, 3, testcluster.Options{})
		ann := w.login(w.old, "shop/ann")
		w.onCall = func(in shard.NamespaceStateInput, isAnswered bool) {
			if in.State == shard.Paused && !isAnswered {
				say(t, ann, "last")
			} else if in.State == shard.Paused {
				w.cluster.Isolate(w.cluster.Leader())
			}
		}
		w.must(w.move("shop"))
		w.cluster.Heal()
		if got := texts(t, at(ann, w.startNew(testcluster.Options{}))); !slices.Equal(got, []string{"first", "last"}) {
			t.Errorf("the new cluster has %q", got)
		}
	})
}

func TestMoveIsCalledOffWhenTheBackupLags(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t, 1, testcluster.Options{})
		ann := w.login(w.old, "shop/ann")
		var paused time.Time
		w.onCall = func(in shard.NamespaceStateInput, isAnswered bool) {
			if in.State != shard.Paused {
				return
			}
			if paused = time.Now(); isAnswered {
				if answer := expectRefusal(t, ann, "POST /rooms/r/messages", hey, http.StatusServiceUnavailable, "no_quorum"); answer["retry_after"] == nil {
					t.Errorf("the refusal is %v", answer)
				}
				return
			}
			w.backup.Intercept(func(out http.ResponseWriter, r *http.Request) bool {
				if r.Method == http.MethodPut {
					_, _ = io.Copy(io.Discard, r.Body)
					s3test.Fail(out, r, http.StatusInsufficientStorage, "XMinioStorageFull")
				}
				return r.Method == http.MethodPut
			})
		}
		if err := w.move("shop"); err == nil || !strings.Contains(err.Error(), "the backup lacks the newest entries") {
			t.Fatalf("the move has ended with %v", err)
		}
		sim.ExpectTime(t, "the pause", paused, 15*time.Second, 18*time.Second)
		say(t, ann, "again")

		w.onCall = func(in shard.NamespaceStateInput, _ bool) {
			if in.State == shard.Paused {
				t.Error("the next move pauses although the backup lags")
			}
		}
		if err := w.move("shop"); err == nil {
			t.Error("the next move succeeds")
		}
		if err := w.move("chat"); err == nil || !strings.Contains(err.Error(), `has a move of namespace "shop"`) {
			t.Errorf("a move of another namespace: %v", err)
		}
	})
}

func TestOperatorTakesANamespaceBack(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t, 1, testcluster.Options{})
		ann := w.login(w.old, "shop/ann")
		w.onCall = func(in shard.NamespaceStateInput, isAnswered bool) {
			if in.State == shard.Moved && isAnswered {
				kill()
			}
		}
		if err := w.move("shop"); !errors.Is(err, errKilled) {
			t.Fatal(err)
		}
		w.change(shard.Served)
		say(t, ann, "back")
		w.onCall = func(shard.NamespaceStateInput, bool) {}
		w.must(w.move("shop"))
		if got := texts(t, at(ann, w.startNew(testcluster.Options{}))); !slices.Equal(got, []string{"first", "back"}) {
			t.Errorf("the new cluster has %q", got)
		}
	})
}

func TestNeitherClusterDeletesTheOthersObjects(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		bucket := s3test.Start(t)
		o := testcluster.Options{Set: []string{"files.s3.url=" + bucket.URL, "files.s3.credentials_file=" + bucket.CredentialsFile, "auth.login_ttl=72h"}}
		w := newWorld(t, 1, o)
		ann, bob := w.login(w.old, "shop/ann"), w.login(w.old, "bob")
		ofShop, ofChat := upload(t, ann, "of shop", false), upload(t, bob, "of chat", false)
		if err := w.move("shop"); err == nil || !strings.Contains(err.Error(), "set files.s3.url") {
			t.Fatalf("a move without the bucket: %v", err)
		}
		w.config.Files.S3 = config.S3{URL: bucket.URL, CredentialsFile: bucket.CredentialsFile}
		w.must(w.move("shop"))
		ann = at(ann, w.startNew(o))
		ann.Must(t, "POST /rooms/r/messages", map[string]any{"files": []string{ofShop}})
		bob.Must(t, "POST /rooms/r/messages", map[string]any{"files": []string{ofChat}})
		w.deleteShop()
		sim.Sleep(t, time.Minute)
		expectFile(t, ann, ofShop, "of shop")
		expectFile(t, bob, ofChat, "of chat")
	})
}

func TestNewClusterSendsOnlyItsOwnEvents(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		var isUp atomic.Bool
		var mu sync.Mutex
		got := map[string][]string{}
		server := sim.Server(t, http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			if r.URL.Path == "/old" && !isUp.Load() {
				out.WriteHeader(http.StatusInternalServerError)
				return
			}
			got[r.URL.Path] = append(got[r.URL.Path], r.Header.Get("Webhook-Id"))
		}))
		options := func(path string) testcluster.Options {
			dir := t.TempDir()
			text := fmt.Sprintf("webhooks:\n  - {name: h, url: %q, allow_private: true, secret_file: %q, events: [message.*]}\n", server.URL+path, dir+"/secret")
			if err := errors.Join(
				os.WriteFile(dir+"/secret", []byte("whsec_"+strings.Repeat("abcd", 8)), 0o600), os.WriteFile(dir+"/madang.yaml", []byte(text), 0o600),
			); err != nil {
				t.Fatal(err)
			}
			return testcluster.Options{File: dir + "/madang.yaml"}
		}
		w := newWorld(t, 1, options("/old"))
		ann := w.login(w.old, "shop/ann")
		w.must(w.move("shop"))
		say(t, at(ann, w.startNew(options("/new"))), "second")
		w.deleteShop()
		isUp.Store(true)
		sim.Sleep(t, 11*time.Minute)
		mu.Lock()
		defer mu.Unlock()
		if fmt.Sprint(got) != "map[/new:[shop/r/1 shop/r/2] /old:[chat/r/1]]" {
			t.Errorf("the receivers have got %v", got)
		}
	})
}

func TestRetentionMovesWithItsNamespace(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t, 1, testcluster.Options{Set: []string{"auth.admins=admin,shop/ann"}})
		ann := w.login(w.old, "shop/ann")
		say(t, ann, "second")
		ann.Must(t, "PUT /namespace/retention", map[string]any{"count": 9})
		ann.Must(t, "PUT /namespace/retention", map[string]any{"count": 1})
		w.must(w.move("shop"))
		n := w.startNew(testcluster.Options{})
		sim.Sleep(t, 65*time.Second)
		if all := n.Store().Retentions(); all.InForce("shop").Count != 9 || all.Wanted("shop").Count != 1 {
			t.Errorf("the new cluster applies %+v, and wants %+v", all.InForce("shop"), all.Wanted("shop"))
		}
	})
}
