package calls

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const (
	putBirch   = "PUT /namespaces/birch"
	birchUsage = "GET /namespaces/birch/usage?consistency=strong"
	inBirch    = "Madang-Namespace: birch"
)

// saas is a service with tenants. Its backend has a key for all namespaces, without the scope admin.
type saas struct {
	caller
	nodes    []*testcluster.Node
	operator caller
	birchKey caller // an admin key of the tenant birch
}

func startSaaS(t *testing.T, nodes int, o testcluster.Options) saas {
	const scopes = auth.ScopeNamespaces | auth.ScopeRooms | auth.ScopeUsers | auth.ScopeSendAs | auth.ScopeRead
	key, line, _ := auth.NewServiceKey("backend", auth.AllNamespaces, scopes)
	birchKey, birchLine, _ := auth.NewServiceKey("own", "birch", auth.ScopeAdmin)
	o.Set = append(o.Set, "auth.namespaces=created", "auth.jwt.hmac_secret_file="+writeFile(t, issuerSecret),
		"auth.service_keys_file="+writeFile(t, []byte(line+"\n"+birchLine)))
	var s saas
	if nodes == 1 {
		s.nodes = append(s.nodes, testcluster.Start(t, o))
	} else {
		s.nodes = testcluster.StartCluster(t, nodes, 0, o).Nodes
	}
	s.caller = caller{t, s.nodes[0], key}
	s.operator, s.birchKey = s.as("admin"), s.with(birchKey)
	return s
}

func inSaaS(t *testing.T, nodes int, f func(t *testing.T, s saas)) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) { f(t, startSaaS(t, nodes, testcluster.Options{})) })
}

func (c caller) on(n *testcluster.Node) caller { return caller{c.t, n, c.token} }

func (c caller) ask(line, body string, headers ...string) string {
	c.t.Helper()
	return chat.Request(c.t, c.node, c.token, line, body, headers...).Body
}

func (c caller) tryConnectAs(user, device string) (*mqtttest.Client, error) {
	o := mqtttest.Options{
		Flavour: mqtttest.Flavour{Version: 5}, User: user, Password: c.token, ClientID: device, Keep: true,
	}
	return mqtttest.TryDial(c.t, c.node.At(), o)
}

func (c caller) connectAs(user, device string) *mqtttest.Client {
	c.t.Helper()
	client, err := c.tryConnectAs(user, device)
	if err != nil {
		c.t.Fatal(err)
	}
	return client
}

func TestBackendAddsACustomerWithOneCall(t *testing.T) {
	inSaaS(t, 3, func(t *testing.T, s saas) {
		ann, typo := s.byIssuer("birch/ann").on(s.nodes[2]), s.byIssuer("brich/ann")
		ann.expect("GET /whoami", "", code("forbidden"), "PUT /namespaces/birch", "auth.namespaces")
		expectTexts(t, "the key", s.ask("PUT /rooms/visit", `{}`, inBirch), "no namespace")

		s.expect(putBirch, `{"max_users":9,"rules":{"create_rooms":"admins"}}`, `"created":true`, `"max_users":9`)
		ann.expect("GET /namespace", "", `"create_rooms":"admins"`) // at once, on another node
		s.expect(putBirch, `{}`, `"created":false`, `"max_users":9`)
		expectTexts(t, "the room", s.ask("PUT /rooms/visit", `{"members":[{"user":"ann"}]}`, inBirch), `"created":true`)
		archive := s.connectAs("birch/-", "archive")
		archive.Subscribe("$all/birch/rooms/+/msg/#")
		expectTexts(t, "as ann", s.ask("POST /rooms/visit/messages", hello, inBirch, "Madang-As: ann"), `"seq":1`)
		expectTexts(t, "the archive", string(archive.Next().Payload), `"user":"ann"`)
		s.expect("GET /rooms/visit", "", code("not_found")) // Without the header, the key is in the default namespace.

		ann.connectAs("-", "phone")
		sim.Sleep(t, 70*time.Second)
		month := time.Now().UTC().Format("2006-01")
		s.expect(birchUsage, "", `"users":1,"rooms":1,"messages":1,`, `"connections":2`, `[{"month":"`+month+`","users":1}]`)
		typo.expect("GET /whoami", "", code("forbidden"))
		s.expect("GET /cluster/namespaces", "", `"namespace":"birch"`, `"usage":{"users":1,"rooms":1`, "!brich")
		s.expect("GET /cluster", "", code("forbidden"))
		s.expect("GET /namespaces/birch/export", "", code("forbidden"), "scope admin")
	})
}

