package logins

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// This file has the table of endings. Its rows are the ways in which a right ends, and its columns are the things that
// depend on a login (dependants_test.go). A cell must end unless its row names it in stays. Visitors have other columns, and
// so a table of their own: visitorEndings.

// ending is a row of the table.
type ending struct {
	name  string
	calls string // names of the calls that end the right in this way
	login loginKind
	end   func(v *victim)
	stays []column
}

var (
	// ofOtherLogin stays when one login ends.
	ofOtherLogin = []column{otherLogin}
	// ofLogin stays when a right in a room ends.
	ofLogin = []column{
		token, renewal, connections, passwordConnection, session, pushToken, otherPushToken, keys,
		keyPackage, otherLogin,
	}
	// reading stays when only the right to write ends.
	reading = slices.Concat(ofLogin, []column{delivery, stream, poll, links, push})
	// ofFile stays when a hash leaves the users file, which may be a mistake. The push tokens get no pushes.
	ofFile = []column{session, pushToken, otherPushToken, keys}
	// ofSecret stays when a password or a key changes in a file, and the user can log in with the next one.
	ofSecret = slices.Concat(ofFile, []column{keyPackage})
)

var endings = []ending{
	{"nothing", "", byRegistration, func(*victim) {}, slices.Concat(reading, []column{will, waitingWill})},

	{"logout", "logout", byRegistration, func(v *victim) { v.call(v.token, "POST /auth/logout", `{}`) }, ofOtherLogin},
	{"logout of a token without a device", "", byRegistrationWithoutDevice, func(v *victim) {
		v.call(v.token, "POST /auth/logout", `{}`)
	}, []column{otherLogin, session, waitingWill}}, // a connection can change its token, so its session names none
	{"logout of the device", "", byRegistration, func(v *victim) { v.call(v.other, "POST /auth/logout", `{"device":"phone"}`) }, ofOtherLogin},
	{"logout of everything", "", byRegistration, func(v *victim) { v.call(v.other, "POST /auth/logout", `{"all":true}`) }, nil},
	{"logout of a user of another issuer", "", byIssuer, func(v *victim) {
		v.call(v.admin, "POST /auth/logout", `{"user":"{user}","all":true}`)
	}, nil},
	{"logout of the device of a login that named none", "", byRegistrationWithoutDevice, func(v *victim) {
		v.call(v.other, "POST /auth/logout", `{"device":"phone"}`)
	}, ofOtherLogin},
	{"logout with an expired token", "", byIssuer, func(v *victim) {
		last, err := auth.IssueToken([]byte(issuerSecret), v.user, auth.TokenClaims{}, time.Second)
		v.must(err)
		sim.Sleep(v.t, 2*time.Second)
		v.call(last, "POST /auth/logout", `{"device":"phone"}`)
	}, ofOtherLogin},
	{"logout of a user of a hook", "", byHook, func(v *victim) {
		v.call(v.token, "POST /auth/logout", `{}`)
	}, ofOtherLogin},
	{"an outdated renewal secret", "POST /auth/renew", byRegistration, func(v *victim) {
		first := v.renewal
		v.renewal = v.rotate(v.rotate(first))
		if r := chat.Request(v.t, v.acting, "", "POST /auth/renew", fmt.Sprintf(`{"renewal":%q}`, first)); r.Status != 401 {
			v.t.Errorf("the outdated secret: %v", r)
		}
	}, ofOtherLogin},

	{"removal of the device", "devices.kick", byRegistration, func(v *victim) { v.call(v.other, "DELETE /me/devices/phone", "") }, ofOtherLogin},
	{"removal of a connection of the device", "", byRegistration, func(v *victim) {
		v.call(v.other, "DELETE /me/devices/v5-ws", "")
	}, ofOtherLogin},
	{"removal of a device whose login named none", "", byRegistrationWithoutDevice, func(v *victim) {
		v.call(v.other, "DELETE /me/devices/phone", "")
	}, ofOtherLogin},
	{"removal of a connection whose login named no device", "", byRegistrationWithoutDevice, func(v *victim) {
		v.call(v.other, "DELETE /me/devices/v5-ws", "")
	}, ofOtherLogin},
	{"removal of a stored session of an issuer's token", "", byIssuer, func(v *victim) {
		v.call(v.other, "DELETE /me/devices/asleep", "")
	}, ofOtherLogin},
	{"removal of all other devices", "devices.kickAll", byRegistration, func(v *victim) {
		v.call(v.other, "DELETE /me/devices?except=laptop", "")
	}, ofOtherLogin},
	{"removal of all devices but this one", "", byRegistration, func(v *victim) {
		v.call(v.token, "DELETE /me/devices?except=phone", "")
	}, []column{
		token, renewal, connections, passwordConnection, session, pushToken, push, keys, keyPackage, delivery, stream, poll,
		links, will, waitingWill,
	}},
	{"removal by an admin", "devices.kickOf", byFile, func(v *victim) { v.call(v.admin, "DELETE /users/{user}/devices/phone", "") }, ofOtherLogin},
	{"removal of all devices by an admin", "devices.kickAllOf", byFile, func(v *victim) { v.call(v.admin, "DELETE /users/{user}/devices", "") }, nil},
	{"another user sets the push tokens", "devices.push", byFile, func(v *victim) {
		v.setPushTokens(v.admin)
	}, []column{
		token, renewal, connections, passwordConnection, session, keys, keyPackage, otherLogin, delivery, stream, poll,
		links, will, waitingWill,
	}},

	{"a new password", "user.set", byRegistration, func(v *victim) {
		v.call(v.other, "PATCH /users/{user}", `{"old_password":"pw","password":"new"}`)
	}, ofOtherLogin},
	{"a new password by a login with the same device name", "", byRegistration, func(v *victim) {
		v.call(v.logIn("phone").Token, "PATCH /users/{user}", `{"old_password":"pw","password":"new"}`)
	}, nil},
	{"a new password by a link", "password.set", byRegistration, func(v *victim) {
		var link struct{ Token string }
		chat.Post(v.t, v.acting, "/users/"+v.room+"/password-link", v.admin, `{"reset":true}`, &link)
		v.call("", "POST /auth/password", `{"password":"new","token":"`+link.Token+`"}`)
	}, nil},
	{"a new password by this login", "", byRegistration, func(v *victim) {
		v.call(v.token, "PATCH /users/{user}", `{"old_password":"pw","password":"new"}`)
	}, []column{
		token, renewal, connections, session, pushToken, otherPushToken, push, keys, keyPackage, delivery, stream, poll,
		links, will, waitingWill,
	}},
	{"a new password by an admin", "", byRegistration, func(v *victim) { v.call(v.admin, "PATCH /users/{user}", `{"password":"new"}`) }, nil},
	{"disabled and enabled", "", byRegistration, func(v *victim) {
		v.call(v.admin, "PATCH /users/{user}", `{"disabled":true}`)
		v.call(v.admin, "PATCH /users/{user}", `{"disabled":false}`)
	}, nil},
	{"deleted and registered again", "user.delete", byRegistration, func(v *victim) {
		v.call(v.admin, "DELETE /users/{user}?mode=anonymise", "")
		sim.Eventually(v.t, "the name is free", func() bool {
			return chat.Request(v.t, v.acting, v.admin, "POST /users", `{"user":"`+v.user+`"}`).Status < 300
		})
	}, nil},
	{"the namespace is deleted and resumed", "", byFileOfTenant, func(v *victim) {
		v.call(v.world.admin, "PUT /cluster/namespaces/tenant", `{"state":"deleted","confirm":"tenant"}`)
		sim.Eventually(v.t, "the namespace is resumed", func() bool {
			const resume = `{"state":"served","confirm":"tenant"}`
			return chat.Request(v.t, v.acting, v.world.admin, "PUT /cluster/namespaces/tenant", resume).Status < 300
		})
		sim.Settle()
		v.call(v.admin, "POST /rooms", `{"room":"{user}","members":["{user}"]}`)
	}, nil},

	{"leaving the room", "room.leave", byFile, func(v *victim) { v.call(v.token, "POST /rooms/{user}/leave", "") }, ofLogin},
	{"a kick", "mod.kick", byFile, func(v *victim) { v.call(v.admin, "POST /rooms/{user}/kick", `{"user":"{user}"}`) }, ofLogin},
	{"a ban", "mod.ban", byFile, func(v *victim) { v.call(v.admin, "POST /rooms/{user}/ban", `{"user":"{user}"}`) }, ofLogin},
	{"a mute", "mod.mute", byFile, func(v *victim) { v.call(v.admin, "POST /rooms/{user}/mute", `{"user":"{user}"}`) }, reading},
	{"a freeze", "mod.freeze", byFile, func(v *victim) { v.call(v.admin, "POST /rooms/{user}/freeze", `{}`) }, reading},
	{"a public room becomes private", "", byFile, func(v *victim) {
		v.call(v.admin, "PATCH /rooms/{user}", `{"kind":"public"}`)
		v.call(v.token, "POST /rooms/{user}/leave", "")
		v.call(v.admin, "PATCH /rooms/{user}", `{"kind":"private"}`)
	}, ofLogin},
	{"the room is replaced", "room.delete", byFile, func(v *victim) {
		v.call(v.admin, "DELETE /rooms/{user}", "")
		v.call(v.admin, "POST /rooms", `{"room":"{user}","kind":"private"}`)
	}, ofLogin},

	{"a new password in the users file", "", byFile, func(v *victim) { v.setInFile(v.user, "new") }, ofSecret},
	{"removal from the users file", "", byFile, func(v *victim) { v.setInFile(v.user, "") }, ofFile},
	{"removal from the users file, and return", "", byFile, func(v *victim) {
		v.setInFile(v.user, "")
		v.setInFile(v.user, "pw")
	}, slices.Concat(ofSecret, []column{renewal, push})},
	{"the users file overrides a registered password", "", byRegistration, func(v *victim) {
		v.setInFile(v.user, "new")
	}, ofSecret},
	{"removal of the service key", "", byServiceKey, func(v *victim) { v.replace("keys", v.adminKeyLine) }, ofSecret},
	{"a new key of the issuer", "", byIssuer, func(v *victim) { v.replace("issuer", strings.Repeat("n", 32)) }, ofSecret},
	{"the key leaves the key set", "", byKeySet, func(v *victim) {
		v.publishKeys("next")
	}, slices.Concat(ofSecret, []column{push, waitingWill})}, // issuers rotate these keys on their own
	{"another key leaves the key set", "", byKeySet, func(v *victim) {
		v.publishKeys(v.user, "later")
	}, slices.Concat(reading, []column{will, waitingWill})},
}

