package text

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"unicode"

	"pgregory.net/rapid"
)

func TestFold(t *testing.T) {
	for _, same := range [][]string{
		{"café", "cafe", "CAFÉ", "cafe\u0301", "ｃａｆｅ", "ca\u00adfe\u200b"},
		{"Việt Nam", "viet nam"},
		{"Đà Nẵng", "da nang"},
		{"Łódź", "lodz"},
		{"Straße", "STRASSE", "strasse"},
		{"Ærøskøbing", "aeroskobing"},
		{"Iğdır", "IĞDIR", "İĞDIR", "igdir"},
		{"ёлка", "елка", "ЁЛКА"},
		{"за\u0301мок", "замок"},
		{"Αθήνα", "ΑΘΗΝΑ", "αθηνα"},
		{"Οδυσσεύς", "ΟΔΥΣΣΕΥΣ"},
		{"مُحَمَّد", "محمد", "محـــمد"},
		{"أحمد", "احمد"},
		{"علی", "على", "علي"},
		{"שָׁלוֹם", "שלום"},
		{"한국", "\u1112\u1161\u11ab\u1100\u116e\u11a8"},
		{"ｶﾞ", "ガ", "カ\u3099"},
		{"👍", "👍\ufe0f"},
		{"👩\u200d💻", "👩💻"},
	} {
		for _, s := range same {
			if Fold(s) != Fold(same[0]) {
				t.Errorf("%q and %q differ: %q and %q", s, same[0], Fold(s), Fold(same[0]))
			}
		}
	}
	for _, c := range [][2]string{
		{"мой", "мои"}, {"їжак", "іжак"}, {"が", "か"}, {"ป่า", "ปา"}, {"कि", "क"}, {"हिन्दी", "हनद"}, {"가", "각"}, {"می\u200cخواهم", "میخواهم"},
	} {
		if Fold(c[0]) == Fold(c[1]) {
			t.Errorf("%q and %q are both %q", c[0], c[1], Fold(c[0]))
		}
	}
}

func TestFoldTwiceIsFoldOnce(t *testing.T) {
	for r := range rune(unicode.MaxRune) {
		if once := Fold(string(r)); Fold(once) != once {
			t.Errorf("%U becomes %+q, then %+q", r, once, Fold(once))
		}
	}
	if Fold("Ꭰ") != Fold("ꭰ") {
		t.Error("the cases of a Cherokee letter differ")
	}
	rapid.Check(t, func(t *rapid.T) {
		once := Fold(rapid.String().Draw(t, "text"))
		if twice := Fold(once); twice != once {
			t.Fatalf("%q becomes %q", once, twice)
		}
	})
}

func TestEmoji(t *testing.T) {
	for sent, want := range map[string]string{
		"👍": "👍", "👍\ufe0f": "👍", "❤": "❤\ufe0f", "❤\ufe0f": "❤\ufe0f", "❤\ufe0e": "❤\ufe0f",
		"☝\ufe0f🏽": "☝🏽", "1\u20e3": "1\ufe0f\u20e3", "❤\u200d🔥": "❤\ufe0f\u200d🔥", "👁\u200d🗨\ufe0f": "👁\ufe0f\u200d🗨\ufe0f",
		"🏳\u200d🌈": "🏳\ufe0f\u200d🌈", "🧔🏽\u200d♂": "🧔🏽\u200d♂\ufe0f", "+1": "+1", ":heart:": ":heart:", "cafe\u0301": "café", "ㅋㅋ": "ㅋㅋ", "": "",
	} {
		got := Emoji(sent)
		if got != want || Emoji(got) != got {
			t.Errorf("%+q is %+q, want %+q", sent, got, want)
		}
		if sent != "cafe\u0301" && !SameEmoji(sent, got) {
			t.Errorf("%+q and %+q are not the same", sent, got)
		}
	}
	if SameEmoji("👍", "👎") || SameEmoji("👍", "👍🏽") {
		t.Error("different emoji are the same")
	}
}

func TestWholeJSON(t *testing.T) {
	for sent, want := range map[string]string{
		`"\ud83d"`: `"\ufffd"`, `"\uDE00\uD83D"`: `"\ufffd\ufffd"`, `"\ud83d\ud83d\ude00"`: `"\ufffd\ud83d\ude00"`,
		`{"\udfff":["\ud83dx","\\ud83d"]}`: `{"\ufffd":["\ufffdx","\\ud83d"]}`,

		// no JSON
		`\`: `\`, `"a\`: `"a\`, `"\ud83d\`: `"\ufffd\`, `"\ud83`: `"\ud83`,
	} {
		if got := string(WholeJSON([]byte(sent))); got != want {
			t.Errorf("%s is %s, want %s", sent, got, want)
		}
	}
	pieces := rapid.SampledFrom([]string{`\ud83d`, `\uDE00`, `\\`, `\"`, `\n`, `u`, `\u00e9`, `\uffff`, `é`, `😀`})
	rapid.Check(t, func(t *rapid.T) {
		sent := []byte(`"` + strings.Join(rapid.SliceOfN(pieces, 0, 8).Draw(t, "pieces"), "") + `"`)
		before := bytes.Clone(sent)
		got := WholeJSON(sent)
		if !bytes.Equal(sent, before) {
			t.Fatalf("%s was changed to %s", before, sent)
		}
		var was, is string // encoding/json replaces the same halves
		if json.Unmarshal(sent, &was) != nil || json.Unmarshal(got, &is) != nil || was != is {
			t.Fatalf("%s means %q, and %s means %q", sent, was, got, is)
		}
		for i := 0; i+escape <= len(got); i++ {
			if got[i] != '\\' {
				continue
			}
			if got[i+1] == 'u' {
				if surrogateAt(got, i) == high && surrogateAt(got, i+escape) == low {
					i += escape
				} else if surrogateAt(got, i) != 0 {
					t.Fatalf("%s has half a pair", got)
				}
			}
			i++
		}
	})
	whole := []byte(`{"text":"a\nb \ud83d\ude00"}`)
	if n := testing.AllocsPerRun(100, func() { whole = WholeJSON(whole) }); n != 0 {
		t.Errorf("%v allocations for a whole text", n)
	}
}