func TestNamespaceWithDataOrADeskCountsAsCreated(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := startSaaS(t, 1, testcluster.Options{Desk: true, Level: 7})
		s.birchKey.expect("PUT /rooms/visit", `{}`)
		for _, user := range []string{"birch/ann", "shop/ann", "ann"} {
			s.byIssuer(user).expect("GET /whoami", "")
		}
		s.expect("GET /cluster/namespaces", "", `"namespace":"birch"`)

		s.node.RestartAtNewestLevel()
		s.operator.expect("POST /cluster/upgrade", "")
		s.expect(birchUsage, "", `"users":1,"rooms":1,`)
	})
}

func TestWrongFieldOfATenantChangesNothing(t *testing.T) {
	inSaaS(t, 1, func(t *testing.T, s saas) {
		for body, field := range map[string]string{
			`{"max_users":-1}`: "max_users", `{"max_file_bytes":"1GB"}`: "max_file_bytes", `{"limit":1}`: "limit",
			`{"max_users":1,"rules":{"invite":"all"}}`: "invite", `{"rules":{"edit_window":-5}}`: "edit_window",
			`{"rules":{"edit_windw":5}}`: "edit_windw",
		} {
			s.expect(putBirch, body, code("bad_payload"), field)
		}
		s.expect("PUT /namespaces/no%20name", `{}`, code("bad_payload"), "amespace must be")
		s.expect("PUT /namespaces/chat", `{"suspended":true}`, code("conflict"), "default namespace")
		s.expect(birchUsage, "", code("not_found"))
		expectTexts(t, "a header", s.ask("GET /whoami", "", "Madang-Namespace: a/b"), code("bad_payload"))
	})
}

func TestTenantLearnsNothingOfAnother(t *testing.T) {
	inSaaS(t, 1, func(t *testing.T, s saas) {
		s.expect(putBirch, `{"max_users":5}`)
		s.expect("PUT /namespaces/oak", `{}`)
		boss := s.byIssuer("birch/boss", "admin")
		for _, own := range []caller{boss, s.birchKey} {
			own.expect(birchUsage, "", `"max_users":5`)
			own.expect("GET /namespaces/birch/export", "", `"madang":"namespace"`, "!oak")
			own.expect("PATCH /namespace", `{"max_users":0}`, code("bad_payload"))
			own.expect("PATCH /namespace", `{"invite":"owners"}`)
		}
		for _, c := range []caller{boss, s.birchKey, s.byIssuer("birch/ann"), s.as("ann"), s.asGuest()} {
			c.expect(putBirch, `{"max_users":0}`, code("forbidden"))
			c.expect("GET /cluster/namespaces", "", `"status":403`)
			answers := func(ns string) string {
				return strings.Join([]string{
					c.ask("PUT /namespaces/"+ns, `{}`), c.ask("GET /namespaces/"+ns+"/usage", ""),
					c.ask("GET /namespaces/"+ns+"/export", ""), c.ask("GET /namespace", "", "Madang-Namespace: "+ns),
					c.ask("GET /whoami", "", "Madang-As: "+ns+"/ann"),
				}, "\n")
			}
			known, unknown := answers("oak"), answers("elm")
			if known != unknown || strings.Count(known, `"status":403`) != 5 {
				t.Errorf("for a namespace that exists:\n%s\nfor one that does not:\n%s", known, unknown)
			}
		}
		if _, err := s.birchKey.tryConnectAs("oak/-", "spy"); err == nil {
			t.Error("the key of birch connects to oak")
		}
		s.as("ann").expect(birchUsage, "", code("forbidden"))
		s.operator.expect(birchUsage, "", `"max_users":5`)
	})
}

