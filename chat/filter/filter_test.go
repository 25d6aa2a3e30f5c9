package filter

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestMask(t *testing.T) {
	listed := New(
		[]string{"ass", "darn*", "*heck", "bad egg", "Crétin", "바보", "保険", "バカ", "โง่", "дурак", "a$$", "바보야호"},
		[]string{"Evil.com", "마당.한국"})
	all := New(nil, []string{"*"})
	excepted := New([]string{"グロ", "시발", "*darn*"}, []string{"darnell.example"}, "グローバル", "시발점", "darnell")
	for _, tc := range []struct {
		filter     *Filter
		text, want string // "" = unchanged
	}{
		{listed, "first class, assume, bass, heckle, undarn", ""},
		{listed, "ASS! _ass_ a$$", "***! _***_ ***"},
		{listed, "Darned, wheck", "******, *****"},
		{listed, "a BAD \n egg.", "a ****\n ***."},
		{listed, "cretin crètin CRE\u0301TIN cre\u200b\u0301tin", "cretin crètin ****** ******"},
		{New([]string{"chó", "đĩ"}, nil), "chờ đi chợ cho CHÓ đĩ", "chờ đi chợ cho *** **"},
		{excepted, "グローバル 시발점 グロ 시발 Darnell xdarnx", "グローバル 시발점 ** ** Darnell ******"},
		{excepted, "darnell.example", "***************"},
		{listed, "ａｓｓ a\u200bs\u200cs a\u200b\u0301ss a\u3164ss", "*** *** *** *\u3164**"},
		{listed, "너는바보야 \u1107\u1161\u1107\u1169 ㅂㅏㅂㅗ ass야", "너는**야 ** ** ***야"},
		{listed, "我的保険です ﾊﾞｶ คนโง่มาก ДУРАК дураки", "我的**です ** คน**มาก ***** дураки"},
		{listed, "notevil.com not-evil.com evil.com.au evil.org", ""},
		{listed, "see https://a.EVIL.com/x?y, or evil。com.", "see *********************** or ********."},
		{listed, "여기evil.com에서 마당.한국 wow...evil.com...", "여기********에서 ***** wow...********..."},
		{all, "1.5 e.g. the end.Really a.b 你好。中国", ""},
		{all, "http://10.0.0.1:80/a www.x.zzz (x.co.uk)", "******************** ********* (*******)"},
	} {
		got, found := tc.filter.Mask(tc.text)
		if found != (tc.want != "") || found && got != tc.want || !found && got != tc.text {
			t.Errorf("%q: %q, %v, want %q", tc.text, got, found, tc.want)
		}
	}
	if _, found := New(nil, []string{"bücher.example"}).Mask("xn--bcher-kva.example"); !found {
		t.Error("Punycode gets past a host in Unicode")
	}
}

func TestTextIsReadAsScreensShowIt(t *testing.T) {
	words := []string{"ass", "a$$", "don't", "won’t", "bad egg", "cop", "hat", "дурак", "바보"}
	f := New(words, []string{"evil.com"}, "cop car")
	for text, want := range map[string]string{
		`see evil\.com, a\$\$`:       `see ****\****, *\*\*`,
		"**a**ss a`ss` ~~a~~ss 바*보*": "******* *`**` ~~*~~** ****",
		"don’t donʼt won't":          "***** ***** *****",
		"ᴀꜱꜱ ʙᴀᴅ ᴇɢɢ":                "*** *******",
		"a\x01ss bad \x7f egg":       "*\x01** ****\x7f ***",
		"аss сoр ΗAT еvil.com":       "*** *** *** ********",
		"дурак":                      "*****",

		// These pass. The first two words are Russian, and screens show marks that have no partner.
		"a`ss a~s~s a*s*s a~~s~~s": "",
		"～～a～～ss 바~보":              "",
		"сор НАТ class сop car":    "",
		`C:\a\ss 2*3*4 isn’t`:      "",
	} {
		if got, found := f.Mask(text); found != (want != "") || (found && got != want) {
			t.Errorf("%q: %q, %v, want %q", text, got, found, want)
		}
	}
}

func TestFoldedTextIsBounded(t *testing.T) {
	for r := range rune(0x20000) { // Later characters unfold to one.
		if s := string(r); len(fold(nil, s)) > 2*len(s) {
			t.Errorf("%U unfolds to %d code points", r, len(fold(nil, s)))
		}
	}
}

func TestInvalidItemsAreRefused(t *testing.T) {
	for _, word := range []string{"", " ", "*", "* *", "\u200b", strings.Repeat("a", maxWord+1)} {
		if CheckWord(word) == nil {
			t.Errorf("the word %q is accepted", word)
		}
	}
	for _, host := range []string{"", "com", "https://a.com", "a.com/x", "*.a.com", ".a.com", "a b.com"} {
		if CheckHost(host) == nil {
			t.Errorf("the host %q is accepted", host)
		}
	}
}

// FuzzMask compares the automaton with a plain search for each pattern.
func FuzzMask(f *testing.F) {
	f.Add("ass,*ab,bc*,바보", "evil.com", "class abc ASS 바보 http://evil.com/x")
	f.Add("ab", "*", "\u202e\u0301ba\u2067 1\u200f\n\u2069\u202c\xff")
	f.Add("aab,ab*,*b", "*", "aaab a\u0301b\xff www.a.b")
	f.Fuzz(func(t *testing.T, list, host, s string) {
		words := strings.Split(list, ",")
		if masked, _ := New(words, []string{host}).Mask(s); len(masked) > len(s) || utf8.ValidString(s) && !utf8.ValidString(masked) {
			t.Fatalf("%q becomes %q", s, masked)
		}
		var symbols []rune
		written := fold(nil, s)
		shown := asShown(written, s)
		for _, chars := range [][]char{written, withAccents(written, s), shown, withAccents(shown, s)} {
			eachSymbol(chars, func(symbol rune, _ int) { symbols = append(symbols, symbol) })
			symbols = append(symbols, wordEnd-1) // no pattern spans both forms
		}
		spelled := func(all []rune) string { return " " + strings.Trim(fmt.Sprint(all), "[]") + " " }
		want := false
		for _, word := range withStraightApostrophes(words) {
			pattern, _ := patternOf(word)
			want = want || (checkLength(word) == nil && strings.Contains(spelled(symbols), spelled(pattern)))
		}
		mayBeReordered := strings.ContainsFunc(s, isDirectionControl)
		if _, found := New(words, nil).Mask(s); found != want && (want || !mayBeReordered) {
			t.Fatalf("%q in %q: found %v, want %v", words, s, found, want)
		}
	})
}

func BenchmarkMaskLongCluster(b *testing.B) {
	f, s := New([]string{"chó"}, nil), "a"+strings.Repeat("\u0345", 16_000)
	for b.Loop() {
		f.Mask(s)
	}
}

func BenchmarkMask(b *testing.B) {
	for _, n := range []int{10, 10_000} {
		var words, hosts []string
		for i := range n {
			words, hosts = append(words, fmt.Sprint("word", i)), append(hosts, fmt.Sprintf("host%d.com", i))
		}
		f := New(words, hosts)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				f.Mask("We meet at the station at noon, the words are on example.com. 내일 만나요!")
			}
		})
	}
}
