package filter

import (
	"errors"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/idna"
	"golang.org/x/net/publicsuffix"

	"github.com/madang-chat/madang/internal/text"
)

const (
	allLinks = "*"
	maxHost  = 253 // bytes of a host in ASCII, and so at least its code points (RFC 1035)
)

// hostForms returns the folded forms of a host, in Unicode and in Punycode.
func hostForms(host string) ([]string, error) {
	ascii, err := idna.Lookup.ToASCII(host)
	if err != nil || len(ascii) > maxHost || !strings.Contains(ascii, ".") || slices.Contains(strings.Split(ascii, "."), "") {
		return nil, errors.New("a link must be a host such as example.com, without scheme, path or *; or * alone for all links")
	}
	readable, err := idna.Lookup.ToUnicode(ascii)
	return []string{ascii, text.Fold(readable)}, err
}

// CheckHost returns why a text cannot be a forbidden link, or nil.
func CheckHost(host string) error {
	if host == allLinks {
		return nil
	}
	_, err := hostForms(host)
	return err
}

// hostSet has the forbidden hosts.
type hostSet struct {
	hasAll bool
	hosts  map[string]bool
}

func newHostSet(hosts []string) *hostSet {
	set := &hostSet{hasAll: slices.Contains(hosts, allLinks), hosts: map[string]bool{}}
	for _, host := range hosts {
		forms, _ := hostForms(host) // none for an invalid host
		for _, form := range forms {
			set.hosts[form] = true
		}
	}
	return set
}

// isDot reports whether browsers take a character for the dot of a host.
func isDot(c char) bool { return c.r == '.' || c.r == '。' }

// mark marks the forbidden links of a text. Letters of a script without spaces can follow a host directly, or be a part of it.
// So there is a pass for each case.
func (set *hostSet) mark(chars []char) {
	if set.hasAll || len(set.hosts) > 0 {
		set.markHosts(chars, func(c char) bool { return c.inWord })
		set.markHosts(chars, func(c char) bool { return c.inWord || unicode.In(c.r, unicode.L, unicode.M) })
	}
}

// markHosts checks each run of labels that single dots or hyphens join.
func (set *hostSet) markHosts(chars []char, inLabel func(char) bool) {
	for from := 0; from < len(chars); from++ {
		if !inLabel(chars[from]) {
			continue
		}
		to := from + 1
		for i := to; i < len(chars); i++ {
			if inLabel(chars[i]) {
				to = i + 1
			} else if chars[i].r != '-' && (!isDot(chars[i]) || i != to) {
				break
			}
		}
		if set.forbids(chars[:from], chars[from:to]) {
			to = markLink(chars, from, to)
		}
		from = to
	}
}

// forbids reports whether a run of labels is the host of a forbidden link that is not marked yet.
func (set *hostSet) forbids(before, run []char) bool {
	n := len(before)
	switch {
	case slices.ContainsFunc(run, func(c char) bool { return c.isForbidden }):
		return false
	case set.hasAll && n >= 3 && before[n-3].r == ':' && before[n-2].r == '/' && before[n-1].r == '/':
		return true
	case !slices.ContainsFunc(run, isDot):
		return false
	}
	var b strings.Builder
	for _, c := range run[max(len(run)-maxHost-1, 0):] {
		if isDot(c) {
			c.r = '.'
		}
		b.WriteRune(c.r)
	}
	host := b.String()
	if set.hasAll {
		_, isKnown := publicsuffix.PublicSuffix("a." + host[strings.LastIndexByte(host, '.')+1:])
		if isKnown || strings.HasPrefix(host, "www.") {
			return true
		}
	}
	for more := true; more; _, host, more = strings.Cut(host, ".") {
		if set.hosts[host] {
			return true
		}
	}
	return false
}

// markLink marks the host chars[from:to] with its scheme, port and path, and returns the end of the link.
func markLink(chars []char, from, to int) int {
	for from > 0 && !chars[from-1].isForbidden {
		if r := chars[from-1].r; r != ':' && r != '/' && (r < 'a' || r > 'z') {
			break
		}
		from--
	}
	if to+1 < len(chars) && strings.ContainsRune(":/?#", chars[to].r) && chars[to+1].r != ' ' {
		for to < len(chars) && chars[to].r != ' ' {
			to++
		}
	}
	forbid(chars[from:to])
	return to
}
