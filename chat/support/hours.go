package support

import (
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // containers often have no time zones
)

// lookAhead bounds the search for the next opening.
const lookAhead = 400 * 24 * time.Hour

// Hours are the office hours of a desk. The zero value is always open.
type Hours struct {
	zone   *time.Location
	week   [7][]shift // by time.Weekday, ordered by their start
	closed []string   // dates on which no shift starts
}

// shift is a part of a day, in minutes after midnight on the wall clock. It can end on the next day.
type shift struct{ from, to int }

const minutesOfDay = 24 * 60

// zones has the time zones by name, since time.LoadLocation reads a file at each call.
var zones sync.Map

func loadZone(name string) (*time.Location, error) {
	if known, ok := zones.Load(name); ok {
		if zone, ok := known.(*time.Location); ok {
			return zone, nil
		}
	}
	zone, err := time.LoadLocation(name)
	if err != nil || zone == time.Local { // nodes can have different local zones
		return nil, fmt.Errorf("hours.zone must be a name such as Asia/Seoul, not %.40q", name)
	}
	zones.Store(name, zone)
	return zone, nil
}

// writtenHours are hours as the settings of a desk have them.
type writtenHours struct {
	Zone   string                `json:"zone"`
	Week   map[string][][]string `json:"week"`
	Closed []string              `json:"closed"`
}

// UnmarshalJSON reads hours as the settings of a desk have them. After an error, h is unchanged.
func (h *Hours) UnmarshalJSON(b []byte) error {
	var in *writtenHours
	if err := json.Unmarshal(b, &in); err != nil || in == nil {
		return err
	}
	parsed, err := in.parse()
	if err == nil {
		*h = parsed
	}
	return err
}

// check returns why a desk would misread the hours, or nil. It is stricter than parse, which must read what older releases have stored.
func (in *writtenHours) check() error {
	for day, shifts := range in.Week {
		if weekdayOf(day) < 0 {
			return fmt.Errorf("hours.week must have days such as mon and tue, not %.20q", day)
		}
		if i := slices.IndexFunc(shifts, func(times []string) bool { return len(times) > 2 }); i >= 0 {
			return badShift(day, shifts[i][:3])
		}
	}
	for _, date := range in.Closed {
		if _, err := time.Parse(time.DateOnly, date); err != nil {
			return fmt.Errorf("hours.closed must have dates such as 2027-01-01, not %.20q", date)
		}
	}
	_, err := in.parse()
	return err
}

func badShift(day string, times []string) error {
	return fmt.Errorf(`hours.week.%s must have pairs of times such as ["09:00","18:00"], not %.10q`, day, times)
}

// parse returns the hours. A shift whose end is not after its start ends on the next day.
func (in *writtenHours) parse() (Hours, error) {
	zone, err := loadZone(in.Zone)
	if err != nil {
		return Hours{}, err
	}
	out := Hours{zone: zone, closed: in.Closed}
	for name, shifts := range in.Week {
		day := weekdayOf(name)
		if day < 0 {
			continue
		}
		for _, times := range shifts {
			if len(times) < 2 {
				return Hours{}, badShift(name, times)
			}
			s := shift{minuteOf(times[0]), minuteOf(times[1])}
			if s.from < 0 || s.from == minutesOfDay || s.to < 0 {
				return Hours{}, badShift(name, times)
			}
			if s.to <= s.from {
				s.to += minutesOfDay
			}
			out.week[day] = append(out.week[day], s)
		}
		slices.SortFunc(out.week[day], func(a, b shift) int { return a.from - b.from })
	}
	return out, nil
}

// weekdayOf returns the time.Weekday of a name such as tue, Tue or Tuesday, or -1.
func weekdayOf(name string) int {
	for day := range 7 {
		if whole := time.Weekday(day).String(); strings.EqualFold(name, whole) || strings.EqualFold(name, whole[:3]) {
			return day
		}
	}
	return -1
}

// minuteOf returns the minutes after midnight of a time from 00:00 to 24:00, or -1. The time may end in 00 seconds.
func minuteOf(clock string) int {
	if strings.Count(clock, ":") == 2 {
		clock = strings.TrimSuffix(clock, ":00")
	}
	if clock == "24:00" {
		return minutesOfDay
	}
	t, err := time.Parse("15:04", clock)
	if err != nil {
		return -1
	}
	return t.Hour()*60 + t.Minute()
}

// openTimes yields the times between from and to in which the desk is open, in order and without overlaps.
func (h Hours) openTimes(from, to time.Time) iter.Seq2[time.Time, time.Time] {
	return func(yield func(start, end time.Time) bool) {
		if h.zone == nil {
			_ = from.Before(to) && yield(from, to)
			return
		}
		year, month, first := from.In(h.zone).Date()
		for day := first - 1; from.Before(to); day++ { // a shift of the day before may still last
			at := func(minute int) time.Time { return time.Date(year, month, day, 0, minute, 0, 0, h.zone) }
			if !at(0).Before(to) {
				return
			}
			date := time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
			if slices.Contains(h.closed, date.Format(time.DateOnly)) {
				continue
			}
			for _, s := range h.week[date.Weekday()] {
				start := time.UnixMilli(max(at(s.from).UnixMilli(), from.UnixMilli()))
				end := time.UnixMilli(min(at(s.to).UnixMilli(), to.UnixMilli()))
				if start.Before(end) {
					if !yield(start, end) {
						return
					}
					from = end
				}
			}
		}
	}
}

// IsOpen reports whether a time is within the hours.
func (h Hours) IsOpen(t time.Time) bool { return h.between(t.UnixMilli(), t.UnixMilli()+1) > 0 }

// NextOpening returns the first time from t on that is within the hours. It returns the zero time if the desk stays closed for 400 days.
func (h Hours) NextOpening(t time.Time) time.Time {
	for start := range h.openTimes(t, t.Add(lookAhead)) {
		return start
	}
	return time.Time{}
}

// between returns the ms of office hours between two log times. It counts at most the last 400 days.
func (h Hours) between(from, to int64) (ms int64) {
	for start, end := range h.openTimes(time.UnixMilli(max(from, to-lookAhead.Milliseconds())), time.UnixMilli(to)) {
		ms += end.Sub(start).Milliseconds()
	}
	return ms
}

// after returns the log time at which d of office hours have passed since from. If they have not in 400 days, it returns that time.
func (h Hours) after(from int64, d time.Duration) int64 {
	limit := time.UnixMilli(from).Add(lookAhead)
	for start, end := range h.openTimes(time.UnixMilli(from), limit) {
		if end.Sub(start) >= d {
			return start.Add(d).UnixMilli()
		}
		d -= end.Sub(start)
	}
	return limit.UnixMilli()
}
