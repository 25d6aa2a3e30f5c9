package transfer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

func (r *rig) export(t interface{ Fatal(...any) }, token, room string) string {
	e, err := r.ExportRoom(as(token), room, 0)
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := e.WriteTo(context.Background(), &b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// withoutHead removes the first line of an export.
func withoutHead(s string) string {
	_, rest, _ := strings.Cut(s, "\n")
	return rest
}

// busy creates a room with records of every kind.
func busy(r *rig) {
	r.Must("alice", "room.create", `{"room":"old","kind":"public","name":"Old one","guest":"none"}`)
	r.Must("alice", "room.invite", `{"room":"old","user":"bob"}`)
	r.Must("admin", "room.set",
		`{"room":"old","before_send":"off","attributes":{"topic":"chess","picture":{"url":"/x.png"}}}`)
	for _, m := range []struct{ by, body string }{
		{"alice", `{"data":{"text":"안녕, \"all\""},"cid":"c1","mentions":["bob"],"meta":{"a":[1]}}`},
		{"bob", "{\"data\":{\"text\":\"line\",\n \"x\":\r\n1},\"reply_to\":2}"},
		{"bob", `{"data":{"text":"to be deleted"},"collapse_key":"k"}`},
		{"bob", `{"data":{"text":"for a while"},"ttl":100000000,"thread":2}`},
	} {
		if r.post(m.by, "old", m.body).Seq == 4 {
			r.Must("alice", "mod.delete", `{"room":"old","seq":4}`)
		}
	}
	for _, body := range []string{
		`{"type":"edit","target":2,"data":{"text":"edited"}}`, `{"type":"reaction","target":2,"data":{"emoji":"👍"}}`, `{"type":"file","data":"aGk="}`,
	} {
		r.post("alice", "old", body)
	}
	r.Must("alice", "mod.pin", `{"room":"old","seq":2}`)
	r.Must("alice", "mod.ban", `{"room":"old","user":"eve"}`)
	r.Must("alice", "mod.mute", `{"room":"old","user":"bob"}`)
	r.Must("bob", "read", `{"room":"old","seq":3}`)
	r.Log.Apply(&command.SetState{
		Room: key("old"), From: command.Actor{User: "alice"}, Key: "score", Data: []byte("{\n\"home\":1}"),
	})
}

// An import restores the mentions that are unread, but not those that were read, deleted or edited away.
func TestImportRestoresUnreadMentions(t *testing.T) {
	from, to := newRig(t), newRig(t)
	to.Log.Now += 1_000_000
	from.Log.Apply(&command.RaiseLevel{Level: since.Newest})
	to.Log.Apply(&command.RaiseLevel{Level: since.Newest})
	from.Must("alice", "room.create", `{"room":"old"}`)
	from.Must("alice", "room.invite", `{"room":"old","user":"bob"}`)
	for range 4 {
		from.post("alice", "old", `{"data":{"text":"you"},"mentions":["bob","alice","eve"]}`)
	}
	from.Must("bob", "read", `{"room":"old","seq":2}`)
	from.Must("alice", "mod.delete", `{"room":"old","seq":3}`)
	from.post("alice", "old", `{"type":"edit","target":4,"data":{"text":"nobody"},"mentions":[]}`)
	if _, err := to.ImportRoom(context.Background(), as("admin"), "old", strings.NewReader(from.export(t, "alice", "old"))); err != nil {
		t.Fatal(err)
	}
	if got := to.Must("bob", "room.get", `{"room":"old"}`); !strings.Contains(got, `"mentions":1`) {
		t.Errorf("bob: %s", got)
	}
	if got := to.Must("alice", "room.get", `{"room":"old"}`); strings.Contains(got, `"mentions"`) {
		t.Errorf("the writer: %s", got)
	}
}

// A room that is exported, imported on another node and exported again is unchanged.
func TestExportRoundTrip(t *testing.T) {
	from, to := newRig(t), newRig(t)
	to.Log.Now += 1_000_000
	from.Log.Apply(&command.RaiseLevel{Level: since.Newest})
	to.Log.Apply(&command.RaiseLevel{Level: since.Newest})
	busy(from)
	first := from.export(t, "alice", "old")
	if got, err := to.ImportRoom(context.Background(), as("admin"), "old", strings.NewReader(first)); err != nil || !got.Done || got.Skipped != 0 {
		t.Fatalf("%+v, %v", got, err)
	}
	second := to.export(t, "admin", "old")
	if d := cmp.Diff(withoutHead(first), withoutHead(second)); d != "" {
		t.Error(d)
	}
	for _, call := range []struct{ by, method, params string }{
		{"alice", "history", `{"room":"old"}`},
		{"alice", "members", `{"room":"old"}`},
		{"bob", "rooms.list", `{}`},
		{"alice", "room.get", `{"room":"old"}`},
		{"alice", "search", `{"q":"edited","room":"old"}`},
	} {
		want := strings.ReplaceAll(strings.ReplaceAll(from.Must(call.by, call.method, call.params), "\n", " "), "\r", " ")
		if got := to.Must(call.by, call.method, call.params); got != want {
			t.Errorf("%s: %s\nwas %s", call.method, got, want)
		}
	}
	if _, p := to.Call("eve", "history", `{"room":"old"}`); p == nil || p.Code != "banned" {
		t.Errorf("who was banned reads it: %v", p)
	}
	// Import again, and by users without the right to import.
	if got, err := to.ImportRoom(context.Background(), as("admin"), "old", strings.NewReader(first)); err != nil || !got.Done || got.Skipped != got.Lines {
		t.Errorf("again: %+v, %v", got, err)
	}
	if d := cmp.Diff(withoutHead(second), withoutHead(to.export(t, "admin", "old"))); d != "" {
		t.Error(d)
	}
	saved := textfile.Forms([]byte(first)) // PowerShell saves its output as UTF-16
	for _, file := range saved {
		got, err := to.ImportRoom(context.Background(), as("admin"), "old", bytes.NewReader(file))
		if err != nil || !got.Done || got.Skipped != got.Lines {
			t.Errorf("%.10q: %+v, %v", file, got, err)
		}
	}
	if _, err := to.importRoom("admin", "x", "{\x00}\x00"); !strings.Contains(rpc.ProblemFrom(err).Detail, "UTF-16") {
		t.Error(err)
	}
	if _, err := to.importRoom("alice", "x", first); rpc.ProblemFrom(err).Code != "forbidden" {
		t.Error(err)
	}
	for _, c := range []struct{ by, room, code string }{
		{"bob", "old", "forbidden"}, {"carol", "old", "forbidden"}, {"", "old", "guest_read_only"}, {"alice", "none", "not_found"},
	} {
		if _, err := from.ExportRoom(as(c.by), c.room, 0); string(rpc.ProblemFrom(err).Code) != c.code {
			t.Errorf("%s exports %s: %v", c.by, c.room, err)
		}
	}
	if _, err := from.ExportRoom(as("auditor"), "old", 0); err != nil {
		t.Error(err)
	}
}

// large returns an export with n messages.
func large(n int) io.Reader {
	i := 0
	return readerOf(func() string {
		switch i++; {
		case i == 1:
			return `{"madang":"room","version":1,"room":{"kind":"public"}}` + "\n"
		case i <= n+1:
			return fmt.Sprintf(`{"entry":{"ts":%d,"type":"text","from":{"user":"u%d"},"data":{"text":"number %d"}}}`+"\n", 1000+i, i%7, i-1)
		case i == n+2:
			return `{"end":{}}` + "\n"
		}
		return ""
	})
}

type lineReader struct {
	next func() string
	rest []byte
}

func readerOf(next func() string) io.Reader { return &lineReader{next: next} }

func (r *lineReader) Read(p []byte) (int, error) {
	if len(r.rest) == 0 {
		if r.rest = []byte(r.next()); len(r.rest) == 0 {
			return 0, io.EOF
		}
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// most is a writer that records the largest write, the lines and the bytes.
type most struct{ largest, lines, bytes int }

func (m *most) Write(p []byte) (int, error) {
	m.largest, m.lines, m.bytes = max(m.largest, len(p)), m.lines+bytes.Count(p, []byte("\n")), m.bytes+len(p)
	return len(p), nil
}

// An import that was interrupted anywhere can be sent again from its beginning. It adds only the missing entries. A
// large export is written line by line.
func TestImportGoesOn(t *testing.T) {
	messages := scale.Of(10_000, 100_000)
	r := newRig(t)
	broken := errors.New("cut")
	skipped := uint64(0)
	for _, at := range []int64{10, 40_000, 40_000, 30 * int64(messages)} {
		cut := io.MultiReader(io.LimitReader(large(messages), at), iotest.ErrReader(broken))
		got, err := r.ImportRoom(context.Background(), as("admin"), "big", cut)
		if err == nil || got.Done || got.Skipped != skipped {
			t.Fatalf("cut at %d: %+v, %v", at, got, err)
		}
		skipped = got.Lines
	}
	other := strings.NewReader(`{"madang":"room","version":1,"room":{"kind":"public"}}` + "\n" + strings.Repeat(`{"entry":{"ts":1,"from":{"user":"a"},"data":1}}`+"\n", messages))
	if _, err := r.ImportRoom(t.Context(), as("admin"), "big", other); rpc.ProblemFrom(err).Code != "conflict" {
		t.Errorf("another file: %v", err)
	}
	got, err := r.ImportRoom(context.Background(), as("admin"), "big", large(messages))
	if err != nil || !got.Done || got.Skipped != skipped || got.Lines != uint64(messages)+2 {
		t.Fatalf("%+v, %v", got, err)
	}
	room, err := r.Log.Store.Room(key("big"))
	if err != nil || room.Head.Seq != uint64(messages) || room.Head.N != uint64(messages) || room.Kind != command.Public {
		t.Fatalf("%+v, %v", room, err)
	}
	e, err := r.ExportRoom(as("admin"), "big", 0)
	if err != nil {
		t.Fatal(err)
	}
	var m most
	if err := e.WriteTo(context.Background(), &m); err != nil || m.lines != messages+2 || m.largest > 1000 {
		t.Errorf("%+v, %v", m, err)
	}
}

// The error for an invalid line names the line and the fault.
func TestImportLines(t *testing.T) {
	const head = `{"madang":"room","version":1,"room":{"kind":"private"}}` + "\n"
	for file, want := range map[string]string{
		"": "line 1", "{}": "line 1", "x": "line 1", `{"madang":"user","version":1}`: "line 1",
		`{"madang":"room","version":9}`:                     "version",
		`{"madang":"room","version":1,"room":{"kind":"x"}}`: "kind", head: "line 2: the last line", head + "{}": "line 2", head + "[]": "line 2",
		head + `{"entry":{}}`: "data is missing",
		head + `{"entry":{"data":1,"ts":1,"from":{"user":"a b"}}}`:              "not a valid user",
		head + `{"entry":{"data":1,"ts":1}}`:                                    "not a valid user",
		head + `{"entry":{"data":1,"from":{"user":"a"}}}`:                       "ts",
		head + `{"entry":{"data":1,"ts":1,"from":{"user":"a","deleted":true}}}`: "deleted",
		head + `{"entry":{"data":1,"data":2}}`:                                  "twice",
		head + `{"entry":{"data":1,"open":true,"silent":true}}`:                 "cannot be silent",
		head + `{"entry":{"data":1,"x":2}}`:                                     "unknown field",
		head + `{"entry":{"data":1,"ts":1,"type":"a b"}}`:                       "not a valid type",
		head + `{"entry":{"data":1,"ts":1,"seq":-1}}`:                           "number -1",
		head + `{"entry":{"data":1,"ts":1,"from":{"user":"a"}},"end":{}}`:       "one of",
		head + `{"member":{"user":"a","role":"king"}}` + "\n":                   "line 2",
		head + `{"mark":{"user":"","seq":1}}`:                                   "not a valid user",
		head + `{"state":{"key":"k"}}`:                                          "ver",
		head + `{"reaction":{"seq":1,"user":"a","emoji":""}}`:                   "emoji",
		head + `{"end":{"lines":"2"}}`:                                          "lines cannot be a string",
		head + `{"end":{"lines":-2}}`:                                           "lines",
		head + `{"end":{"lines":0}}`:                                            "lines must be",
		head + `{"end":{"lines":3}}`:                                            "line 2: the file has 2 lines and says 3",
		head + "\xff\n":                                                         "UTF-8",
		head + strings.Repeat("x", 2<<20):                                       "bytes",
	} {
		r := newRig(t)
		_, err := r.ImportRoom(context.Background(), as("admin"), "r", strings.NewReader(file))
		if err == nil || !strings.Contains(strings.ToLower(rpc.ProblemFrom(err).Sentence()), strings.ToLower(want)) {
			t.Errorf("%.80q: %v, want %s", file, err, want)
		}
	}
}

// An import with missing lines fails wherever they are missing, and the room is not opened. An export without a line
// count is accepted.
func TestImportCountsLines(t *testing.T) {
	r := newRig(t)
	busy(r)
	later := func() *rig {
		to := newRig(t)
		to.Log.Now += 1_000_000
		return to
	}
	lines := strings.SplitAfter(r.export(t, "alice", "old"), "\n")
	lines = lines[:len(lines)-1] // after the last line break
	n := len(lines)
	for lost := 1; lost < n-1; lost++ {
		to := later()
		file := strings.Join(lines[:lost], "") + strings.Join(lines[lost+1:], "")
		got, err := to.ImportRoom(context.Background(), as("admin"), "old", strings.NewReader(file))
		p := rpc.ProblemFrom(err)
		want := fmt.Sprintf("line %d: the file has %d lines and says %d; export the room again", n-1, n-1, n)
		if err == nil || got.Done || p.Code != "bad_payload" || !strings.Contains(strings.ToLower(p.Sentence()), want) {
			t.Fatalf("without line %d: %+v, %v", lost+1, got, err)
		}
		if at, err := to.Log.Store.Import(key("old")); err != nil || at == nil || at.Room == nil {
			t.Fatalf("without line %d: the import has ended: %+v, %v", lost+1, at, err)
		}
	}
	more := append(append([]string{}, lines[:n-1]...), `{"reaction":{"seq":2,"user":"eve","emoji":"x"}}`+"\n", lines[n-1])
	if _, err := later().ImportRoom(context.Background(), as("admin"), "old", strings.NewReader(strings.Join(more, ""))); err == nil {
		t.Error("with a line more it is taken")
	}
	lines[n-1] = `{"end":{}}` + "\n"
	file := strings.Join(append(lines[:n-2:n-2], lines[n-1]), "")
	if got, err := later().ImportRoom(context.Background(), as("admin"), "old", strings.NewReader(file)); err != nil || !got.Done {
		t.Errorf("an end without lines: %+v, %v", got, err)
	}
}

// The export of a user has only messages that the user wrote.
func TestExportUser(t *testing.T) {
	r := newRig(t)
	busy(r)
	e, err := r.ExportUser(as("bob"), "bob")
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := e.WriteTo(context.Background(), &b); err != nil {
		t.Fatal(err)
	}
	s := b.String()
	for _, want := range []string{`{"madang":"user","version":1,"user":"bob"`, `{"membership":{"room":"old","role":"member"`, `{"mark":{"room":"old","seq":`, `"text":"for a while"`, `"type":"invited"`, `{"end":{"lines":8}}`} {
		if !strings.Contains(s, want) {
			t.Errorf("%s is missing in\n%s", want, s)
		}
	}
	if strings.Contains(s, "to be deleted") || strings.Contains(s, `"from":{"user":"alice"`) {
		t.Error(s)
	}
	if _, err := r.ExportUser(as("alice"), "bob"); rpc.ProblemFrom(err).Code != "forbidden" {
		t.Error(err)
	}
	if _, err := r.ExportUser(as("admin"), "bob"); err != nil {
		t.Error(err)
	}
}

func FuzzImportLine(f *testing.F) {
	for _, s := range []string{
		`{"entry":{"room":"r","seq":1,"n":1,"ts":5,"type":"text","from":{"user":"a","name":"A","role":"owner","level":3,"device":"d"},"cid":"c","data":{"text":"x"}}}`,
		`{"state":{"room":"r","key":"k","ver":1,"seq":1,"ts":1,"from":{"user":"a"},"data":{}}}`, `{"member":{"user":"a","role":"owner","since":1}}`,
		`{"mark":{"user":"a","seq":1}}`, `{"reaction":{"seq":1,"user":"a","emoji":"x"}}`, `{"end":{}}`, `{"end":{"lines":2}}`,
		`{"bytes":"eA=="}`, `{"file":{"id":"abcdefghijklmnopqrstuvwxyz","size":1,"duration":0.5,"sha256":"` + strings.Repeat("0", 64) + `"}}`,
		`{"entry":{"data":{},"deleted":true,"ts":1,"from":{"user":"a"}}}`,
		`{"entry":{"data":{},"ts":1,"from":{"user":"deleted~","deleted":true}}}`,
	} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		if add, _, err := parseFileLine(line); err == nil && add != nil && !json.Valid(add.File.AppendJSON(nil)) {
			t.Fatalf("%+v has no JSON", add.File)
		}
		if room, err := parseImportHead(line, command.GuestNone); err == nil && !room.Kind.Known() {
			t.Fatalf("%+v has no kind", room)
		}
		l, _, err := parseImportLine(line)
		if err != nil {
			return
		}
		c := &command.Import{Room: key("r"), From: 1, Lines: []command.ImportLine{l}}
		if _, err := command.Decode(command.Encode(c)); err != nil {
			t.Fatal(err)
		}
	})
}

func TestExportOfAUserHasSettingsAndKeys(t *testing.T) {
	r := newRig(t)
	r.Must("bob", "settings.set", `{"settings":{"theme":"dark","draft.dm~a~b":{"text": "hi"}}}`)
	r.Must("bob", "settings.set", `{"settings":{"theme":null}}`)
	r.Must("bob", "keys.set", `{"device":"phone","keys":{"a": [1]}}`)
	e, err := r.ExportUser(as("bob"), "bob")
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := e.WriteTo(context.Background(), &b); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{`{"settings":{"draft.dm~a~b":{"text":"hi"}}}`, `{"keys":{"device":"phone","keys":{"a":[1]},"set_at":`} {
		if !strings.Contains(b.String(), "\n"+line) {
			t.Errorf("the export has no line %s:\n%s", line, &b)
		}
	}
}