func TestLastPlacesOfATenantGoToOneUserEach(t *testing.T) {
	inSaaS(t, 3, func(t *testing.T, s saas) {
		s.expect(putBirch, `{"max_users":3,"max_file_bytes":10}`)
		boss := s.byIssuer("birch/boss", "admin")
		boss.expect("PUT /rooms/visit", `{}`)
		sim.Settle()
		var admitted atomic.Int32
		var logins sync.WaitGroup
		for i := range 9 {
			user := s.byIssuer(fmt.Sprint("birch/u", i)).on(s.nodes[i%3])
			logins.Go(func() {
				if got := user.ask("GET /whoami", ""); !strings.Contains(got, "its limit max_users is 3") {
					admitted.Add(1)
				}
			})
		}
		logins.Wait()
		if n := admitted.Load(); n != 2 {
			t.Errorf("%d users got the last two places", n)
		}
		if _, err := s.byIssuer("birch/late").tryConnectAs("-", "phone"); err == nil {
			t.Error("a new user connects at the limit")
		}
		boss.expect("POST /users", `{"user":"late"}`, code("limit"), "max_users")
		s.byIssuer("birch/deputy", "admin").expect("GET /whoami", "", `"admin":true`)
		s.expect(birchUsage, "", `"users":4`)
		boss.expect("DELETE /users/deputy?mode=erase", "")

		_, seq := chat.SendFile(t, s.node, boss.token, "visit", "8 bytes.")
		boss.expect("POST /rooms/visit/files", "8 bytes.", code("limit"), "max_file_bytes is 10")
		boss.expect("GET /rooms/visit/messages", "", `"files"`)
		boss.expect("GET /namespaces/birch/export", "", `"bytes":`, `"rooms":1,"users":3}`)
		boss.expect(fmt.Sprint("DELETE /rooms/visit/messages/", seq), "")
		chat.SendFile(t, s.node, boss.token, "visit", "8 bytes.")
		boss.expect("DELETE /rooms/visit", "")
		sim.Sleep(t, 5*time.Second)
		s.expect(birchUsage, "", `"users":3,"rooms":0,"messages":0,"message_bytes":0,"file_bytes":0`)
		s.expect(putBirch, `{"max_users":0}`, "!max_users")
		s.byIssuer("birch/late").expect("GET /whoami", "")
	})
}

func TestSuspensionStopsATenantAndLosesNothing(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		pushes := pushtest.NewWebPush(t)
		s := startSaaS(t, 3, testcluster.Options{Set: pushes.Set()})
		s.expect(putBirch, `{}`)
		s.birchKey.expect("PUT /rooms/visit", `{"members":[{"user":"ann"},{"user":"bob"}]}`)
		ann, bob, other := s.byIssuer("birch/ann").on(s.nodes[1]), s.byIssuer("birch/bob"), s.as("cat")
		bob.expect("PUT /me/devices/phone/push", fmt.Sprintf(`{"provider":"webpush","token":%q}`, pushes.Token("bob")))
		away := bob.connectAs("-", "phone")
		away.Subscribe("birch/rooms/+/msg/#")
		away.Disconnect()
		phone, backend := ann.connectAs("-", "phone"), s.connectAs("birch/-", "backend")
		neighbour := other.connectAs("-", "phone")
		pushes.ReplyWith(func(pushtest.Push) pushtest.Reply { return pushtest.Reply{Status: http.StatusServiceUnavailable} })
		file, _ := chat.SendFile(t, ann.node, ann.token, "visit", "a finding")
		link := chat.Link(t, ann.node, ann.token, "visit", file)
		sim.Eventually(t, "a push waits for its retry", func() bool { return len(pushes.Requests()) > 0 })

		s.expect(putBirch, `{"suspended":true}`, `"suspended":true`)
		began := time.Now()
		phone.Ended()
		backend.Ended()
		sim.ExpectTime(t, "closing the connections", began, 0, 2*time.Second)
		sent := len(pushes.Requests())
		for _, c := range []caller{ann, s.birchKey, s.byIssuer("birch/boss", "admin")} {
			c.expect("GET /rooms", "", code("suspended"), "!revoked")
			tablet, err := c.tryConnectAs("-", "tablet")
			if err == nil || tablet == nil {
				t.Fatalf("a client of a suspended namespace gets no refusal: %v", err)
			}
			if got := tablet.Connack.Properties.User; len(got) != 1 || got[0].Key != "code" || got[0].Val != "suspended" {
				t.Errorf("the CONNACK has the user properties %v, want code=suspended", got)
			}
		}
		ann.with("").expect(link, "", code("suspended"))
		expectTexts(t, "the key for all", s.ask("GET /rooms/visit", "", inBirch), code("suspended"))
		s.expect(birchUsage, "", `"suspended":true`, `"messages":1`)
		s.operator.expect("GET /namespaces/birch/export", "", `"suspended":true`, `"bytes":`)
		sim.Sleep(t, 10*time.Minute)
		if now := len(pushes.Requests()); now != sent || !neighbour.Alive() {
			t.Errorf("%d pushes were sent in the suspension, or another namespace was disconnected", now-sent)
		}

		s.expect(putBirch, `{"suspended":false}`, "!suspended")
		sim.Settle()
		ann.with("").expect(link, "", "a finding")
		expectTexts(t, "the stored session", string(bob.connectAs("-", "phone").Next().Payload), file)
		bob.expect("GET /rooms", "", `"unread":1`)
		bob.expect("GET /me/devices", "", "webpush")
	})
}

