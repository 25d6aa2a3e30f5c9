package filter

import "github.com/madang-chat/madang/internal/text"

// MaskGrowing is Mask for a text that will continue. It takes only the first used bytes, in which no later text can complete a
// forbidden word. The next call starts after them.
func (f *Filter) MaskGrowing(s string) (masked string, used int, found bool) {
	chars := fold(nil, s)
	f.mark(chars, s)
	for i := len(chars) - f.reach - 1; i > 0; i-- {
		last := chars[i-1]
		if (last.r == ' ' || text.IsCJK(last.r)) && !last.isForbidden && !last.isAllowed && last.at != chars[i].at {
			used = int(chars[i].at)
			masked, found = f.Mask(s[:used])
			break
		}
	}
	return masked, used, found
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
