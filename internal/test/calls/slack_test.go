//go:build real && linux

package calls

import (
	"archive/zip"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// workspace is a node with the command that imports into it.
type workspace struct {
	*process.Node
	t           *testing.T
	binary, dir string
	admin       webtest.Caller
}

func newWorkspace(t *testing.T) *workspace {
	w := &workspace{t: t, binary: process.Build(t), dir: t.TempDir()}
	w.start()
	return w
}

func (w *workspace) start() {
	w.Node = process.Start(w.t, w.binary, w.dir)
	w.admin = webtest.Login(w.t, w.Web, "admin", "x")
}

func (w *workspace) command(args ...string) *exec.Cmd {
	return exec.CommandContext(w.t.Context(), w.binary, append([]string{"import", "slack", "--server", "http://" + w.Web, "--token", w.admin.Token}, args...)...)
}

func (w *workspace) run(cmd *exec.Cmd, texts ...string) {
	w.t.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		w.t.Fatalf("%v\n%s", err, out)
	}
	expectTexts(w.t, "the import", string(out), texts...)
}

func (w *workspace) expect(user, line, body string, texts ...string) {
	w.t.Helper()
	_, answer := webtest.Login(w.t, w.Web, user, "x").Send(w.t, line, body)
	expectTexts(w.t, line, string(answer), texts...)
}

func TestSlackRehearsalAndMove(t *testing.T) {
	t.Parallel()
	const export, rename = "../../../cmd/slack/testdata/export", "--map=bob.kim=bob"
	w, links := newWorkspace(t), filepath.Join(t.TempDir(), "links.csv")
	w.expect("bob", "POST /rooms/dm~ann~bob/messages", `{"data":{"text":"already here"}}`, `"seq"`)
	w.run(w.command(export, rename, "--dry-run"), "the name ann is taken") // her link would open that room
	w.run(w.command(export, rename, "--dry-run", "--merge-users"),
		"user bob exists", "room dm~ann~bob exists, so the history goes to slack-d01", "!imported")
	w.expect("admin", "GET /users/ann", "", code("not_found"))
	w.expect("admin", "DELETE /rooms/dm~ann~bob", "", `!"code"`)

	w.run(w.command(export, rename, "--merge-users", "--links", links), "imported: 9 messages")
	content, _ := os.ReadFile(links)
	expectTexts(t, "the links", string(content),
		"slack-u04,김민지,,http://"+w.Web+"/chat/#password=", "!ann,", "!bob,", "!gone,")
	w.expect("bob", "GET /rooms", "", `"room":"general"`, `"room":"dm~ann~bob"`, `"name":"공지"`, `!"unread":1`, "!secret")
	w.expect("bob", "GET /rooms/general/files", "", `"name":"plan.txt"`)
	w.expect("admin", "DELETE /users/gone?mode=erase", "", `!"code"`)
	w.run(w.command(export, rename), "imported: 0 messages")
	w.expect("admin", "GET /users/gone", "", `"deleted":"erase"`)
}

const (
	largeRooms = 10
	largeUsers = 100
)

// writeLargeExport writes an export with the fields of a real one. A fifth of its messages are replies in threads, and a
// tenth each have a mention or a reaction.
func writeLargeExport(t *testing.T, perRoom int) string {
	file, err := os.Create(filepath.Join(t.TempDir(), "export.zip"))
	if err != nil {
		t.Fatal(err)
	}
	archive := zip.NewWriter(file)
	list := func(from, to int, item func(i int) string) string {
		var items []string
		for i := from; i < to; i++ {
			items = append(items, item(i))
		}
		return "[" + strings.Join(items, ",\n") + "]"
	}
	add := func(name, content string) {
		to, _ := archive.Create(name)
		fmt.Fprint(to, content)
	}
	add("users.json", list(0, largeUsers, func(i int) string { return fmt.Sprintf(`{"id":"U%d","name":"user%[1]d","real_name":"User %[1]d"}`, i) }))
	everybody := list(0, largeUsers, func(i int) string { return fmt.Sprintf(`"U%d"`, i) })
	add("channels.json", list(0, largeRooms, func(i int) string { return fmt.Sprintf(`{"id":"C%d","name":"r%[1]d","members":%s}`, i, everybody) }))
	for room := range largeRooms {
		for from := 0; from < perRoom; from += 500 {
			add(fmt.Sprintf("r%d/%s.json", room, time.Unix(int64(1.5e9+180*from), 0).Format(time.DateOnly)), list(from, min(from+500, perRoom), largeMessage))
		}
	}
	if err := cmp.Or(archive.Close(), file.Close()); err != nil {
		t.Fatal(err)
	}
	return file.Name()
}

