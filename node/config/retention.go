package config

import (
	"fmt"
	"regexp"
	"strings"
	"time"
)

// A setting that deletes data needs a unit that cannot be misread.

var (
	onlyMinutes = regexp.MustCompile(`^[\d.]+m$`)
	onlyDigits  = regexp.MustCompile(`^\d+$`)
)

// ParseAge is ParseDuration for an age after which data is deleted. It refuses a lone m, which people take for months.
func ParseAge(text string) (time.Duration, error) {
	d, err := ParseDuration(text)
	if err != nil && onlyDigits.MatchString(text) {
		return 0, fmt.Errorf("%s needs a unit, such as %[1]sd for days", text)
	}
	if d > 0 && onlyMinutes.MatchString(text) {
		return 0, fmt.Errorf("%s would be minutes, not months; write %.0fd for months, or 0h%[1]s for minutes",
			text, d.Minutes()*30)
	}
	return d, err
}

// FormatAge returns an age in a form that ParseAge accepts.
func FormatAge(d time.Duration) string {
	if d < 0 { // not set
		return ""
	}
	text := formatDuration(d)
	if onlyMinutes.MatchString(text) {
		return "0h" + text
	}
	return text
}

// ParseSizeWithUnit parses a size above which data is deleted. Only 0 needs no unit.
func ParseSizeWithUnit(text string) (int64, error) {
	n, err := parseSize(text)
	if n > 0 && onlyDigits.MatchString(text) {
		return 0, fmt.Errorf("%s needs a unit, such as %[1]sMB, or %[1]sB for bytes", text)
	}
	return n, err
}

// FormatSizeWithUnit returns a size in a form that ParseSizeWithUnit accepts.
func FormatSizeWithUnit(n int64) string {
	if n > 0 && n%1e9 == 0 {
		return fmt.Sprint(n/1e9, "GB")
	}
	text := formatSize(n)
	if n > 0 && !strings.HasSuffix(text, "B") {
		return text + "B"
	}
	return text
}
