package calls

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"math"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/chat/filter"
	"github.com/madang-chat/madang/chat/markdown"
	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/search"
)

// sample is a user's text in the forms in which functions get it.
type sample struct {
	s                             string
	raw, data, body, tail, stored []byte
}

func sampleOf(s string) *sample {
	quoted := string(problem.AppendString(nil, s))
	data := `{"text":` + quoted + `,"card":{"rows":[` + quoted + `]}}`
	return &sample{
		s: s, raw: []byte(s), data: []byte(data), body: []byte(`{"data":` + data + `}`), tail: []byte(`,"data":` + data),
		stored: []byte(`{"seq":1,"from":{"user":"ann"},"files":[{"name":"a"}],"data":` + data + `}`),
	}
}

// textFunction calls the functions that it names.
type textFunction struct {
	names string
	size  int // bytes of the smaller input; 0 = 2,000
	call  func(in *sample)
}

func textFunctions(t *testing.T) []textFunction {
	words := filter.New([]string{"darn*", "*aab", "bad egg", "chó", "바보", "كلب"}, []string{"*", "evil.com"}, "darnell")
	query, err := search.Parse(`"a b" aab 안녕 الكتاب`)
	if err != nil {
		t.Fatal(err)
	}
	var limited storage.Room
	limited.MaxLength = 200
	// Package regexp has a faster engine for short texts, so both sizes must be above its limit.
	const forRegexp = 25_000
	const all = math.MaxInt32 / text.BytesPerCharacter
	return []textFunction{
		{"text.Fold text.NamesBroker", 0, func(in *sample) { text.NamesBroker(in.s) }},
		{"text.Emoji text.IsEmoji", 0, func(in *sample) { text.IsEmoji(text.Emoji(in.s)) }},
		{"text.SameEmoji", 0, func(in *sample) { text.SameEmoji(in.s, "a") }},
		{"text.SameID text.Skeleton", 0, func(in *sample) { text.SameID(in.s, "a") }},
		{"text.Fits text.First", 0, func(in *sample) { text.Fits(in.s, len(in.s)-1) }},
		{"text.FirstBytes text.FirstCodePoints", 0, func(in *sample) { text.FirstCodePoints(in.s, len(in.s)/5) }},
		{"text.ValidName", 0, func(in *sample) { text.ValidName(in.s, all) }},
		{"text.CleanName", 0, func(in *sample) { text.CleanName(in.s, all) }},
		{"text.LowerName", 0, func(in *sample) { _ = text.LowerName(in.s) }},
		{"text.WholeJSON", 0, func(in *sample) { text.WholeJSON(in.raw) }},
		{"text.CheckJSON", 0, func(in *sample) { _ = text.CheckJSON(in.body[:len(in.body)-1]) }},
		{"text.EachMember text.Member text.WithMember text.PutMember", 0, func(in *sample) {
			text.PutMember(text.WithMember(in.stored, "files", nil), "meta", []byte("1"), "data")
		}},
		{"envelope.Parse", 0, func(in *sample) { _, _ = envelope.Parse("", in.raw, envelope.Options{}) }},
		{"envelope.ParseHTTP", 0, func(in *sample) {
			_, _ = envelope.ParseHTTP(envelope.Options{}, "application/json", "", "", "", in.body)
		}},
		{"problem.AppendString", 0, func(in *sample) { problem.AppendString(nil, in.s) }},
		{"envelope.DataOf envelope.ReplaceData", 0, func(in *sample) { _, _ = envelope.ReplaceData("a", in.tail, in.data) }},
		{"envelope.MetaOf envelope.ReplaceMeta envelope.WithoutPushText", 0, func(in *sample) {
			envelope.WithoutPushText(envelope.MetaOf(in.tail))
			envelope.WithoutPushText(in.data)
			_, _ = envelope.ReplaceMeta(in.tail, in.data)
		}},
		{"envelope.ReplaceShownTexts", 0, func(in *sample) {
			envelope.ReplaceShownTexts("a", in.tail, func(s string) (string, bool) { return s, true })
		}},
		{"filter.Mask", 0, func(in *sample) { words.Mask(in.s) }},
		{"filter.MaskGrowing", 0, func(in *sample) { words.MaskGrowing(in.s) }},
		{"filter.Fingerprint", 0, func(in *sample) { filter.Fingerprint(in.s) }},
		{"markdown.Preview", forRegexp, func(in *sample) { markdown.Preview(in.s) }},
		{"markdown.Plain", forRegexp, func(in *sample) { markdown.Plain(in.s) }},
		{"search.Text search.WithFileNames", 0, func(in *sample) {
			search.WithFileNames(search.Text(in.stored, false), in.stored)
		}},
		{"search.Parse", 0, func(in *sample) { _, _ = search.Parse(in.s) }},
		{"search.Match", 0, func(in *sample) { query.Match(in.s) }},
		{"hooks.Text hooks.SetText", 0, func(in *sample) { (&hooks.Message{Data: in.data}).SetText("a") }},
		{"storage.CheckContent", 0, func(in *sample) { limited.CheckContent(&command.Append{Tail: in.tail}) }},
		{"calls.anyPreview calls.usualPreview", 0, func(in *sample) {
			anyPreview(in.stored)
			usualPreview(in.stored)
		}},
	}
}