func largeMessage(i int) string {
	text, more := fmt.Sprintf("Build %d is ready for a review, and the notes of week %d are in the usual folder", i, i%52), ""
	switch i % 10 {
	case 3, 4:
		more = fmt.Sprintf(`,"thread_ts":"%d.000100"`, 1.5e9+180*(i-i%10))
	case 5:
		text += " <@U7> *today* :tada:"
	case 6:
		more = `,"reactions":[{"name":"+1","users":["U1","U2"],"count":2}]`
	}
	return fmt.Sprintf(`{"type":"message","user":"U%d","ts":"%d.000100","text":%q,"team":"T1","user_profile":{"real_name":"User %[1]d","is_restricted":false},`+
		`"blocks":[{"type":"rich_text","block_id":"b","elements":[{"type":"rich_text_section","elements":[{"type":"text","text":%[3]q}]}]}]%s}`,
		i%largeUsers, 1.5e9+180*i, text, more)
}

func (w *workspace) headOf(room int) int {
	var got struct{ Head int }
	_, answer := w.admin.Send(w.t, fmt.Sprint("GET /rooms/r", room), "")
	_ = json.Unmarshal(answer, &got) // a missing room has none
	return got.Head
}

func largeMessages() int {
	n, _ := strconv.Atoi(os.Getenv("MADANG_IMPORT_MESSAGES"))
	return cmp.Or(n, 20_000)
}

func TestKilledSlackImportDoublesNothing(t *testing.T) {
	perRoom := largeMessages() / largeRooms
	w, export := newWorkspace(t), writeLargeExport(t, perRoom)
	for i, kill := range []func(*exec.Cmd){func(cmd *exec.Cmd) { _ = cmd.Process.Kill() }, func(*exec.Cmd) { w.Kill(); w.start() }} {
		cmd := w.command(export)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		sim.EventuallyWithBackoff(t, "the import is within a room", func() bool { return w.headOf(2*i) > 0 })
		kill(cmd)
		t.Logf("the interrupted command: %v", cmd.Wait())
	}
	w.run(w.command(export))
	for room := range largeRooms {
		w.expect("user7", fmt.Sprint("GET /rooms/r", room, "/threads?limit=1"), "", fmt.Sprintf(`"seq":%d,`, perRoom-9), fmt.Sprint("Build ", perRoom-10), `"count":2`)
		if got := w.headOf(room); got != perRoom {
			t.Errorf("room %d has %d entries, want %d", room, got, perRoom)
		}
	}
	w.Stop()
	w.run(exec.CommandContext(t.Context(), w.binary, "verify", "--data-dir", w.dir))
}

// TestSlackImportFigures prints the figures of docs/reference/performance.md, with MADANG_IMPORT_MESSAGES=1000000.
func TestSlackImportFigures(t *testing.T) {
	n := largeMessages()
	w := newWorkspace(t)
	cmd := w.command(writeLargeExport(t, n/largeRooms))
	began := time.Now()
	w.run(cmd, fmt.Sprintf("imported: %d messages", n))
	took := time.Since(began).Seconds()
	t.Logf("%d messages in %.1f s: %.0f a second, with at most %d MB", n, took, float64(n)/took, cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss>>10)
}
