package config

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// These functions suggest how to write a refused value. They return "" or a text such as "; write 16MiB".

var (
	numberAndUnit = regexp.MustCompile(`^(\d{1,12}(?:\.\d{1,2})?) *(\pL+)$`)
	grouped       = regexp.MustCompile(`^\d{1,3}([,_ ']\d{3})+$`)
	notDigit      = regexp.MustCompile(`\D`)
)

// splitUnit returns the number and the unit of a text such as "1.5 hours". The unit is "" for other texts.
func splitUnit(text string) (n float64, unit string) {
	m := numberAndUnit.FindStringSubmatch(text)
	if m == nil {
		return 0, ""
	}
	n, _ = strconv.ParseFloat(m[1], 64) // the pattern has only numbers
	return n, m[2]
}

func suggestBool(text string) string {
	switch strings.ToLower(text) {
	case "yes", "y", "on", "1", "enabled":
		return "; write true"
	case "no", "n", "off", "0", "disabled":
		return "; write false"
	}
	return ""
}

func suggestCount(text string) string {
	if grouped.MatchString(text) {
		return "; write " + notDigit.ReplaceAllString(text, "")
	}
	if n, unit := splitUnit(text); strings.EqualFold(unit, "k") {
		return "; write " + strconv.FormatFloat(n*1000, 'f', 0, 64)
	}
	return ""
}

func suggestSize(text string) string {
	if grouped.MatchString(text) {
		return suggestCount(text)
	}
	n, unit := splitUnit(text)
	for _, u := range sizeUnits {
		// K and Ki both stand for KiB, as in nginx and Kubernetes.
		if bytes := n * float64(u.bytes); unit != "" && strings.HasPrefix(strings.ToLower(u.suffix), strings.ToLower(unit)) && bytes < 1<<60 {
			return "; write " + formatSize(int64(math.Round(bytes)))
		}
	}
	return ""
}

var durationWords = map[string]time.Duration{
	"ms": time.Millisecond, "msec": time.Millisecond, "millisecond": time.Millisecond, "s": time.Second, "sec": time.Second,
	"second": time.Second, "m": time.Minute, "min": time.Minute, "minute": time.Minute, "h": time.Hour, "hr": time.Hour,
	"hour": time.Hour, "d": day, "day": day, "w": 7 * day, "week": 7 * day, "month": 30 * day, "y": 365 * day, "year": 365 * day,
}

func suggestDuration(text string) string {
	n, unit := splitUnit(text)
	if unit == "M" {
		return "; write m for minutes, and months as days"
	}
	unit = strings.ToLower(unit)
	d, ok := durationWords[unit]
	if !ok {
		d, ok = durationWords[strings.TrimSuffix(unit, "s")]
	}
	if total := n * float64(d); ok && total < 1<<62 {
		return "; write " + formatDuration(time.Duration(total).Round(time.Millisecond))
	}
	return ""
}
