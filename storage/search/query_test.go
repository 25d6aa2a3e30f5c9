package search

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"
)

func TestMatch(t *testing.T) {
	for _, c := range []struct {
		query, text string
		want        bool
	}{
		{"hello", "Hello, World", true},
		{"HELLO wor", "Hello, World", true},
		{"hello wor ", "Hello, World", false}, // the space ends the word
		{"ello", "Hello, World", false},
		{`"ello, wor"`, "Hello, World", true},
		{`"hello world"`, "Hello, World", false},
		{"world hello ", "Hello, World", true},
		{"don't", "I don't know", true},
		{`"don't know"`, "I don’t know", true},
		{"„don’t know“", "I don't know", true},
		{"„red apple“", "the apple is red", false},
		{"« red apple »", "a red apple", true},
		{"«red apple»", "the apple is red", false},
		{"straße ", "STRASSE", true},
		{"ＡＢＣ ", "abc", true},   // full width
		{"é ", "E\u0301", true}, // composed and decomposed
		{"안녕", "여러분 안녕하세요", true},
		{"하세", "안녕하세요", true},
		{"요안", "안녕하세요", false},
		{"녕", "안녕하세요", true},
		{"\u1112\u1161\u11ab국", "한국어", true}, // decomposed, as macOS writes it
		{"안녕 세요", "안녕하세요", true},
		{"日本", "東日本大震災", true},
		{"東京", "京東", false},
		{"カタカナ", "ｶﾀｶﾅ で", true},
		{"らーめん", "美味しいらーめん", true},
		{"中文", "我会说中文。", true},
		{"สวัสดี", "คุณสวัสดีครับ", true},
		{"🎉", "party 🎉🎉", true},
		{"k리그 2024 ", "K리그1 2024 개막", true},
		{"리그2", "K리그2", true},
		{"привет", "ПРИВЕТ мир", true},
		{"हिन्दी ", "मैं हिन्दी बोलता हूँ", true},
		{"cafe ", "un café noir", true},
		{"café ", "un cafe noir", true},
		{`"fe noi"`, "un café noir", true},
		{"елка ", "ёлка", true},
		{"viet nam ", "Việt Nam", true},
		{"กา", "กี่", false},
		{"كتاب ", "قرأت الكتاب", true},
		{"كتاب ", "قلم وكتاب", true},
		{"كتا", "القلم والكتاب", true},
		{"الكتاب ", "بالكتاب", true},
		{"الكتاب ", "كتاب جديد", true},
		{"الحب ", "والحب", true},
		{"وقت ", "الوقت", true},
		{"الله ", "قلت له", false},
		{"تاب ", "الكتاب", false},
		{"\x00", "a", false},
	} {
		q, err := Parse(c.query)
		if err != nil {
			if c.want || !errors.Is(err, errEmpty) {
				t.Errorf("%q: %v", c.query, err)
			}
			continue
		}
		if got := q.Match(normalize(c.text)); got != c.want {
			t.Errorf("%q in %q: %v", c.query, c.text, got)
		}
	}
}

func TestFileNamesAreSearched(t *testing.T) {
	for message, want := range map[string]string{
		`{"seq":1,"files":[{"name":"Invoice_März.pdf"},{"name":"b.png"}],"data":{"text":"Hi"}}`: "invoice_marz.pdf\nb.png\nhi",
		`{"seq":1,"files":[{"name":"a.png"}],"data":{}}`:                                        "a.png\n",
		`{"seq":1,"data":{"text":"Hi","files":[{"name":"of the app"}]}}`:                        "hi",
	} {
		if got := WithFileNames(Text([]byte(message), true), []byte(message)); got != want {
			t.Errorf("%s: %q, want %q", message, got, want)
		}
	}
}

