package storage

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/search"
)

// indexed runs the indexer until the index is complete.
func indexed(t fataler, x *Indexer) {
	t.Helper()
	for more := true; more; {
		var err error
		if more, err = x.Step(); err != nil {
			t.Fatalf("index: %v", err)
		}
	}
}

func query(t fataler, s string) *search.Query {
	t.Helper()
	q, err := search.Parse(s)
	if err != nil {
		t.Fatalf("query %q: %v", s, err)
	}
	return q
}

// searchAll returns the seqs of all results, with the given limit and budget for each call.
func searchAll(t fataler, s *Store, k RoomKey, f Find, limit, work int) (out []uint64) {
	t.Helper()
	for before := ^uint64(0); before != 0; {
		left := work
		f.Limit, f.Work = limit, &left
		found, next, err := s.search(k, f, before)
		if err != nil {
			t.Fatalf("search: %v", err)
		}
		for _, e := range found {
			out = append(out, e.Seq)
		}
		if next >= before {
			t.Fatalf("the search before %d goes on before %d", before, next)
		}
		before = next
	}
	return out
}

// wanted returns the expected results of a search by checking every entry.
func wanted(t fataler, s *Store, k RoomKey, f Find) (out []uint64) {
	t.Helper()
	var es []*Entry
	for from := uint64(0); ; from = es[len(es)-1].Seq + 1 { // continues after holes
		more, err := s.View(k).Page(from, 1<<60, 1<<30, 1<<30)
		if err != nil {
			t.Fatalf("entries: %v", err)
		}
		if es = append(es, more...); len(more) == 0 {
			break
		}
	}
	_, now := s.Applied()
	for _, e := range slices.Backward(es) {
		fold, err := s.Fold(k, e.Seq)
		if err != nil {
			t.Fatalf("fold: %v", err)
		}
		edit, err := s.EditOf(k, &fold)
		if err != nil {
			t.Fatalf("edit: %v", err)
		}
		if !isSearched(e) || f.Query != nil && !f.Query.Match(searchedText(e, edit)) || f.From != "" && e.User != f.From || e.Expiry != 0 && e.Expiry <= now ||
			e.Seq < f.Low || f.High != 0 && e.Seq > f.High {
			continue
		}
		out = append(out, e.Seq)
	}
	return out
}

var chatter = []string{
	"hello world", "Hello, Würze", "wonder", "안녕하세요 여러분", "안녕 hello", "저녁 먹자", "東京へ行く", "東日本 京都", "今天天气很好", "สวัสดีครับ", "🎉 party",
}

var asked = []string{
	"hello", "hello wo", "wo", "안녕", "녕", "하세요", "저녁 먹", "東京", "京", "天气", "สวัส", "🎉", `"lo wor"`, "안녕 hello", `"world"`, "nothing", `"o"`,
}