// endsOtherRights has the calls that end a right on which no column depends, with the test of each. The ACL file is of
// this kind too: see TestACLAppliesAtOnce.
var endsOtherRights = map[string]string{
	"blocks.add":         "TestNothingAfterABlock",
	"contacts.remove":    "TestContacts",
	"invitations.remove": "TestDeclinedInvitationCannotBeAccepted",
	"mod.role":           "TestEveryCall",
	"mod.slow":           "TestModeration",
	"mod.min_level":      "TestViewerCannotEscapeMinLevel",
	"mod.no_repeats":     "TestViewerCannotEscapeNoRepeats",
	"mod.clear":          "TestClearDeletesTheMessagesOfViewers",
	"room.clear":         "TestHiddenHistoryCannotBeRead",
	"room.set":           "TestGuestsReachOnlyPublicRooms",
	"room.put":           "TestManagedRoomFollowsItsList",
	"keys.set":           "TestDeviceKeys",
	"namespace.set":      "TestRulesOfNamespace",
	"namespaces.put":     "TestSuspensionStopsATenantAndLosesNothing",

	"POST /auth/login": "TestRenewal", // replaces the renewal secret of the device
}

// endsNoRight has the remaining calls, apart from those with the method GET and those about the nodes of the cluster.
var endsNoRight = strings.Fields(`
	register_token auth.renew session.set user.register profiles contacts.add blocks.remove settings.set inbox.read signal
	room.search room.create room.join room.invite message.post sync replay read mod.delete publish publish.bulk state.set
	files.append viewers.report viewers.cheer
	files.upload files.put files.get files.links user.avatar.set user.avatar.remove room.avatar.set room.avatar.remove
	report reports.resolve threads.read list.set push.room push.send support.visitor support.unsubscribe password.link password.check
	mod.unfreeze mod.unmute mod.unban mod.pin mod.announce broadcast.post room.import webhooks.retry
	retention.set retention.confirm retention.withdraw room.hold room.release message.annotate
	message.stream keys.upload keys.claim stream.start stream.end stream.stop`)