func TestNamespaceIsExportedAsOneStream(t *testing.T) {
	inSaaS(t, 1, func(t *testing.T, s saas) {
		s.expect(putBirch, `{"rules":{"edit_window":60}}`)
		ann := s.byIssuer("birch/ann")
		ann.expect("POST /rooms", `{"room":"visit"}`)
		chat.SendFile(t, s.node, ann.token, "visit", "a finding")
		ann.expect("POST /rooms/dm~ann~bob/messages", hello)
		ann.expect("PUT /me/blocks/eve", "")
		s.birchKey.expect("POST /broadcast", `{"data":{"text":"We are closed"}}`)
		s.birchKey.expect("PUT /rooms/visit/hold", `{}`)
		s.as("cat").expect("POST /rooms/secret/messages", hello)

		whole := s.operator.expect("GET /namespaces/birch/export", "",
			`"edit_window":60`, "We are closed", `"madang":"user","version":1,"user":"ann"`, `{"block":`, "!secret")
		lines := strings.Split(strings.TrimSpace(whole), "\n")
		if want := fmt.Sprintf(`{"end":{"lines":%d,"rooms":2,"users":1}}`, len(lines)); lines[len(lines)-1] != want {
			t.Errorf("the export ends with %s, want %s", lines[len(lines)-1], want)
		}
		s.operator.expect("POST /rooms/all/import", whole, code("bad_payload"), "whole namespace")
		rooms := strings.Split(strings.Join(lines[:len(lines)-1], "\n"), `{"madang":"room"`)[1:]
		for i, name := range []string{"dm~ann~bob", "visit"} {
			s.operator.expect("POST /rooms/"+name+"/import", `{"madang":"room"`+rooms[i], `"done":true`)
		}
		s.operator.expect("GET /holds", "", `"rooms":["visit"]`)
		s.operator.expect("GET /rooms/visit/files", "", `"size":9`)
	})
}

func TestExportOfARoomContinuesAfterASeq(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		say := func(text string) { admin.expect("POST /rooms/r/messages", `{"data":{"text":"`+text+`"}}`) }
		say("first")
		say("second")
		var first struct{ Head uint64 }
		head, _, _ := strings.Cut(admin.expect("GET /rooms/r/export", ""), "\n")
		must(t, json.Unmarshal([]byte(head), &first))
		rest := fmt.Sprint("GET /rooms/r/export?after=", first.Head)
		admin.expect(rest, "", `"after":2,"head":2,"first":3`, `!"entry"`, `"end"`)
		say("third")
		admin.expect("DELETE /rooms/r/messages/1", "")
		admin.expect(rest, "", `"after":2,"head":4,"first":3`, "third", `"target":1`, "!second")
		admin.expect("GET /rooms/r/export?after=5", "", code("bad_payload"), "ends at 4")
	})
}

// BenchmarkUsage reads the usage of one tenant over HTTP. Its time must not depend on the tenants or their messages.
func BenchmarkUsage(b *testing.B) {
	for _, size := range []struct{ tenants, messages int }{{1, 1}, {1000, 1}, {1000, 100_000}} {
		b.Run(fmt.Sprintf("%d tenants, %d messages", size.tenants, size.messages), func(b *testing.B) {
			key, line, _ := auth.NewServiceKey("backend", auth.AllNamespaces, auth.ScopeAdmin)
			keys := filepath.Join(b.TempDir(), "keys")
			if err := os.WriteFile(keys, []byte(line), 0o600); err != nil {
				b.Fatal(err)
			}
			n := testcluster.Start(b, testcluster.Options{Set: []string{"auth.service_keys_file=" + keys}})
			ask := func(line, body, want string, headers ...string) {
				if got := chat.Request(b, n, key, line, body, headers...).Body; !strings.Contains(got, want) {
					b.Fatalf("%s: %.300s, want %s", line, got, want)
				}
			}
			for i := range size.tenants {
				ask(fmt.Sprint("PUT /namespaces/t", i), "{}", `"created":true`)
				ask("POST /rooms/r/messages", hello, `"seq"`, fmt.Sprint("Madang-Namespace: t", i))
			}
			for left := size.messages - 1; left > 0; left -= 100 {
				one := fmt.Sprintf(`{"topic":"t0/rooms/r%d/send","payload":"hello"}`, left/100)
				all := slices.Repeat([]string{one}, min(left, 100))
				ask("POST /publish/bulk", "["+strings.Join(all, ",")+"]", `"seq"`, "Madang-Namespace: t0")
			}
			for b.Loop() {
				ask("GET /namespaces/t0/usage", "", fmt.Sprintf(`"messages":%d,`, size.messages))
			}
		})
	}
}
