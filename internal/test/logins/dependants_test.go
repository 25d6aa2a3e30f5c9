package logins

import (
	"bufio"
	"context"
	"crypto/sha512"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage"
)

// column is a thing that depends on a login.
type column string

const (
	token              column = "the token"
	renewal            column = "the renewal secret"
	connections        column = "a connection with the token"
	passwordConnection column = "the device's connection with the password"
	delivery           column = "the delivery to a subscription"
	stream             column = "an event stream"
	poll               column = "a long poll"
	links              column = "links to a file"
	session            column = "a stored session under another client id"
	pushToken          column = "the push token"
	otherPushToken     column = "a push token under another device name"
	push               column = "a push with the next message"
	keyPackage         column = "a key package"
	keys               column = "the published keys"
	will               column = "the will of a connection"
	waitingWill        column = "a will that waits for its delay"
	otherLogin         column = "the user's other login"
)

// loginKind is the way in which the user of a row has logged in.
type loginKind int

const (
	byRegistration loginKind = iota
	byFile
	byFileOfTenant // in a namespace of its own
	byRegistrationWithoutDevice
	byIssuer
	byKeySet
	byHook
	byServiceKey
)

func (k loginKind) lacksDevice() bool { return k > byFileOfTenant }

func (k loginKind) isService() bool { return k == byServiceKey }

const willDelay = 10 * time.Second

var columns = []struct {
	name   column
	goesOn func(v *victim) bool
	lacks  func(loginKind) bool // nil = every login has it
	isLate bool                 // it is checked after all connections were cut and willDelay has passed
}{
	{name: token, goesOn: func(v *victim) bool { return v.isValid(v.token) }},
	{name: otherLogin, lacks: loginKind.isService, goesOn: func(v *victim) bool { return v.isValid(v.other) }},
	{name: renewal, lacks: loginKind.lacksDevice, goesOn: func(v *victim) bool {
		var next login
		return chat.Post(v.t, v.second, "/auth/renew", "", fmt.Sprintf(`{"renewal":%q}`, v.renewal), &next) == http.StatusOK && v.isValid(next.Token)
	}},
	{name: connections, goesOn: func(v *victim) bool { return v.same(connections, (*mqtttest.Client).Alive) }},
	{name: passwordConnection, lacks: loginKind.lacksDevice, goesOn: func(v *victim) bool { return v.byPassword.Alive() }},
	{name: delivery, goesOn: func(v *victim) bool {
		return v.same(delivery, func(c *mqtttest.Client) (got bool) {
			for c.Waiting() > 0 {
				got = strings.Contains(string(c.Next().Payload), "afterwards") || got
			}
			return got
		})
	}},
	{name: stream, goesOn: func(v *victim) bool { return v.streamed.Load() }},
	{name: poll, goesOn: func(v *victim) bool { return v.polled.Load() }},
	{name: links, goesOn: (*victim).hasLinks},
	{name: session, goesOn: func(v *victim) bool {
		has, err := v.second.Store().HasSession(storage.SessionID{NS: v.ns, User: v.user, Client: "asleep"})
		v.must(err)
		return has
	}},
	{name: pushToken, lacks: loginKind.isService, goesOn: func(v *victim) bool { return v.hasPush("phone") }},
	{name: otherPushToken, lacks: loginKind.isService, goesOn: func(v *victim) bool { return v.hasPush("watch") }},
	{name: keys, lacks: loginKind.isService, goesOn: func(v *victim) bool {
		all, err := v.second.Store().DeviceKeys(storage.UserKey{NS: v.ns, User: v.user})
		v.must(err)
		return len(all) > 0
	}},
	{name: keyPackage, lacks: loginKind.isService, goesOn: func(v *victim) bool {
		r := chat.Request(v.t, v.second, v.admin, "POST /users/"+v.user+"/keys/claim", "{}", "Madang-As: operator")
		return strings.Contains(r.Body, "one-time key")
	}},
	{name: push, lacks: loginKind.isService, isLate: true, goesOn: func(v *victim) bool {
		hasText := func(p pushtest.Push) bool { return strings.Contains(string(p.Raw), "afterwards") }
		return slices.ContainsFunc(v.service.Pushes(v.user), hasText)
	}},
	{name: will, isLate: true, goesOn: func(v *victim) bool { return v.hasSaid("will of v") }},
	{name: waitingWill, isLate: true, goesOn: func(v *victim) bool { return v.hasSaid("will of asleep") }},
}