// For any commands and any progress of the index, a search finds the same messages as a check of every entry.
func TestSearchMatchesScan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		fs := vfs.NewMem()
		l := newLog(t, openOn(t, fs))
		defer func() { _ = l.s.Close() }()
		l.done(say("r", "ann", "hello"))
		small := func() *Indexer {
			x := l.s.Indexer(false)
			x.size = 4
			return x
		}
		x := small()
		r := room("r")
		number := func(name string, most int) uint64 { return uint64(rapid.IntRange(0, most).Draw(t, name)) }
		user := func() string { return rapid.SampledFrom([]string{"ann", "bob"}).Draw(t, "user") }
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			said := rapid.SampledFrom(chatter).Draw(t, "text")
			target := number("target", 30)
			l.now++
			switch rapid.IntRange(0, 13).Draw(t, "step") {
			case 0, 1:
				a := say("r", user(), said)
				a.Type, a.Target = TypeEdit, target
				l.do(a)
			case 2:
				a := say("r", user(), "")
				a.Type, a.Target, a.From.Admin = TypeDelete, target, true
				l.do(a)
			case 3:
				l.do(&command.Trim{Room: r, Upto: target, MaxCount: 1})
			case 4:
				if number("delete", 3) == 0 {
					l.do(&command.RoomDelete{Room: r, By: command.Actor{User: "ann", Admin: true}})
				}
			case 5:
				if number("era", 3) == 0 {
					if err := l.s.NewEra(time.Time{}); err != nil {
						t.Fatalf("era: %v", err)
					}
				}
			case 6:
				x.Close()
				if err := l.s.Close(); err != nil {
					t.Fatalf("close: %v", err)
				}
				l.s = openOn(t, fs)
				x = small()
			case 7, 8:
				if _, err := x.Step(); err != nil {
					t.Fatalf("index: %v", err)
				}
			case 9:
				indexed(t, x)
			case 10:
				a := say("r", user(), said)
				a.TTL = 1
				l.do(a)
				l.now += int64(number("time", 1500))
			default:
				l.do(say("r", user(), said))
			}
		}
		if rapid.Bool().Draw(t, "in the end") {
			indexed(t, x)
		}
		for _, s := range asked {
			f := Find{Query: query(t, s)}
			if rapid.Bool().Draw(t, "by sender") {
				f.From = user()
			}
			f.Low, f.High = number("low", 9), number("high", 40)
			want := wanted(t, l.s, r, f)
			if got := searchAll(t, l.s, r, f, 1+int(number("limit", 4)), int(number("work", 40))); !slices.Equal(got, want) {
				t.Fatalf("%q from %q, %d to %d: found %v, want %v", s, f.From, f.Low, f.High, got, want)
			}
		}
		f := Find{From: "ann"}
		if got, want := searchAll(t, l.s, r, f, 3, 100), wanted(t, l.s, r, f); !slices.Equal(got, want) {
			t.Fatalf("of ann: found %v, want %v", got, want)
		}
		if err := errors.Join(l.s.Sync(), l.s.Close()); err != nil {
			t.Fatal(err)
		}
		if _, err := Verify(Options{Dir: "data/db", FS: fs, Logger: quiet}, func(err error) { t.Errorf("verify: %v", err) }); err != nil {
			t.Fatal(err)
		}
		l.s = openOn(t, fs)
	})
}

// filled returns a log with a room of n messages, and its complete index.
func filled(t *testing.T, n int) (*testLog, *Indexer) {
	l := newTestLog(t)
	cmds := make([]command.Command, n)
	for i := range cmds {
		cmds[i] = say("r", "ann", fmt.Sprint("number ", i+1, " 저녁", i+1, "번"))
	}
	l.as("a", cmds...)
	x := l.s.Indexer(false)
	t.Cleanup(x.Close)
	indexed(t, x)
	return l, x
}

// holds reports whether any key or value of the index contains what.
func holds(t *testing.T, s *Store, what string) bool {
	t.Helper()
	for k, v := range dump(t, s) {
		if k[0] == prefixSearch && (strings.Contains(k, what) || strings.Contains(string(v), what)) {
			return true
		}
	}
	return false
}

// Deleted and trimmed messages are also removed from the index, which would otherwise reveal their content.
func TestDeletedMessagesLeaveIndex(t *testing.T) {
	l, x := filled(t, 1000)
	r := room("r")
	find := func(s string) []uint64 { return searchAll(t, l.s, r, Find{Query: query(t, s)}, 10, 1000) }
	if got := find("저녁77번"); !slices.Equal(got, []uint64{77}) || !holds(t, l.s, "저녁") {
		t.Fatalf("found %v", got)
	}
	l.done(say("r", "ann", "secretword"))
	for range 300 {
		l.done(say("r", "ann", "filler"))
	}
	indexed(t, x)
	if !holds(t, l.s, "secretword") {
		t.Fatal("the index has not come to it")
	}
	del := say("r", "ann", "")
	del.Type, del.Target = TypeDelete, 1001
	l.done(del)
	if got := find("secretword"); got != nil {
		t.Errorf("a deleted message is found: %v", got)
	}
	indexed(t, x)
	if holds(t, l.s, "secretword") {
		t.Error("the index still has what was deleted")
	}

	edit := say("r", "ann", "other words")
	edit.Type, edit.Target = TypeEdit, 500
	l.done(edit)
	if got := find("number 500 "); got != nil {
		t.Errorf("what a message said before is found: %v", got)
	}
	indexed(t, x)
	if got := find("other words"); !slices.Equal(got, []uint64{500}) || find("number 500 ") != nil {
		t.Errorf("found %v", got)
	}
	l.done(&command.Trim{Room: r, Upto: 600, MaxCount: 1})
	indexed(t, x)
	if got := find("number 6"); len(got) == 0 || got[len(got)-1] != 601 {
		t.Errorf("after the trim: %v", got)
	}
	if holds(t, l.s, "other") || holds(t, l.s, "\x00599\x00") {
		t.Error("the index still has what was trimmed")
	}
	l.done(&command.RoomDelete{Room: r, By: from("ann")})
	indexed(t, x)
	if holds(t, l.s, "") {
		t.Error("the index of a deleted room is still there")
	}
	off := l.s.Indexer(true)
	defer off.Close()
	l.done(say("r", "ann", "again"))
	edit.Target = l.done(say("r", "ann", "again")).Seq
	l.done(edit)
	if indexed(t, off); holds(t, l.s, "") {
		t.Error("an index that is off is there")
	}
}

