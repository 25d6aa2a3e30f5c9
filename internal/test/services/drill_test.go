//go:build real

package services

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/smtptest"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const drillPassword = "correct horse"

const drillConfig = `
node: {name: $NAME, data_dir: $DIR/$NAME}
cluster: {bind: "$BIND", join: [$SEEDS], bootstrap_expect: 3, secret_file: $DIR/secret}
auth: {users_file: $DIR/users, admins: [admin]}
limits: {disk_reserve: 0}
files: {enabled: true, dir: $DIR/$NAME-files, s3: {url: "$S3/files", credentials_file: $S3_KEY}}
backup: {url: "$S3/backup", credentials_file: $S3_KEY, key_file: $DIR/backup.age}
push: {contact: "mailto:ops@example.com", allow_private: true, ca_file: $PUSH_CA}
mail: {server: "$SMTP", tls: none, from: chat@example.com}
alerts: {mail: {to: [ops@example.com]}}
webhooks: [{name: all, namespaces: [chat], url: "$HOOK", secret_file: $DIR/secret, allow_private: true}]
`

// drill has three nodes in production, and the receivers of their pushes, mails and webhooks.
type drill struct {
	t      *testing.T
	vars   map[string]string // of the configuration and the shell
	bucket *minio.Client
	web    []string

	pushes *pushtest.WebPush
	mails  atomic.Int64
	events process.Output
}

func startDrill(t *testing.T) *drill {
	d := &drill{t: t, pushes: pushtest.NewWebPush(t)}
	d.vars = map[string]string{
		"DIR": t.TempDir(), "PUSH_CA": d.pushes.CAFile, "PATH": filepath.Dir(process.Build(t)) + ":" + os.Getenv("PATH"),
	}
	d.vars["S3"], d.vars["S3_KEY"], d.bucket = startMinIO(t)
	d.startReceivers()
	d.shell(`umask 077; madang backup --new-key backup.age; echo whsec_$(head -c 32 /dev/urandom | base64) > secret
		for user in admin bob; do echo ` + drillPassword + ` | madang user add $user --file users; done`)
	seeds := []string{porttest.Free(t), porttest.Free(t), porttest.Free(t)}
	d.vars["SEEDS"] = `"` + strings.Join(seeds, `", "`) + `"`
	var probes []string
	for i, seed := range seeds {
		d.vars["NAME"], d.vars["BIND"] = fmt.Sprint("n", i+1), seed
		d.shell("cat > $NAME.yaml <<END" + drillConfig + "END")
		web, ops := d.serve("madang serve --config $NAME.yaml")
		d.web, probes = append(d.web, web), append(probes, ops)
	}
	for _, ops := range probes {
		d.awaitReady(ops)
		sim.Eventually(t, "the first base", func() bool {
			return webtest.Metric(t, "http://"+ops, "madang_backup_timestamp_seconds") > 0
		})
	}
	return d
}

func (d *drill) startReceivers() {
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, _ = d.events.Write(body)
	}))
	d.t.Cleanup(hook.Close)
	smtp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() { _ = smtp.Close() })
	go smtptest.Serve(smtp, func(string) string { return "250" }, func([]byte) { d.mails.Add(1) })
	d.vars["HOOK"], d.vars["SMTP"] = hook.URL, smtp.Addr().String()
}

// envArgs returns the arguments with which env runs a script.
func (d *drill) envArgs(script string) (env []string) {
	for name, value := range d.vars {
		env = append(env, name+"="+value)
	}
	return append(env, "sh", "-ec", `cd "$DIR"; `+script)
}

func (d *drill) shell(script string) string {
	d.t.Helper()
	return run(d.t, "env", d.envArgs(script)...)
}

// serve starts a node with its own ports for clients, as it has them on its own machine.
func (d *drill) serve(command string) (web, ops string) {
	web, ops = porttest.Free(d.t), porttest.Free(d.t)
	command += fmt.Sprintf(" --set listeners.web.bind=%s --set listeners.ops.bind=%s --set listeners.mqtt.bind=%s",
		web, ops, porttest.Free(d.t))
	startServer(d.t, func() bool { return true }, "env", d.envArgs("exec "+command)...)
	return web, ops
}