// TestEveryEnding ends a right on one node of three, and checks on another node what depends on it.
func TestEveryEnding(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		var victims []*victim
		check := func(row *ending, v *victim, late bool) {
			for _, c := range columns {
				if c.isLate != late || c.lacks != nil && c.lacks(row.login) {
					continue
				}
				if got, want := c.goesOn(v), slices.Contains(row.stays, c.name); got != want {
					t.Errorf("%s: %s goes on: %v, want %v", row.name, c.name, got, want)
				}
			}
		}
		for i := range endings {
			row := &endings[i]
			sim.Step(t, row.name, func(*testing.T) {
				v := w.newVictim(fmt.Sprint("u", i), row.login)
				victims = append(victims, v)
				row.end(v)
				sim.Settle()
				v.call(v.admin, "POST /rooms/{user}/messages", `{"data":{"text":"afterwards"}}`)
				sim.Settle()
				check(row, v, false)
				v.cut()
			})
		}
		sim.Sleep(t, willDelay+5*time.Second)
		for i, v := range victims {
			check(&endings[i], v, true)
		}
	})
}

// TestEndingsAreComplete checks that the table says of each call whether it ends a right.
func TestEndingsAreComplete(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		known := slices.Concat(endsNoRight, []string{"POST /auth/guest"}, slices.Collect(maps.Keys(endsOtherRights)))
		for _, row := range endings {
			if row.calls != "" {
				known = append(known, row.calls)
			}
		}
		s, found := newStage(t), map[string]bool{}
		for _, name := range offered(t, s) {
			method, path, _ := strings.Cut(name, " ")
			for _, c := range s.Calls().Rows() {
				if name == c.Name || name == c.Method+" "+c.Path {
					name, method = c.Name, c.Method
				}
			}
			found[name] = true
			if method != "GET" && !strings.HasPrefix(path, "/cluster/") && !slices.Contains(known, name) {
				t.Errorf("say in endings_test.go whether %s ends a right: add a row to endings, or its name to endsNoRight", name)
			}
		}
		for _, name := range known {
			if !found[name] {
				t.Errorf("the table knows %s, which is not offered", name)
			}
		}
	})
	var sources []byte
	for _, pattern := range []string{"../*/*_test.go", "../../../storage/*_test.go"} {
		files, _ := filepath.Glob(pattern)
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			sources = append(sources, text...)
		}
	}
	for call, test := range endsOtherRights {
		if !strings.Contains(string(sources), "func "+test+"(") {
			t.Errorf("%s: there is no %s", call, test)
		}
	}
}