// A snapshot includes its index, and the indexer continues from there.
func TestIndexAfterSwap(t *testing.T) {
	l, x := filled(t, 600)
	if err := l.s.Checkpoint("data/copy"); err != nil {
		t.Fatal(err)
	}
	l.as("a", say("r", "ann", "lost"))
	if err := l.s.Swap("data/copy"); err != nil {
		t.Fatal(err)
	}
	indexed(t, x)
	f := Find{Query: query(t, "number")}
	if got := searchAll(t, l.s, room("r"), f, 100, 1000); len(got) != 600 {
		t.Errorf("found %d", len(got))
	}
}

// An index is rebuilt if it has terms of another version, or if the room was created again.
func TestIndexIsRebuilt(t *testing.T) {
	l, x := filled(t, 600)
	k := indexKey(t, l.s, "gP", "")
	b, err := kv.Get(l.s.db, k)
	if err != nil {
		t.Fatal(err)
	}
	version := b[1]
	b[1]++
	if err := l.s.db.Set(k, b, nil); err != nil {
		t.Fatal(err)
	}
	f := Find{Query: query(t, "number")}
	if got := searchAll(t, l.s, room("r"), f, 100, 1000); len(got) != 600 {
		t.Errorf("found %d without an index that can be used", len(got))
	}
	again := l.s.Indexer(false)
	defer again.Close()
	indexed(t, again)
	if b, err = kv.Get(l.s.db, k); err != nil || b[1] != version {
		t.Errorf("%v, %v", b, err)
	}
	l.done(&command.RoomDelete{Room: room("r"), By: from("ann")})
	for range 600 {
		l.done(say("r", "ann", "new room"))
	}
	indexed(t, x)
	if got := searchAll(t, l.s, room("r"), f, 100, 1000); got != nil {
		t.Errorf("the room before is found: %v", got)
	}
	if holds(t, l.s, "number") {
		t.Error("the index has what the room before said")
	}
}

// Tests the searchable text of messages by type and form.
func TestSearchedText(t *testing.T) {
	for _, c := range []struct{ typ, tail, want string }{
		{"text", `,"data":{"text":"Hi","n":"no"}`, "hi"},
		{"text", `,"data":{"n":1}`, ""},
		{"text", `,"data":{"text":"a \"b\" \u00e9"}`, "a \"b\" e"},
		{"text", `,"meta":{"x":1,"data":{"text":"no"}},"data":{"text":"yes"}`, "yes"},
		{"text", `,"meta":{"x":1,"data":{"text":"no"}},"data":{"n":{"text":"no"}}`, ""},
		{"text", `,"data":{"text":7}`, ""},
		{"text", `,"data":{"Text":"no"}`, ""},
		{"file", `,"data":{"name":"Plan.pdf","size":7,"in":{"text":"Yes"},"caption":"초안"}`, "plan.pdf\nyes\n초안"},
		{"note", `,"data":"Hi"`, "hi"},
		{"note", `,"meta":{"data":"no"},"data":["yes"]`, "yes"},
		{"note", `,"encoding":"base64","data":"aGk="`, ""},
		{TypeSystem, `,"data":{"event":"joined"}`, ""},
		{TypeEdit, `,"target":1,"data":{"text":"no"}`, ""},
	} {
		e := &Entry{Type: c.typ, Seq: 1}
		e.JSON = appendJSON(nil, room("r"), e, command.Actor{User: "ann"}, "", []byte(c.tail))
		got := ""
		if isSearched(e) {
			got = searchedText(e, nil)
		}
		if got != c.want {
			t.Errorf("%s %s: %q", c.typ, c.tail, got)
		}
	}
}

// indexKey returns the first key of the search index that begins with prefix and contains what.
func indexKey(t fataler, s *Store, prefix, what string) []byte {
	t.Helper()
	for _, k := range slices.Sorted(maps.Keys(dump(t, s))) {
		if strings.HasPrefix(k, prefix) && strings.Contains(k, what) {
			return []byte(k)
		}
	}
	t.Fatalf("the index has no key %s with %q", prefix, what)
	return nil
}