// A shape makes a text of any size: a prefix, and then each unit repeated for an equal share.
type shape struct {
	prefix string
	units  []string
}

func (h shape) text(size int) string {
	s := h.prefix
	for _, unit := range h.units {
		s += strings.Repeat(unit, size/len(h.units)/len(unit))
	}
	return s
}

// hostileShapes returns shapes that have been or could be slow, and random ones of a fixed seed.
func hostileShapes() []shape {
	shapes := []shape{
		{"", []string{"word "}},
		{"", []string{"\ufdfa"}},
		{"a", []string{"\u0301"}},
		{"", []string{"🇰🇷"}},
		{"", []string{"[`a`", "\u0301"}},
		{"", []string{"[a](http://b("}},
		{"", []string{"*a* "}},
		{"", []string{"**a "}},
		{"", []string{"a."}},
		{"", []string{"a", "a.com/"}},
		{"", []string{"darn"}},
		{"", []string{"والكتاب "}},
		{"", []string{"\u202ea \u202d"}},
		{"", []string{"\u202ba", "\u2069"}},
		{"", []string{"a \u200f\n"}},
		{"", []string{`{"a":`}},
		{`{"Data":1`, []string{`,"x":1`}},
		{"", []string{`\ud83d`}},
	}
	pieces := strings.Split("a|darn| |\n|*|_|`|[|](|.|-|\\|\"|{|://|"+
		"안|ㅂ|ó|\u0301|\u200b|\u202e|\u2067|\u200f|و|㌖|👩\u200d", "|")
	random := rand.New(rand.NewPCG(1, 2))
	unit := func() (s string) {
		for range 1 + random.IntN(4) {
			s += pieces[random.IntN(len(pieces))]
		}
		return s
	}
	for range 8 {
		shapes = append(shapes, shape{unit(), []string{unit(), unit()}})
	}
	return shapes
}

// threadTime returns the CPU time that this thread spends in f. Other processes do not add to it.
func threadTime(t *testing.T, f func()) time.Duration {
	now := func() time.Duration {
		var at unix.Timespec
		if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &at); err != nil {
			t.Fatal(err)
		}
		return time.Duration(at.Nano())
	}
	began := now()
	f()
	return now() - began
}

const (
	mostGrowth = 15
	// negligible is a time for the larger input that no quadratic function reaches, and that is mostly noise.
	negligible = 200 * time.Microsecond
)

// growth returns how many times as long a function takes for ten times the input, or 0 if the time is negligible.
// Noise only adds time, so growth repeats both measurements while the quotient of their minimums is too high.
func growth(t *testing.T, call func(*sample), small, large *sample) (times float64) {
	tenSmall, oneLarge := time.Hour, time.Hour
	for round := 0; round == 0 || (round < 100 && times > mostGrowth); round++ {
		oneLarge = min(oneLarge, threadTime(t, func() { call(large) }))
		if oneLarge < negligible {
			return 0
		}
		tenSmall = min(tenSmall, threadTime(t, func() {
			for range 10 {
				call(small)
			}
		}))
		times = 10 * float64(oneLarge) / float64(tenSmall)
	}
	return times
}

func TestTextFunctionsTakeLinearTime(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	shapes := hostileShapes()
	for _, f := range textFunctions(t) {
		size, all := cmp.Or(f.size, 2000), []float64{}
		for _, h := range shapes {
			times := growth(t, f.call, sampleOf(h.text(size)), sampleOf(h.text(10*size)))
			if times > mostGrowth {
				t.Errorf("%s takes %.1f times as long for ten times %+q", f.names, times, h)
			}
			if times > 0 {
				all = append(all, times)
			}
		}
		slices.Sort(all)
		if len(all) > 0 {
			t.Logf("%s: median %.1f, at most %.1f", f.names, all[len(all)/2], all[len(all)-1])
		}
	}
}

func TestTableHasAllTextFunctions(t *testing.T) {
	// These only copy bytes, or read keys of the store or the lists of admins.
	known := strings.Fields("envelope.AppendTail envelope.RefuseFiles filter.CheckHost filter.CheckWord search.Check")
	for _, f := range textFunctions(t) {
		known = append(known, strings.Fields(f.names)...)
	}
	takesText := func(f *ast.Field) bool {
		return slices.Contains([]string{"string", "[]byte"}, types.ExprString(f.Type))
	}
	for dir := range strings.FieldsSeq("../../protocol/envelope ../filter ../markdown ../../internal/text ../../storage/search") {
		paths, err := filepath.Glob(dir + "/*.go")
		if err != nil || len(paths) == 0 {
			t.Fatalf("%s has no source: %v", dir, err)
		}
		for _, path := range slices.DeleteFunc(paths, func(p string) bool { return strings.HasSuffix(p, "_test.go") }) {
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for _, d := range file.Decls {
				f, ok := d.(*ast.FuncDecl)
				if !ok || !f.Name.IsExported() || !slices.ContainsFunc(f.Type.Params.List, takesText) {
					continue
				}
				if name := file.Name.Name + "." + f.Name.Name; !slices.Contains(known, name) {
					t.Errorf("%s reads text: add it to textFunctions", name)
				}
			}
		}
	}
}
