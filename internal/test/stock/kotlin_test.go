//go:build real

package stock

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/relay"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const kotlinExample = root + "/examples/kotlin"

func readKotlinFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(kotlinExample, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// sampleUsers are the users of the tests that extend SampleFixture.
const sampleUsers = "ann bob cat dan eve fay gil hal ivy jo kim lee max mina noa oli pia quinn ravi sam tia uma"

// TestKotlinOnAndroid runs the SDK, the manual's program and the sample of make apk in Robolectric. Each has a node of
// its own, and only the SDK's runs with --dev.
func TestKotlinOnAndroid(t *testing.T) {
	t.Parallel()
	binary, web, sample, radio := process.Build(t), porttest.Free(t), porttest.Free(t), porttest.Free(t)
	manual := startProduction(t, process.Users{"ann": "secret"})
	manual.CreateLobby()
	process.Start(t, binary, t.TempDir(), "--set", "listeners.web.bind="+web, "--set", "limits.file=1MiB")
	users := process.Users{}
	for user := range strings.FieldsSeq(sampleUsers) {
		users[user] = "x"
	}
	// SampleTest has its relay at radio. The advertised address must not lead around it.
	startProduction(t, users, "files.enabled=true", "listeners.web.bind="+sample, "listeners.web.advertise="+radio)
	maven := exec.CommandContext(t.Context(), "mvn", "--batch-mode", "--quiet", "test",
		"-Dmadang.manual=http://"+manual.Web,
		"-Dmadang.url=http://"+web, "-Dmadang.sample=http://"+sample, "-Dmadang.radio=http://"+radio)
	maven.Dir = root + "/sdk/kotlin/robolectric"
	if out, err := maven.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// kotlinChat is a node with Bob's room "team", and Ann's Kotlin client behind a relay.
type kotlinChat struct {
	t       *testing.T
	node    *process.Node
	runNode func() *process.Node // with the same data and addresses
	web     string
	network *relay.Relay
	appData string
	app     *program
}

func startKotlinChat(t *testing.T, args ...string) *kotlinChat {
	t.Helper()
	binary, data, web := process.Build(t), t.TempDir(), porttest.Free(t)
	k := &kotlinChat{t: t, web: web, network: relay.Start(t, web), appData: t.TempDir()}
	args = append(args, process.Production(t, binary, process.Users{"ann": "x", "bob": "x"})...)
	// The client learns the advertised address, which must not lead around the relay.
	args = append(args, "--set", "listeners.web.bind="+k.web, "--set", "listeners.web.advertise="+k.network.Addr)
	k.runNode = func() *process.Node { return process.Start(t, binary, data, args...) }
	k.node = k.runNode()
	k.call("bob", "POST /rooms", `{"room":"team","kind":"public"}`)
	k.call("ann", "POST /rooms/team/join", "")
	k.startApp("ann", "x")
	k.expect("ONLINE | team (0) |  |")
	k.app.send(t, "/open team")
	return k
}

// kotlinCommand starts the class that the README of the example names.
func kotlinCommand(t *testing.T) []string {
	t.Helper()
	command := regexp.MustCompile(`(?m)^java -cp '(\S+)' (\S+) `).FindStringSubmatch(readKotlinFile(t, "README.md"))
	return java(strings.ReplaceAll(command[1], "target/", kotlinExample+"/target/"), command[2])
}

func (k *kotlinChat) startApp(login ...string) {
	k.t.Helper()
	k.app = startProgram(k.t, slices.Concat(kotlinCommand(k.t), []string{"http://" + k.network.Addr, k.appData}, login)...)
}

// secretFile returns the name of the file in which the app keeps a secret.
func (k *kotlinChat) secretFile(name string) string {
	return url.QueryEscape("http://" + k.network.Addr + " secret/" + name)
}

func (k *kotlinChat) call(user, line, body string) string {
	k.t.Helper()
	status, answer := webtest.Login(k.t, k.web, user, "x").Send(k.t, line, body)
	if status >= 300 {
		k.t.Fatalf("%s: %d %s", line, status, answer)
	}
	return string(answer)
}

func (k *kotlinChat) bobWrites(envelope string) {
	k.t.Helper()
	k.call("bob", "POST /rooms/team/messages", envelope)
}

// expect waits until the app's newest line is this one: status | rooms | messages | outbox.
func (k *kotlinChat) expect(state string) {
	k.t.Helper()
	sim.Eventually(k.t, "the app shows "+state, func() bool {
		lines := k.app.events("")
		return len(lines) > 0 && lines[len(lines)-1] == state
	})
}

func TestKotlinClientFoldsAndCatchesUp(t *testing.T) {
	t.Parallel()
	k := startKotlinChat(t)
	k.app.send(t, "helo")
	k.expect("ONLINE | team (0) | 2 ann: helo |")
	k.app.send(t, "/edit 2 hello")
	k.expect("ONLINE | team (0) | 2 ann: hello (edited) |")
	k.bobWrites(`{"data":{"text":"one"}}`)
	k.expect("ONLINE | team (1) | 2 ann: hello (edited), 4 bob: one |")
	k.app.send(t, "/read")
	k.app.send(t, "/delete 2")
	k.expect("ONLINE | team (0) | 2 ann: (deleted), 4 bob: one |")

	k.network.Cut()
	k.expect("OFFLINE | team (0) | 2 ann: (deleted), 4 bob: one |")
	k.bobWrites(`{"type":"edit","target":4,"data":{"text":"two"}}`)
	k.bobWrites(`{"type":"poll","data":[1,null]}`)
	k.app.send(t, "offline")
	k.expect("OFFLINE | team (0) | 2 ann: (deleted), 4 bob: one | text waiting")
	k.network.Mend()
	const messages = " | 2 ann: (deleted), 4 bob: two (edited), 7 bob: null, 8 ann: offline"
	k.expect("ONLINE | team (1)" + messages + " |")

	k.node.Kill()
	k.app.send(t, "no node")
	k.app.send(t, "/read")
	k.expect("OFFLINE | team (0)" + messages + " | text waiting") // the mark counts at once
	k.runNode()
	k.expect("ONLINE | team (0)" + messages + ", 9 ann: no node |")
}

func TestKotlinClientShowsEachOwnMessageOnce(t *testing.T) {
	t.Parallel()
	k := startKotlinChat(t)
	const count = 20
	var rows []string
	for i := range count {
		k.app.send(t, "hi")
		rows = append(rows, fmt.Sprintf("%d ann: hi", i+2))
	}
	k.expect("ONLINE | team (0) | " + strings.Join(rows, ", ") + " |")
	before := 0
	for _, state := range k.app.events("") {
		shown := strings.Count(state, "ann: hi") + strings.Count(state, "text waiting")
		if shown < before {
			t.Fatalf("after %d messages the app shows %s", before, state)
		}
		before = shown
	}
}

func TestKotlinClientKeepsItsOutbox(t *testing.T) {
	t.Parallel()
	k := startKotlinChat(t)
	k.network.Cut()
	k.expect("OFFLINE | team (0) |  |")
	k.app.send(t, "one")
	k.app.send(t, "two")
	k.expect("OFFLINE | team (0) |  | text waiting, text waiting")
	k.app.kill()

	// The second start from this copy is that of an app which was killed before the acknowledgements came.
	before := t.TempDir()
	if err := os.CopyFS(before, os.DirFS(k.appData)); err != nil {
		t.Fatal(err)
	}
	k.network.Mend()
	for _, k.appData = range []string{k.appData, before} {
		k.app.kill()
		k.startApp()
		k.expect("ONLINE | team (0) |  |")
		k.app.send(t, "/open team")
		k.expect("ONLINE | team (0) | 2 ann: one, 3 ann: two |")
	}

	k.call("bob", "POST /rooms/team/mute", `{"user":"ann"}`)
	k.app.send(t, "three")
	k.expect("ONLINE | team (0) | 2 ann: one, 3 ann: two | text muted")
	k.call("bob", "POST /rooms/team/unmute", `{"user":"ann"}`)
	k.call("bob", "POST /rooms/team/slow", `{"seconds":1}`)
	k.app.send(t, "/retry")
	k.app.send(t, "four")
	const messages = " | team (0) | 2 ann: one, 3 ann: two, 7 ann: three, 8 ann: four |"
	k.expect("ONLINE" + messages)

	k.app.send(t, "/pause")
	k.expect("PAUSED" + messages)
	k.app.send(t, "never sent")
	k.expect("PAUSED" + messages + " text waiting")
	k.app.send(t, "/logout")
	k.expect("LOGGED_OUT |  |  |")
	base := "http://" + k.network.Addr
	want := []string{
		k.secretFile("device"), url.QueryEscape("lineage address/" + base), url.QueryEscape("lineage name/" + base),
	}
	sim.Eventually(t, "the app has only the name of its device, and the lineage id of its address", func() bool {
		files, err := os.ReadDir(k.appData)
		hasName := func(file os.DirEntry, name string) bool { return file.Name() == name }
		return err == nil && slices.EqualFunc(files, want, hasName)
	})
}

func TestKotlinClientRenewsItsToken(t *testing.T) {
	t.Parallel()
	k := startKotlinChat(t, "--set", "auth.login_ttl=20s") // token_expiring comes at once, and then after each 10 s
	losses := len(k.app.events("OFFLINE"))
	// The broker warns once for each token of a connection, so a third one shows that it has accepted the second.
	logins := map[string]bool{}
	sim.Eventually(t, "the app has stored several tokens", func() bool {
		login, err := os.ReadFile(filepath.Join(k.appData, k.secretFile("login")))
		if err != nil {
			t.Fatal(err)
		}
		logins[string(login)] = true
		return len(logins) > 3
	})
	if len(k.app.events("OFFLINE")) != losses {
		t.Error("the app has reconnected")
	}
	k.call("ann", "POST /auth/logout", `{"all":true}`)
	k.expect("LOGGED_OUT |  |  |") // a revoked login loses its saved data
}

func TestKotlinClientLosesNothingAtKills(t *testing.T) {
	t.Parallel()
	k := startKotlinChat(t)
	var rows []string
	for round := range 4 {
		k.app.send(t, "/pause")
		k.expect("PAUSED | team (0) | " + strings.Join(rows, ", ") + " |")
		stored := strings.Join(rows, ", ")
		for range 12 { // all rounds fit into one page
			k.app.send(t, len(rows))
			rows = append(rows, fmt.Sprintf("%d ann: %d", len(rows)+2, len(rows)))
		}
		k.expect("PAUSED | team (0) | " + stored + " | text waiting" + strings.Repeat(", text waiting", 11))
		k.app.send(t, "/resume")
		sim.Eventually(t, "the first message is stored", func() bool { return strings.Contains(k.app.stdout.String(), rows[12*round]) })
		if round%2 == 0 {
			k.node.Kill()
			k.node = k.runNode()
		} else {
			k.app.kill()
			k.startApp()
			k.app.send(t, "/open team")
		}
		k.expect("ONLINE | team (0) | " + strings.Join(rows, ", ") + " |")
	}
	if page := k.call("bob", "GET /rooms/team/messages?limit=1", ""); !strings.Contains(page, `"head":49`) {
		t.Errorf("want 48 messages: %s", page)
	}
}

// startTLSNode starts a node with a certificate of its own. It returns the node's URL, and the option of Java that
// trusts the certificate.
func startTLSNode(t *testing.T) (address, trust string) {
	t.Helper()
	dir, web := t.TempDir(), porttest.Free(t)
	certify := exec.Command("sh", "-ec", `openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=test -addext subjectAltName=IP:127.0.0.1
		keytool -importcert -noprompt -file cert -keystore trusted -storetype jks -storepass secret`)
	certify.Dir = dir
	if out, err := certify.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	process.Start(t, process.Build(t), t.TempDir(), "--set", "listeners.web.bind="+web,
		"--set", "listeners.web.cert_file="+dir+"/cert", "--set", "listeners.web.key_file="+dir+"/key")
	return "https://" + web, "-Djavax.net.ssl.trustStore=" + dir + "/trusted"
}

func TestKotlinClientOverTLS(t *testing.T) {
	t.Parallel()
	address, trust := startTLSNode(t)
	command := append(kotlinCommand(t), address, t.TempDir())
	trusting := slices.Concat(command[:1], []string{trust}, command[1:], []string{"ann", "x"})
	k := &kotlinChat{t: t, app: startProgram(t, trusting...)}
	k.expect("ONLINE |  |  |")
	k.app.kill()
	wary := startProgram(t, command...)
	sim.Eventually(t, "the app refuses an unknown certificate", func() bool { return strings.Contains(wary.stderr.String(), "SSLHandshakeException") })
}

func TestKotlinClientFollowsItsNamespace(t *testing.T) {
	t.Parallel()
	binary, backup, data, oldWeb, newWeb := process.Build(t), t.TempDir(), t.TempDir(), porttest.Free(t), porttest.Free(t)
	process.Start(t, binary, t.TempDir(), "--set", "listeners.web.bind="+oldWeb, "--set", "backup.url="+backup)
	k := &kotlinChat{t: t, web: oldWeb, network: relay.Start(t, oldWeb), appData: t.TempDir()}
	k.startApp("shop/ann", "x")
	k.expect("ONLINE |  |  |")
	k.app.send(t, "/open team")
	k.app.send(t, "before")
	k.expect("ONLINE | team (0) | 1 ann: before |")
	sim.Eventually(t, "the backup has a base", func() bool {
		bases, err := filepath.Glob(backup + "/timelines/*/bases/*")
		return err == nil && len(bases) > 0
	})
	move := exec.Command(binary, "namespace", "move", "shop", backup, "--to", "http://"+newWeb, "--dev", "--data-dir", data,
		"--set=listeners.mqtt.bind=127.0.0.1:0", "--set=listeners.web.bind=127.0.0.1:0", "--set=listeners.ops.bind=",
		"--set", "node.name=n1", "--server", "http://"+oldWeb, "--token", webtest.Login(t, oldWeb, "admin", "x").Token)
	if out, err := move.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	k.app.send(t, "between")
	process.Start(t, binary, data, "--set", "listeners.web.bind="+newWeb)
	k.expect("ONLINE | team (0) | 1 ann: before, 2 ann: between |")

	k.app.kill()
	k.startApp() // at the old address
	k.app.send(t, "/open team")
	k.app.send(t, "after")
	k.expect("ONLINE | team (0) | 1 ann: before, 2 ann: between, 3 ann: after |")
}