func TestParseBounds(t *testing.T) {
	for s, want := range map[string]error{
		"": errEmpty, `""`: errEmpty, " ,.- ": errEmpty, `"!?"`: errEmpty, strings.Repeat("가", 257): errLong,
		strings.Repeat("a ", 17): errParts, strings.Repeat("a가", 20): errParts, strings.Repeat(`"a"`, 17): errParts, strings.Repeat("가", 256): nil,
		`"`: errEmpty, `"a`: nil,
	} {
		if _, err := Parse(s); !errors.Is(err, want) {
			t.Errorf("%.40q: %v", s, err)
		}
	}
}

func TestNestedTextIsSearched(t *testing.T) {
	for data, want := range map[string]string{
		`{"card":{"title" : "A \"b\"","rows":[{"n":1,"v":"C:"},"D"]},"e\\":"F"}`: "a \"b\"\nc:\nd\nf",
		`["A",["B"]]`: "a\nb", `"A"`: "a", `{"n":1}`: "", `null`: "",
	} {
		if got := Text([]byte(`{"seq":1,"meta":{"a":"no"},"data":`+data+`}`), false); got != want {
			t.Errorf("%s: %q, want %q", data, got, want)
		}
	}
}

func TestUnfoldedTextIsBounded(t *testing.T) {
	s := strings.Repeat("\ufdfa", 5000) + " end"
	if got := normalize(s); len(got) > len(s) || !strings.Contains(got, "وسلم") || !strings.HasSuffix(got, " end") {
		t.Errorf("%d bytes unfold to %d: %.60q", len(s), len(got), got)
	}
}

// meets reports whether the stored terms of a text satisfy all patterns of the query.
func meets(q *Query, normalized string) bool {
	var terms []string
	eachTerm(normalized, func(term string) { terms = append(terms, term) })
	for i := range q.patterns {
		if !slices.ContainsFunc(terms, func(s string) bool { return q.patterns[i].matches([]byte(s)) }) {
			return false
		}
	}
	return true
}

// The index must find every text that matches; it may find more.
func TestPatternsFindEveryMatch(t *testing.T) {
	letters := rapid.SampledFrom([]string{
		"a", "b", "A", "가", "나", "日", "ー", "ก", "\u0e34", " ", "-", `"`, "\u0301", "1", "🎉", "ß", "é", "й", "\u200b",
		"\ufe0f", strings.Repeat("x", 40), "و", "ال", "ب", "كتب",
	})
	rapid.Check(t, func(t *rapid.T) {
		s := normalize(strings.Join(rapid.SliceOfN(letters, 0, 12).Draw(t, "text"), ""))
		query := strings.Join(rapid.SliceOfN(letters, 1, 4).Draw(t, "query"), "")
		if from := rapid.IntRange(0, 12).Draw(t, "part of the text"); from < len(s) && utf8.RuneStart(s[from]) && rapid.Bool().Draw(t, "as a phrase") {
			query = `"` + s[from:] + `"`
		}
		q, err := Parse(query)
		if err != nil {
			return
		}
		if q.Match(s) && !meets(q, s) {
			t.Fatalf("%q matches %q, which does not meet %+v", query, s, q.patterns)
		}
	})
}

func FuzzParse(f *testing.F) {
	for _, s := range []string{"hello wor", `"to be`, "안녕 abc", "“a” b", "\xff\x00", "ﷺ"} {
		f.Add(s, "hello world 안녕")
	}
	f.Fuzz(func(t *testing.T, query, s string) {
		q, err := Parse(query)
		if err != nil {
			return
		}
		if len(q.parts) == 0 || len(q.parts) > maxParts {
			t.Fatalf("%d parts", len(q.parts))
		}
		if s = normalize(strings.ToValidUTF8(s, "")); q.Match(s) && !meets(q, s) {
			t.Fatalf("%q matches %q, which does not meet %+v", query, s, q.patterns)
		}
	})
}

func BenchmarkTerms(b *testing.B) {
	for name, s := range map[string]string{
		"Korean": strings.Repeat("오늘 저녁에 다 같이 밥 먹으러 갈래요? ", 2), "English": strings.Repeat("shall we all go out for dinner ", 2),
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for range b.N {
				eachTerm(normalize(s), func(string) {})
			}
		})
	}
}