// files are the files of the nodes that decide about logins.
type files struct {
	t            *testing.T
	dir          string
	users        map[string]string // lines of the users file
	admin        string            // a service key with the scope admin
	adminKeyLine string
}

var issuerSecret = strings.Repeat("s", 32)

func newFiles(t *testing.T) *files {
	f := &files{t: t, dir: t.TempDir(), users: map[string]string{}}
	f.admin, f.adminKeyLine = f.serviceKey("root", auth.ScopeAdmin)
	f.write("keys", f.adminKeyLine)
	f.write("issuer", issuerSecret)
	f.write("cluster", "a secret of the cluster in a test")
	return f
}

func (f *files) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *files) path(name string) string { return filepath.Join(f.dir, name) }

func (f *files) write(name, text string) { f.must(os.WriteFile(f.path(name), []byte(text), 0o600)) }

func (f *files) serviceKey(name string, scopes auth.Scope) (key, line string) {
	key, line, err := auth.NewServiceKey(name, "chat", scopes)
	f.must(err)
	return key, line + "\n"
}

// setUser writes the users file with a cheap hash of a user's password; "" removes the user.
func (f *files) setUser(user, password string) {
	const salt = "twelve bytes"
	sum, b64 := sha512.Sum512([]byte(password+salt)), base64.StdEncoding.EncodeToString
	if f.users[user] = ""; password != "" {
		f.users[user] = user + ":$6$" + b64([]byte(salt)) + "$" + b64(sum[:]) + "\n"
	}
	var text strings.Builder
	for _, line := range f.users {
		text.WriteString(line)
	}
	f.write("users", text.String())
}

func (f *files) options(set ...string) testcluster.Options {
	return testcluster.Options{Prod: true, Set: append(set,
		"auth.users_file="+f.path("users"), "auth.service_keys_file="+f.path("keys"), "auth.jwt.hmac_secret_file="+f.path("issuer"),
		"cluster.secret_file="+f.path("cluster"), "auth.register=open", "limits.register_rate=0", "limits.connect_rate=0",
		"files.enabled=true", "auth.min_password_length=1", "node.accept_risks=open_registration,weak_hashes",
	)}
}

// world is a cluster of three. Rights end on acting, and what depends on them is on second.
type world struct {
	*files
	nodes          []*testcluster.Node
	acting, second *testcluster.Node
	issuer         *keySetIssuer
	service        *pushtest.WebPush
}

// hookUsers is a login hook that accepts the users whose names end with .hook.
type hookUsers struct{}

func (hookUsers) CheckLogin(_ context.Context, l hooks.Login) (*hooks.Account, error) {
	if strings.HasSuffix(l.User, ".hook") {
		return &hooks.Account{}, nil
	}
	return nil, nil
}

func newWorld(t *testing.T) *world {
	w := &world{files: newFiles(t), issuer: newKeySetIssuer(t), service: pushtest.NewWebPush(t)}
	w.setUser("operator", "pw")
	issuer := []string{"auth.jwt.jwks_url=" + w.issuer.url, "auth.jwt.audience=chat", "auth.jwt.roles_claim=roles"}
	o := w.options(append(w.service.Set(), issuer...)...)
	o.Hooks = []any{hookUsers{}}
	c := testcluster.StartCluster(t, 3, 0, o)
	w.nodes, w.acting, w.second = c.Nodes, c.Followers()[0], c.Followers()[1]
	return w
}

func (w *world) reload() {
	for _, n := range w.nodes {
		w.must(n.Reload())
	}
	sim.Settle()
}

func (w *world) replace(name, text string) {
	w.write(name, text)
	w.reload()
}

func (w *world) publishKeys(ids ...string) {
	w.issuer.ids.Store(&ids)
	w.reload()
}