// TestPasswordChangesWhileTheNodeIsStopped checks that the node ends the old tokens at its start, and only once.
func TestPasswordChangesWhileTheNodeIsStopped(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		f := newFiles(t)
		f.setUser("ann", "pw")
		f.setUser("bob", "x")
		n := testcluster.Start(t, f.options())
		old, bobs := webtest.Login(t, n.Addr("web"), "ann", "pw").Token, chat.Login(t, n, "bob")
		n.Stop()
		f.setUser("ann", "x")
		n.Begin()
		fresh := chat.Login(t, n, "ann")
		n.Restart()
		sim.Settle()
		for name, tc := range map[string]struct {
			token string
			want  int
		}{"old": {old, 401}, "new": {fresh, 200}, "another user's": {bobs, 200}} {
			if r := chat.Request(t, n, tc.token, "GET /whoami", ""); r.Status != tc.want {
				t.Errorf("the %s token: %v", name, r)
			}
		}
	})
}

// TestEmptyUsersFile checks that a renewal secret outlives an empty users file, and that the first line after it ends
// the tokens of a registered password.
func TestEmptyUsersFile(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		f := newFiles(t)
		f.setUser("ann", "pw")
		right, err := os.ReadFile(f.path("users"))
		if err != nil {
			t.Fatal(err)
		}
		n := testcluster.Start(t, f.options())
		expect := func(token, line, body string, want int) {
			t.Helper()
			if r := chat.Request(t, n, token, line, body); r.Status != want {
				t.Errorf("%s: %v, want %d", line, r, want)
			}
		}
		load := func(users string) {
			f.write("users", users)
			n.Restart()
			sim.Settle()
		}
		var ann struct{ Token, Renewal string }
		chat.Post(t, n, "/auth/login", "", `{"user":"ann","password":"pw","device":"phone"}`, &ann)
		renewal := fmt.Sprintf(`{"renewal":%q}`, ann.Renewal)
		expect("", "POST /users", `{"user":"bob","password":"pw"}`, 201)
		bobs := webtest.Login(t, n.Addr("web"), "bob", "pw").Token

		load("")
		expect("", "POST /auth/renew", renewal, 401)
		expect(bobs, "GET /whoami", "", 200)

		load(string(right) + strings.Replace(string(right), "ann:", "bob:", 1))
		expect(ann.Token, "GET /whoami", "", 401)
		expect(bobs, "GET /whoami", "", 401)
		chat.Post(t, n, "/auth/renew", "", renewal, &ann)
		expect(ann.Token, "GET /whoami", "", 200)
	})
}