// Verify checks the index against the entries, and its records against each other.
func TestVerifyFindsIndexFaults(t *testing.T) {
	type change struct {
		prefix, what string // the key; see indexKey
		to           func(k, v []byte) (newKey, newValue []byte)
	}
	remove := func(_, _ []byte) ([]byte, []byte) { return nil, nil }
	replace := func(old, fresh string) func(k, v []byte) ([]byte, []byte) {
		return func(k, v []byte) ([]byte, []byte) { return bytes.Replace(k, []byte(old), []byte(fresh), 1), v }
	}
	value := func(v ...byte) func(k, v []byte) ([]byte, []byte) {
		return func(k, _ []byte) ([]byte, []byte) { return k, v }
	}
	for name, c := range map[string]change{
		"a term without a key":       {"gT", "hello", remove},
		"a key without a term":       {"gT", "hello", replace("hello", "nobody")},
		"a key with a value":         {"gT", "hello", value('x')},
		"no block":                   {"gB", "", remove},
		"a damaged block":            {"gB", "", value(1, 4, 9)},
		"progress before the block":  {"gP", "", value(1, 1, 0, 1, 1)},
		"no progress":                {"gP", "", remove},
		"an unknown kind":            {"gP", "", replace("gP", "g?")},
		"a change without a message": {"gP", "", replace("gP", "gX")},
		"a term of one message instead of all": {"gB", "", func(k, v []byte) ([]byte, []byte) {
			return k, append(v[:len(v)-5], 1, 0) // the record ends with: 4 messages, 0 1 1 1
		}},
	} {
		t.Run(name, func(t *testing.T) {
			fs := vfs.NewMem()
			l := newLog(t, openOn(t, fs))
			for range 4 {
				l.done(say("r", "ann", "hello"))
			}
			x := l.s.Indexer(false)
			x.size = 4
			indexed(t, x)
			key := indexKey(t, l.s, c.prefix, c.what)
			v, err := kv.Get(l.s.db, key)
			if err != nil {
				t.Fatal(err)
			}
			to, v := c.to(bytes.Clone(key), v)
			if to == nil {
				err = l.s.db.Delete(key, nil)
			} else {
				err = l.s.db.Set(to, v, nil)
			}
			if err := errors.Join(err, l.s.Close()); err != nil {
				t.Fatal(err)
			}
			if _, found := faults(t, fs); len(found) == 0 {
				t.Error("nothing was found")
			}
		})
	}
}

// The last word of a long message is found, with and without an index, and after an index of a release that cut texts.
func TestLongMessagesAreSearchedToTheirEnd(t *testing.T) {
	var varied strings.Builder // more terms than an index stores
	for i := range 5000 {
		fmt.Fprint(&varied, i, " ")
	}
	l, r := newTestLog(t), room("r")
	var want []uint64
	for _, start := range []string{strings.Repeat("plan ", 600), varied.String(), strings.Repeat("plan ", 9000)} {
		want = slices.Insert(want, 0, l.done(say("r", "ann", start+"zeppelin")).Seq)
		l.done(say("r", "ann", start+"airship"))
	}
	check := func(when string) {
		t.Helper()
		for _, q := range []string{"zeppelin ", "zepp", `"ppeli"`} {
			for _, work := range []int{1, 1000} {
				if got := searchAll(t, l.s, r, Find{Query: query(t, q), From: "ann"}, 10, work); !slices.Equal(got, want) {
					t.Errorf("%s, %q finds %v, want %v", when, q, got, want)
				}
			}
		}
	}
	index := func() {
		x := l.s.Indexer(false)
		defer x.Close()
		x.size = 2
		indexed(t, x)
	}
	check("without an index")
	index()
	check("with an index")

	progressKey, terms := []byte("gP"+r.NS+"\x00r\x00"), []byte("gT")
	progress := bytes.Clone(noError(l.s.read(progressKey)))
	progress[1] = 4 // the version of the terms
	err := errors.Join(l.s.db.Set(progressKey, progress, nil), l.s.db.DeleteRange(terms, kv.End(terms), nil))
	if err != nil {
		t.Fatal(err)
	}
	check("with an old index")
	index()
	check("with the rebuilt index")
	l.verify()
}