func (d *drill) awaitReady(ops string) {
	sim.Eventually(d.t, "the node is ready", func() bool {
		response, err := webtest.Client.Get("http://" + ops + "/readyz")
		return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
	})
}

func (d *drill) logIn(web, user string) uploader {
	return uploader{webtest.Login(d.t, web, user, drillPassword), d.t}
}

// say sends a message to the lobby of production, and waits for its webhook and its push.
func (d *drill) say(admin uploader, text string) {
	before := len(d.pushes.Requests())
	admin.Must(d.t, "POST /rooms/lobby/messages", map[string]any{"data": map[string]string{"text": text}})
	sim.Eventually(d.t, "the webhook and the push of "+text, func() bool {
		return strings.Contains(d.events.String(), text) && len(d.pushes.Requests()) > before
	})
}

// awaitBackup returns the present, once the backup has it.
func (d *drill) awaitBackup(admin uploader) string {
	moment := time.Now().Add(time.Millisecond)
	sim.Eventually(d.t, "the backup has the moment", func() bool {
		admin.Must(d.t, "PATCH /users/admin", map[string]any{"name": fmt.Sprint("Admin ", time.Now().UnixMilli())})
		period := strings.Fields(d.shell("madang restore --list --config n1.yaml"))
		end, err := time.Parse(time.RFC3339, strings.TrimSuffix(period[2], ","))
		return err == nil && end.After(moment.Add(time.Second))
	})
	return moment.Format(time.RFC3339Nano)
}

// manualBlocks returns the shell blocks between a heading of a page under Operate and the next heading.
func manualBlocks(t *testing.T, page, heading string, want int) (blocks []string) {
	t.Helper()
	_, section, _ := strings.Cut(string(readFile(t, "../../../docs/operate/"+page)), "## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, -1) {
		blocks = append(blocks, block[1])
	}
	if len(blocks) != want {
		t.Fatalf("%q of %s has %d blocks, want %d", heading, page, len(blocks), want)
	}
	return blocks
}

// manualSteps returns the manual's commands that restore a copy, serve it, and recover a room.
func manualSteps(t *testing.T) []string {
	local := strings.NewReplacer("/etc/madang/madang.yaml", "n1.yaml", "latest", `"$MOMENT"`)
	lines := strings.Split(local.Replace(manualBlocks(t, "restore.md", "Rehearse a restore", 2)[0]), "\n")
	return []string{lines[1], lines[2], manualBlocks(t, "restore.md", "Recover a deleted room", 1)[0]}
}