func (w *world) setInFile(user, password string) {
	w.setUser(user, password)
	w.reload()
}

type login struct{ Token, Renewal string }

// victim is a user with a private room of their own, and with a login that has everything in columns.
type victim struct {
	*world
	ns, user, room   string
	admin            string // a service key of ns with the scope admin
	token, renewal   string // of the device phone
	other            string // token of the device laptop
	byToken          []*mqtttest.Client
	byPassword       *mqtttest.Client
	streamed, polled atomic.Bool // they got the message that follows the ending
	links            []string    // to a file, by HTTP and by a connection
	cutStreams       func()
}

func (w *world) newVictim(name string, kind loginKind) *victim {
	if kind == byHook {
		name += ".hook"
	}
	v := &victim{world: w, ns: "chat", user: name, room: name, admin: w.admin}
	v.logInAs(kind)
	v.call(v.admin, "POST /rooms", `{"room":"`+v.room+`","kind":"private"}`)
	if !kind.isService() {
		v.call(v.admin, "POST /rooms/{user}/invite", `{"user":"{user}"}`)
		v.call(v.token, "PUT /me/devices/phone/keys", `{"keys":1}`)
		v.call(v.token, "POST /me/devices/phone/keys/packages", `{"packages":["one-time key"]}`)
		v.setPushTokens(v.token)
	}
	v.getLinks()
	sim.Settle()
	dial := func(as mqtttest.Flavour, client string, keep bool, delay time.Duration) *mqtttest.Client {
		last := mqtttest.Message(v.ns+"/rooms/"+v.room+"/send", "will of "+client, 1)
		last.Properties.WillDelayInterval = uint32(delay / time.Second)
		return mqtttest.Dial(v.t, v.second.At(), mqtttest.Options{Flavour: as, User: "-", Password: v.token, ClientID: client, Keep: keep, Will: &last})
	}
	for _, as := range mqtttest.Flavours {
		c := dial(as, as.String(), !as.Web, 0)
		c.Subscribe(v.ns + "/rooms/" + v.room + "/msg/#")
		v.byToken = append(v.byToken, c)
	}
	dial(mqtttest.Flavours[1], "asleep", true, willDelay).Cut()
	if !kind.lacksDevice() {
		v.byPassword = mqtttest.Dial(v.t, v.second.At(), mqtttest.Options{
			User: v.loginName(), Password: "pw", ClientID: "phone",
		})
	}
	ctx, cancel := context.WithCancel(v.t.Context())
	v.cutStreams = cancel
	go v.follow(ctx, "", &v.streamed)
	go v.follow(ctx, "&wait=25", &v.polled)
	sim.Settle()
	return v
}

// setPushTokens sets the tokens of the phone, to which the nodes send, and of the watch.
func (v *victim) setPushTokens(token string) {
	v.call(token, "PUT /me/devices/phone/push", fmt.Sprintf(`{"provider":"webpush","token":%q}`, v.service.Token(v.user)))
	v.call(token, "PUT /me/devices/watch/push", `{"provider":"fcm","token":"{user}-watch"}`)
}

func (v *victim) loginName() string { return v.ns + "/" + v.user }

func (v *victim) logInAs(kind loginKind) {
	device := "phone"
	switch kind {
	case byServiceKey:
		var line string
		v.token, line = v.serviceKey(v.user, auth.ScopeAdmin)
		v.user = "svc~" + v.user
		v.replace("keys", v.adminKeyLine+line)
		return
	case byIssuer:
		for ttl, into := range map[time.Duration]*string{time.Hour: &v.token, 2 * time.Hour: &v.other} {
			var err error
			*into, err = auth.IssueToken([]byte(issuerSecret), v.user, auth.TokenClaims{}, ttl)
			v.must(err)
		}
		return
	case byKeySet:
		v.publishKeys("next", v.user)
		v.token, v.other = signedBy(v.user, v.user, time.Hour), signedBy(v.user, v.user, 2*time.Hour)
		return
	case byFile:
		v.setInFile(v.user, "pw")
	case byFileOfTenant:
		v.ns = "tenant"
		key, line, err := auth.NewServiceKey("root", v.ns, auth.ScopeAdmin)
		v.must(err)
		v.admin, v.adminKeyLine = key, v.adminKeyLine+line+"\n"
		v.write("keys", v.adminKeyLine)
		v.setInFile(v.loginName(), "pw")
	case byRegistrationWithoutDevice:
		device = ""
		fallthrough
	case byRegistration:
		v.call(v.admin, "POST /users", `{"user":"{user}","password":"pw"}`)
		sim.Settle()
	}
	l := v.logIn(device)
	v.token, v.renewal, v.other = l.Token, l.Renewal, v.logIn("laptop").Token
}

