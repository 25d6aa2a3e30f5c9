package filter

import (
	"strings"

	"github.com/madang-chat/madang/internal/text"
)

// MaskGrowing is Mask for a text that will continue. It takes only the first used bytes, in which no later text can complete a
// forbidden word. The next call starts after them.
func (f *Filter) MaskGrowing(s string) (masked string, used int, found bool) {
	chars := fold(nil, s)
	f.mark(chars, s)
	limit := len(s)
	for i := len(chars) - f.reach - 1; i > 0; i-- {
		last, at := chars[i-1], int(chars[i].at)
		isBreak := (last.r == ' ' || text.IsCJK(last.r)) && last.at != chars[i].at
		if !isBreak || last.isForbidden || last.isAllowed || at > limit {
			continue
		}
		line := strings.LastIndexByte(s[:at], '\n') + 1
		if control := strings.IndexFunc(s[line:at], isDirectionControl); control >= 0 { // It affects the rest of its line.
			limit = line + control
			continue
		}
		masked, found = f.Mask(s[:at])
		return masked, at, found
	}
	return "", 0, false
}

// reachOf returns the code points of the longest item of the lists.
func reachOf(lists ...[]string) (longest int) {
	for _, list := range lists {
		for _, item := range list {
			longest = max(longest, len(fold(nil, item)))
		}
	}
	return longest
}