func TestDrillOfTheManual(t *testing.T) {
	d, steps := startDrill(t), manualSteps(t)
	admin, picture := d.logIn(d.web[1], "admin"), chat.Picture(t, 2000, 1000)
	admin.Must(t, "POST /rooms", map[string]any{"room": "lobby", "members": []string{"bob"}})
	kept, _ := admin.send([]byte("confidential file"))
	d.logIn(d.web[2], "bob").Must(t, "PUT /me/devices/phone/push",
		map[string]any{"provider": "webpush", "token": d.pushes.Token("phone")})
	d.say(admin, "confidential text")
	admin.Must(t, "POST /rooms", map[string]any{"room": "contracts"})
	var file struct{ ID string }
	unmarshal(t, admin.expect(201, "POST /rooms/contracts/files?name=a.png", picture, "Content-Type: image/png"), &file)
	admin.Must(t, "POST /rooms/contracts/messages", map[string]any{"files": []string{file.ID}})
	path := "/rooms/contracts/files/" + file.ID
	thumb := admin.expect(200, "GET "+path+"/thumb", "")
	d.vars["MOMENT"] = d.awaitBackup(admin)
	admin.Must(t, "DELETE /rooms/contracts", nil)
	d.awaitBackup(admin)

	t.Log(d.shell(steps[0]))
	web, ops := d.serve(steps[1])
	d.awaitReady(ops)
	tester := d.logIn(web, "admin")
	d.vars["COPY"], d.vars["PRODUCTION"], d.vars["PASSWORD"] = "http://"+web, "http://"+d.web[0], drillPassword
	t.Log(d.shell(steps[2]))
	admin = d.logIn(d.web[0], "admin")
	uploader{webtest.Caller{Addr: admin.Addr, Token: tester.Token}, t}.expect(401, "GET /rooms", "")
	uploader{webtest.Caller{Addr: tester.Addr, Token: admin.Token}, t}.expect(401, "GET /rooms", "")

	tester.expectFile(kept, []byte("confidential file"))
	tester.Must(t, "POST /rooms/lobby/messages", map[string]any{"data": map[string]string{"text": "from the copy"}})
	tester.expectTimelineEnd("admin: confidential text", "svc~madang: restored", "admin: from the copy")
	tester.Ask(t, "POST /users/bob/push", map[string]any{"title": "from the copy"})
	tester.expect(409, "POST /cluster/alerts/test", "{}")
	tester.Must(t, "DELETE /rooms/lobby", nil)
	tester.Must(t, "DELETE /rooms/contracts", nil)
	sim.Eventually(t, "the copy has deleted its files", func() bool {
		return d.shell("grep -rls confidential drill/files || true") == ""
	})

	d.say(admin, "after the drill")
	admin.Must(t, "POST /cluster/alerts/test", nil)
	admin.expectFile(kept, []byte("confidential file"))
	admin.expectFile(path, []byte(picture))
	admin.expectFile(path+"/thumb", thumb)
	received := fmt.Sprintf("%s %q", d.events.String(), d.pushTexts())
	if strings.Contains(received, "from the copy") || strings.Contains(received, "room.restored") || d.mails.Load() != 1 {
		t.Errorf("%d mails, want the one of production; events and pushes: %s", d.mails.Load(), received)
	}
	if periods := d.shell("madang restore --list --config n1.yaml"); strings.Count(periods, "timeline") != 1 {
		t.Errorf("the copy has written to the backup:\n%s", periods)
	}
	d.expectEncryptedBackup()
}

// expectTimelineEnd checks the last rows of the lobby in the view that the chat page shows.
func (u uploader) expectTimelineEnd(want ...string) {
	u.t.Helper()
	var page struct {
		Messages []struct {
			From struct{ User string }
			Data struct{ Text, Event string }
		}
	}
	unmarshal(u.t, u.expect(200, fmt.Sprint("GET /rooms/lobby/messages?view=timeline&limit=", len(want)), ""), &page)
	var got []string
	for _, m := range page.Messages {
		got = append(got, m.From.User+": "+m.Data.Text+m.Data.Event)
	}
	if !slices.Equal(got, want) {
		u.t.Errorf("the timeline ends with %q, want %q", got, want)
	}
}

func (d *drill) pushTexts() (texts []string) {
	for _, push := range d.pushes.Requests() {
		texts = append(texts, string(push.Raw))
	}
	if !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, "after the drill") }) {
		d.t.Errorf("the push of production is missing in %q", texts)
	}
	return texts
}

func (d *drill) expectEncryptedBackup() {
	t, count := d.t, 0
	all := minio.ListObjectsOptions{Prefix: "backup/", Recursive: true}
	for o := range d.bucket.ListObjectsIter(t.Context(), "backups", all) {
		object, err := d.bucket.GetObject(t.Context(), "backups", o.Key, minio.GetObjectOptions{})
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(object)
		isEncrypted := bytes.HasPrefix(data, []byte("madangc2\nage-encryption.org/v1\n"))
		if err != nil || !isEncrypted || bytes.Contains(data, []byte("confidential")) {
			t.Errorf("%s is not encrypted: %.40q, %v", o.Key, data, err)
		}
		count++
	}
	if count < 5 {
		t.Errorf("the backup has only %d objects", count)
	}
}
