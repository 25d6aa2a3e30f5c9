// Package accept reads which compression an HTTP client accepts.
package accept

import "strings"

// Encoding reports whether the value of an Accept-Encoding header lists a coding, such as gzip, and does not refuse it.
func Encoding(header, coding string) bool {
	for part := range strings.SplitSeq(header, ",") {
		name, q, _ := strings.Cut(part, ";")
		if strings.EqualFold(strings.TrimSpace(name), coding) && strings.ReplaceAll(q, " ", "") != "q=0" {
			return true
		}
	}
	return false
}