func TestUserOfTheFileHasOnePassword(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		f := newFiles(t)
		f.setUser("boss", "old")
		n := testcluster.Start(t, f.options("auth.admins=boss"))
		boss := webtest.Login(t, n.Addr("web"), "boss", "old").Token
		for _, token := range []string{boss, f.admin} {
			for line, body := range map[string]string{
				"PATCH /users/boss": `{"old_password":"old","password":"new"}`, "POST /users": `{"user":"boss","password":"new"}`,
				"POST /auth/register_token": `{"user":"boss"}`,
			} {
				if code, detail := chat.Request(t, n, token, line, body).Code(); code != "conflict" || !strings.Contains(detail, "madang user passwd") {
					t.Errorf("%s: %s: %s", line, code, detail)
				}
			}
		}
		chat.MustRequest(t, n, boss, "GET /whoami", "")
	})
}

// TestConfiguredNamesAreProtected checks what strangers and keys with the scope users can do with the names of the
// configuration.
func TestConfiguredNamesAreProtected(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		f := newFiles(t)
		f.setUser("boss", "x")
		signup, line1 := f.serviceKey("signup", auth.ScopeUsers|auth.ScopeSendAs)
		archive, line2 := f.serviceKey("archive", auth.ScopeUsers|auth.ScopeRead)
		f.write("keys", f.adminKeyLine+line1+line2)
		f.write("acl", "user dashboard\ntopic plant/#\nuser door\ntopic plant/#\nuser lamp\ntopic plant/#\n")
		n := testcluster.Start(t, f.options("auth.admins=boss", "auth.acl_file="+f.path("acl")))
		invitation := func(body string) string {
			var answer struct{ Token string }
			chat.Post(t, n, "/auth/register_token", f.admin, body, &answer)
			return `,"password":"pw","token":"` + answer.Token + `"}`
		}
		for _, tc := range []struct {
			token, line, body, as string
			want                  int
		}{
			{"", "POST /users", `{"user":"dashboard","password":"pw"}`, "", 409},
			{"", "POST /users", `{"user":"dashboard"` + invitation(`{}`), "", 409},
			{signup, "POST /users", `{"user":"dashboard","password":"pw"}`, "", 403},
			{signup, "PATCH /users/dashboard", `{"password":"pw"}`, "", 403},
			{signup, "POST /auth/register_token", `{"user":"dashboard"}`, "", 403},
			{"", "POST /users", `{"user":"door"` + invitation(`{"user":"door"}`), "", 201},
			{f.admin, "POST /users", `{"user":"lamp"}`, "", 201},
			{"", "POST /users", `{"user":"ann","password":"pw"}`, "", 201},

			{signup, "GET /users/boss/devices", "", "", 403},
			{signup, "DELETE /users/boss/devices", "", "", 403},
			{signup, "DELETE /users/boss/devices/phone", "", "", 403},
			{signup, "DELETE /me/devices", "", "boss", 403},
			{signup, "PUT /me/devices/d/push", `{"provider":"fcm","token":"t"}`, "boss", 403},
			{signup, "PUT /me/devices/d/keys", `{"keys":1}`, "boss", 403},
			{signup, "PUT /me/devices/d/push", `{"provider":"fcm","token":"t"}`, "ann", 200},
			{signup, "DELETE /users/ann/devices", "", "", 200},
			{signup, "GET /users/ann/export", "", "", 403},
			{signup, "GET /users/ann/export", "", "ann", 403},
			{archive, "GET /users/ann/export", "", "", 200},
			{archive, "GET /users/boss/export", "", "", 403},
			{f.admin, "GET /users/boss/export", "", "", 200},
			{f.admin, "DELETE /users/boss/devices", "", "", 200},
		} {
			var headers []string
			if tc.as != "" {
				headers = []string{"Madang-As: " + tc.as}
			}
			if r := chat.Request(t, n, tc.token, tc.line, tc.body, headers...); r.Status != tc.want {
				t.Errorf("%s %.30s as %q: %v, want %d", tc.line, tc.body, tc.as, r, tc.want)
			}
		}
	})
}
