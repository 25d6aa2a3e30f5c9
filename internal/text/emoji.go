package text

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/clipperhouse/uax29/v2/graphemes"
	"golang.org/x/text/unicode/norm"
)

// Variation selectors ask for the form of an emoji: a character of the text, or a picture. Keyboards and libraries
// differ in whether they send them.
const (
	asText    = '\ufe0e'
	asPicture = '\ufe0f'
)

// needsSelector has the emoji that are characters of the text without a selector (Unicode: Emoji=Yes and
// Emoji_Presentation=No). New emoji are pictures without one.
const needsSelector = "©®‼⁉™ℹ↔↕↖↗↘↙↩↪⌨⏏⏭⏮⏯⏱⏲⏸⏹⏺Ⓜ▪▫▶◀◻◼☀☁☂☃☄☎☑☘☝☠☢☣☦☪☮☯☸☹☺♀♂♟♠♣♥♦♨♻♾⚒⚔⚕⚖⚗⚙⚛⚜⚠⚧⚰⚱⛈⛏⛑⛓⛩⛰⛱⛴⛷⛸⛹✂✈✉✌✍✏✒✔✖✝✡✳✴❄❇❣❤➡⤴⤵⬅⬆⬇〰〽㊗㊙" +
	"🅰🅱🅾🅿🈂🈷🌡🌤🌥🌦🌧🌨🌩🌪🌫🌬🌶🍽🎖🎗🎙🎚🎛🎞🎟🏋🏌🏍🏎🏔🏕🏖🏗🏘🏙🏚🏛🏜🏝🏞🏟🏳🏵🏷🐿👁📽🕉🕊🕯🕰🕳🕴🕵🕶🕷🕸🕹🖇🖊🖋🖌🖍🖐🖥🖨🖱🖲🖼🗂🗃🗄🗑🗒🗓🗜🗝🗞🗡🗣🗨🗯🗳🗺🛋🛍🛎🛏🛠🛡🛢🛣🛤🛥🛩🛰🛳"

// Emoji returns the form of a reaction in which it is stored and counted. It has a variation selector exactly where
// Unicode recommends one, as in the emoji of most keyboards.
func Emoji(s string) string {
	s = norm.NFC.String(s)
	if !strings.ContainsFunc(s, func(r rune) bool { return isSelector(r) || wantsSelector(r, 0) || r == keycap }) {
		return s
	}
	runes := slices.DeleteFunc([]rune(s), isSelector)
	var b strings.Builder
	for i, r := range runes {
		b.WriteRune(r)
		next := rune(0)
		if i+1 < len(runes) {
			next = runes[i+1]
		}
		if wantsSelector(r, next) {
			b.WriteRune(asPicture)
		}
	}
	return b.String()
}

// IsEmoji reports whether a reaction in the form of Emoji is one picture, and so cannot be read as text.
// Apply must not use it, because the tables of Unicode change.
func IsEmoji(s string) bool {
	isPicture := func(r rune) bool { return r == asPicture || (r >= utf8.RuneSelf && unicode.IsSymbol(r)) }
	first := graphemes.FromString(s)
	return first.Next() && first.End() == len(s) && strings.ContainsFunc(s, isPicture)
}

func isSelector(r rune) bool { return r == asText || r == asPicture }

const keycap = '\u20e3' // makes an emoji of a digit

// wantsSelector reports whether Unicode recommends a selector between r and next. A skin tone replaces it.
func wantsSelector(r, next rune) bool {
	if next >= 0x1f3fb && next <= 0x1f3ff {
		return false
	}
	return next == keycap || r >= utf8.RuneSelf && strings.ContainsRune(needsSelector, r)
}

// SameEmoji reports whether two reactions differ in variation selectors only. It uses no Unicode tables, so all
// releases give the same result.
func SameEmoji(a, b string) bool { return a == b || selectors.Replace(a) == selectors.Replace(b) }

var selectors = strings.NewReplacer(string(asText), "", string(asPicture), "")