func (v *victim) logIn(device string) (l login) {
	body := fmt.Sprintf(`{"user":%q,"password":"pw","device":%q}`, v.loginName(), device)
	v.must(json.Unmarshal([]byte(chat.MustRequest(v.t, v.second, "", "POST /auth/login", body)), &l))
	return l
}

// rotate returns the successor of a renewal secret, and checks that a repeat on another node returns the same.
func (v *victim) rotate(secret string) string {
	var first, again login
	body := fmt.Sprintf(`{"renewal":%q,"rotate":true}`, secret)
	chat.Post(v.t, v.acting, "/auth/renew", "", body, &first)
	chat.Post(v.t, v.second, "/auth/renew", "", body, &again)
	if first.Renewal == secret || first.Renewal != again.Renewal || !v.isValid(again.Token) {
		v.t.Errorf("a rotation returns %+v, and its repeat %+v", first, again)
	}
	return first.Renewal
}

// call makes a call that must succeed on the acting node. {user} stands for the name of the user and of the room.
func (v *victim) call(token, line, body string) {
	v.t.Helper()
	chat.MustRequest(v.t, v.acting, token, strings.ReplaceAll(line, "{user}", v.room), strings.ReplaceAll(body, "{user}", v.room))
}

// follow reads the room's events until the message that follows the ending, or until it is refused. A long poll is repeated.
func (v *victim) follow(ctx context.Context, query string, got *atomic.Bool) {
	for after := uint64(0); ; {
		url := fmt.Sprintf("http://%s/api/v1/rooms/%s/events?after=%d%s", v.second.Addr("web"), v.room, after, query)
		req, _ := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		req.Header.Set("Authorization", "Bearer "+v.token)
		resp, err := webtest.Client.Do(req)
		if err != nil {
			return
		}
		var page struct{ Next uint64 }
		for lines := bufio.NewScanner(resp.Body); !got.Load() && lines.Scan(); {
			got.Store(strings.Contains(lines.Text(), "afterwards"))
			_ = json.Unmarshal(lines.Bytes(), &page) // a stream has no such line
		}
		resp.Body.Close()
		if after = page.Next; got.Load() || query == "" || resp.StatusCode != http.StatusOK {
			return
		}
	}
}

// cut closes all connections without a DISCONNECT.
func (v *victim) cut() {
	v.cutStreams()
	for _, c := range append(v.byToken, v.byPassword) {
		if c != nil {
			c.Cut()
		}
	}
}

// same returns what f says of the connections with the token, which must be the same for all of them.
func (v *victim) same(what column, f func(*mqtttest.Client) bool) bool {
	var all []bool
	for _, c := range v.byToken {
		all = append(all, f(c))
	}
	if slices.Contains(all, !all[0]) {
		v.t.Errorf("%s differs between %v: %v", what, mqtttest.Flavours, all)
	}
	return all[0]
}

func (v *victim) isValid(token string) bool {
	return chat.Request(v.t, v.second, token, "GET /whoami", "").Status == http.StatusOK
}

// hasPush reports whether message.offline would have a token of the device.
func (v *victim) hasPush(device string) bool {
	all, err := v.second.Store().PushDevices(v.ns, v.user)
	v.must(err)
	return slices.ContainsFunc(all, func(p storage.PushOf) bool { return p.Device == device })
}

func (v *victim) hasSaid(text string) bool {
	return strings.Contains(chat.MustRequest(v.t, v.second, v.admin, "GET /rooms/"+v.room+"/messages", ""), text)
}
