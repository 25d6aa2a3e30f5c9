package filter

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A screen can show a forbidden word although the text does not contain it. So the filter reads such a text twice: as
// it is written, and as it is shown.

const curlyApostrophe = "’‘ʼ"

var (
	smallCapitals = pairs("ᴀaʙbᴄcᴅdᴇeꜰfɢgʜhɪiᴊjᴋkʟlᴍmɴnᴏoᴘpꞯqʀrꜱsᴛtᴜuᴠvᴡwʏyᴢz")

	// lookAlikes has Cyrillic and Greek letters. A capital is listed if it looks like another letter than its lower case.
	lookAlikes = pairs("аaвbсcԁdеeһhнhіiјjкkӏlмmоoрpԛqѕsтtԝwхxуy" + "αaβbεeιiκkηnοoρpτtυuνvχxζz" + "ΗhΜmΝnΥy")
)

func pairs(list string) map[rune]rune {
	second := map[rune]rune{}
	for pair := range slices.Chunk([]rune(list), 2) {
		second[pair[0]] = pair[1]
	}
	return second
}

// asShown returns chars, the folded form of s, as a reader sees them. It returns nil if that makes no difference.
func asShown(chars []char, s string) []char {
	if !slices.ContainsFunc(chars, mayLookDifferent) {
		return nil
	}
	shown, isMark := make([]char, 0, len(chars)), findMarkdownMarks(chars, s)
	for i, c := range chars {
		c.isForbidden = false
		isSecondSpace := c.r == ' ' && len(shown) > 0 && shown[len(shown)-1].r == ' '
		switch {
		case isSecondSpace, isMark[i], isInvisible(chars[i:]):
			continue
		case strings.ContainsRune(curlyApostrophe, c.r):
			c.r, c.inWord = '\'', false
		case smallCapitals[c.r] != 0:
			c.r = smallCapitals[c.r]
		}
		shown = append(shown, c)
	}
	for from := 0; from < len(shown); from++ {
		to := from
		for to < len(shown) && shown[to].inWord {
			to++
		}
		replaceLookAlikes(shown[from:to], s)
		from = to
	}
	if slices.Equal(shown, chars) {
		return nil
	}
	return shown
}

// mayLookDifferent is a quick test that most texts fail.
func mayLookDifferent(c char) bool {
	if c.r < utf8.RuneSelf {
		return c.r < ' ' || c.r == '\x7f' || c.r == '\\' || c.r == '*' || c.r == '`' || c.r == '~'
	}
	return c.r < 0x2100 || smallCapitals[c.r] != 0
}

// isInvisible reports whether screens hide the first character of the rest of a text.
func isInvisible(rest []char) bool {
	if rest[0].r == '\\' { // Markdown's escape of a punctuation mark
		return len(rest) > 1 && rest[1].r < utf8.RuneSelf && unicode.In(rest[1].r, unicode.P, unicode.S)
	}
	return unicode.IsControl(rest[0].r)
}

// findMarkdownMarks returns which characters are marks with a partner, as in **a**b. Screens show the others.
func findMarkdownMarks(chars []char, s string) []bool {
	isMark := make([]bool, len(chars))
	opened := map[string]int{} // by the text of a mark: its position
	for i := 0; i < len(chars); i++ {
		rest := s[chars[i].at:]
		if r := chars[i].r; rune(rest[0]) != r || !strings.ContainsRune("*`~", r) {
			continue
		}
		end := i + 1
		for end < len(chars) && chars[end].r == chars[i].r && int(chars[end].at-chars[i].at) == end-i {
			end++
		}
		mark := rest[:end-i]
		followsWord := i > 0 && chars[i-1].r < utf8.RuneSelf && chars[i-1].inWord
		switch from, isOpen := opened[mark]; {
		case isOpen:
			for j := range len(mark) {
				isMark[from+j], isMark[i+j] = true, true
			}
			delete(opened, mark)
		case mark[0] == '`', !followsWord && (mark == "~~" || mark[0] == '*'):
			opened[mark] = i
		}
		i = end - 1
	}
	return isMark
}

// replaceLookAlikes changes only a word with a Latin letter, so that innocent words of other scripts pass.
func replaceLookAlikes(word []char, s string) {
	if !slices.ContainsFunc(word, func(c char) bool { return c.r >= 'a' && c.r <= 'z' }) {
		return
	}
	for i, c := range word {
		written, _ := utf8.DecodeRuneInString(s[c.at:])
		for _, r := range []rune{c.r, written} {
			if latin, found := lookAlikes[r]; found {
				word[i].r = latin
			}
		}
	}
}

// withStraightApostrophes adds a second form of each listed word that has curly apostrophes.
func withStraightApostrophes(words []string) []string {
	all := slices.Clone(words)
	for _, word := range words {
		straight := strings.Map(func(r rune) rune {
			if strings.ContainsRune(curlyApostrophe, r) {
				return '\''
			}
			return r
		}, word)
		if straight != word {
			all = append(all, straight)
		}
	}
	return all
}

// copyMarks forbids the characters that are forbidden in their shown form.
func copyMarks(chars, shown []char) {
	for i := range chars {
		for len(shown) > 0 && shown[0].at < chars[i].at {
			shown = shown[1:]
		}
		if len(shown) > 0 && shown[0].at == chars[i].at && shown[0].isForbidden {
			chars[i].isForbidden = true
		}
	}
}
