package support

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"
)

func hoursOf(t *testing.T, text string) (h Hours) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &h); err != nil {
		t.Fatal(err)
	}
	return h
}

func timeOf(t *testing.T, text string) time.Time {
	t.Helper()
	at, err := time.Parse("2006-01-02 15:04 -07", text)
	if err != nil {
		t.Fatal(err)
	}
	return at
}

const (
	weekdayHours = `{"zone":"Asia/Seoul","week":{"thu":[["13:00","18:00"],["09:00","12:00"]],"fri":[["09:00","18:00"]],"mon":[["09:00","18:00"]]},"closed":["2027-01-01"]}`
	nightHours   = `{"zone":"Europe/Berlin","week":{"sat":[["22:00","06:00"]],"sun":[["05:00","07:00"]]}}`
)

func TestNextOpening(t *testing.T) {
	for _, c := range []struct{ name, hours, at, opens string }{
		{"no hours", `null`, "2027-01-01 03:00 +09", "2027-01-01 03:00 +09"},
		{"the first minute", weekdayHours, "2026-12-31 09:00 +09", "2026-12-31 09:00 +09"},
		{"the end is closed", weekdayHours, "2026-12-31 12:00 +09", "2026-12-31 13:00 +09"},
		{"another date in UTC", weekdayHours, "2026-12-30 23:00 +00", "2026-12-31 09:00 +09"},
		{"a holiday and a weekend", weekdayHours, "2026-12-31 18:00 +09", "2027-01-04 09:00 +09"},
		{"after midnight", nightHours, "2027-01-03 01:00 +01", "2027-01-03 01:00 +01"},
		{"into summer time", nightHours, "2027-03-28 07:00 +02", "2027-04-03 22:00 +02"},
		{"until 24:00", `{"week":{"fri":[["00:00","24:00"]]}}`, "2027-01-02 00:00 +00", "2027-01-08 00:00 +00"},
	} {
		h, at, want := hoursOf(t, c.hours), timeOf(t, c.at), timeOf(t, c.opens)
		if got := h.NextOpening(at); !got.Equal(want) || h.IsOpen(at) != at.Equal(want) {
			t.Errorf("%s: open %t, opens at %v, want %v", c.name, h.IsOpen(at), got, want)
		}
	}
	if got := hoursOf(t, `{"week":{}}`).NextOpening(timeOf(t, "2027-01-01 03:00 +09")); !got.IsZero() {
		t.Errorf("a desk without shifts opens at %v", got)
	}
}

func TestOnlyOfficeHoursCount(t *testing.T) {
	for _, c := range []struct {
		name, hours, from, to string
		want                  time.Duration
	}{
		{"no hours", `null`, "2026-12-31 17:58 +09", "2026-12-31 18:01 +09", 3 * time.Minute},
		{"over a holiday", weekdayHours, "2026-12-31 17:58 +09", "2027-01-04 09:01 +09", 3 * time.Minute},
		{"overlapping shifts", nightHours, "2027-01-02 12:00 +01", "2027-01-03 07:00 +01", 9 * time.Hour},
		{"the night that loses an hour", nightHours, "2027-03-27 12:00 +01", "2027-03-28 07:00 +02", 8 * time.Hour},
		{"the night that gains an hour", nightHours, "2027-10-30 12:00 +02", "2027-10-31 07:00 +01", 10 * time.Hour},
	} {
		h, from, to := hoursOf(t, c.hours), timeOf(t, c.from).UnixMilli(), timeOf(t, c.to).UnixMilli()
		if got := h.between(from, to); got != c.want.Milliseconds() {
			t.Errorf("%s: %v count, want %v", c.name, time.Duration(got)*time.Millisecond, c.want)
		}
		if got := h.after(from, c.want); got != to {
			t.Errorf("%s: %v have passed at %v, want %s", c.name, c.want, time.UnixMilli(got), c.to)
		}
	}
}

func TestMalformedHoursAreRefused(t *testing.T) {
	for _, text := range []string{`7`, `{"zone":"Mars/Base"}`, `{"zone":"Local"}`, `{"week":{"mon":[["9","18:00"]]}}`, `{"week":{"mon":[["09:00"]]}}`} {
		var h Hours
		if err := json.Unmarshal([]byte(text), &h); err == nil || h.zone != nil {
			t.Errorf("%s: error %v, hours %v", text, err, h)
		}
	}
}

// FuzzHours checks that the next opening of any hours is open, and that no office time lies before it.
func FuzzHours(f *testing.F) {
	f.Add([]byte(weekdayHours), uint32(1798700000))
	f.Add([]byte(nightHours), uint32(1806195600))
	f.Fuzz(func(t *testing.T, text []byte, seconds uint32) {
		var h Hours
		_ = h.UnmarshalJSON(text)
		at := time.Unix(int64(seconds), 0)
		if next := h.NextOpening(at); !next.IsZero() && (!h.IsOpen(next) || h.between(at.UnixMilli(), next.UnixMilli()) != 0) {
			t.Errorf("after %v the desk opens at %v", at, next)
		}
	})
}

func TestHoursAreUnderstoodOrRefused(t *testing.T) {
	tuesday := time.Date(2027, 1, 5, 10, 0, 0, 0, time.UTC)
	for _, week := range []string{`"tue":[["09:00:00","18:00:00"]]`, `"Tue":[["9:00","24:00:00"]]`, `"TUESDAY":[["09:00","02:00"]]`} {
		var h Hours
		hours := `{"zone":"UTC","week":{` + week + `}}`
		if err := errors.Join(CheckSettings([]byte(`{"hours":`+hours+`}`)), h.UnmarshalJSON([]byte(hours))); err != nil {
			t.Errorf("%s: %v", week, err)
		} else if !h.IsOpen(tuesday) || h.IsOpen(tuesday.Add(-2*time.Hour)) {
			t.Errorf("%s is misread", week)
		}
	}
	for hours, cause := range map[string]string{
		`"9 to 5"`:         "hours must be like",
		`{"zone":"Seoul"}`: "hours.zone",
		`{"week":{"weekdays":[["09:00","18:00"]]}}`:    "days such as",
		`{"week":{"mon":[["09:00","12:00","13:00"]]}}`: "pairs of times",
		`{"week":{"mon":[["9am","18:00"]]}}`:           "pairs of times",
		`{"closed":["1/1/2027"]}`:                      "hours.closed",
	} {
		if err := CheckSettings([]byte(`{"hours":` + hours + `}`)); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%s: %v, want %q", hours, err, cause)
		}
	}
}
