package push

import (
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
	_ "time/tzdata" // containers often have no time zones

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// choicesSetting is the private setting with a user's choices.
const choicesSetting = "madang.push"

// Content is how much a push shows. A larger value is stricter.
type Content int

// The values of push.content, and of content in a user's choices.
const (
	ContentText   Content = iota // the names and the text
	ContentSender                // the names, with a general text
	ContentNone                  // only a general text
)

// ContentNamed returns the content with that name. For other names it returns ContentText and false.
func ContentNamed(name string) (Content, bool) {
	i := slices.Index([]string{"text", "sender", "none"}, name)
	return Content(max(i, 0)), i >= 0
}

// Choices are what a user has chosen for the pushes of all rooms.
type Choices struct {
	Lang        string  // language of general texts, in lower case and without a region; "" = not chosen
	Content     Content // the stricter of the user's and the node's
	PausedUntil int64   // ms since the epoch
	quiet       *quietHours
}

// quietHours is a daily span of local time, in minutes after midnight. It includes from but not to.
type quietHours struct {
	from, to int
	zone     *time.Location
}

// Silent reports whether the user wants no push at that time.
func (c Choices) Silent(now time.Time) bool {
	return now.UnixMilli() < c.PausedUntil || c.quiet != nil && c.quiet.contains(now)
}

// contains compares with the local clock, so the span follows daylight saving time.
func (q *quietHours) contains(now time.Time) bool {
	hour, minute, _ := now.In(q.zone).Clock()
	at := hour*60 + minute
	if q.from < q.to {
		return q.from <= at && at < q.to
	}
	return q.from <= at || at < q.to
}

// ChoicesOf returns the choices of a user. It ignores the invalid parts of a setting that an older release has stored.
func (s *Service) ChoicesOf(ns, user string) (Choices, error) {
	all, err := s.store.UserSettings(storage.UserKey{NS: ns, User: user})
	if err != nil {
		return Choices{}, err
	}
	var c Choices
	for _, v := range all.Values {
		if v.Name == choicesSetting {
			var in choicesJSON
			_ = json.Unmarshal(v.Value, &in) // it fills the fields that have the right type
			c, _ = in.choices()
		}
	}
	c.Content = max(c.Content, s.Settings().Content)
	return c, nil
}

// CheckSetting refuses an invalid value of madang.push. It accepts all other settings.
func (*Service) CheckSetting(name string, value []byte) error {
	if name != choicesSetting {
		return nil
	}
	var in choicesJSON
	if err := rpc.ReadObject(value, &in); err != nil {
		return problem.New(problem.BadPayload, "settings: %s must be an object with paused_until, quiet, lang or content; %s.", name, err)
	}
	if _, err := in.choices(); err != nil {
		return problem.New(problem.BadPayload, "settings: in %s, %s.", name, err)
	}
	return nil
}

type choicesJSON struct {
	PausedUntil int64      `json:"paused_until"`
	Quiet       *quietJSON `json:"quiet"`
	Lang        string     `json:"lang"`
	Content     string     `json:"content"`
}

type quietJSON struct {
	From string `json:"from"`
	To   string `json:"to"`
	Zone string `json:"zone"`
}

var languageTag = regexp.MustCompile(`^([A-Za-z]{2,3})(?:[-_][A-Za-z0-9]{1,8}){0,4}$`)

// choices returns the valid choices, and an error for one of the others.
func (in *choicesJSON) choices() (c Choices, err error) {
	if in.Quiet != nil {
		c.quiet, err = in.Quiet.hours()
	}
	if c.PausedUntil = in.PausedUntil; c.PausedUntil < 0 {
		err = errors.New("paused_until must be a time in ms since the epoch, or 0")
	}
	if tag := languageTag.FindStringSubmatch(in.Lang); tag != nil {
		c.Lang = strings.ToLower(tag[1])
	} else if in.Lang != "" {
		err = errors.New("lang must be a language tag such as en or ko-KR")
	}
	var known bool
	if c.Content, known = ContentNamed(in.Content); !known && in.Content != "" {
		err = errors.New("content must be text, sender or none")
	}
	return c, err
}

func (in *quietJSON) hours() (*quietHours, error) {
	from, fromErr := time.Parse("15:04", in.From)
	to, toErr := time.Parse("15:04", in.To)
	zone := zoneNamed(in.Zone)
	switch {
	case fromErr != nil || toErr != nil:
		return nil, errors.New("quiet.from and quiet.to must be times between 00:00 and 23:59")
	case from.Equal(to):
		return nil, errors.New("quiet.from and quiet.to must differ; use paused_until to stop all pushes")
	case zone == nil:
		return nil, errors.New("quiet.zone must be the name of a time zone, such as Asia/Seoul or UTC")
	}
	return &quietHours{from: from.Hour()*60 + from.Minute(), to: to.Hour()*60 + to.Minute(), zone: zone}, nil
}

var (
	// zoneName excludes other files of the zone directory, such as localtime, and other paths to one zone.
	zoneName = regexp.MustCompile(`^[A-Z][A-Za-z0-9_+-]{0,31}(?:/[A-Za-z0-9_+-]{1,32}){0,2}$`)
	zones    sync.Map // *time.Location by name, because time.LoadLocation reads a file each time
)

// zoneNamed returns a zone of the IANA database, or nil. "Local" is refused, because it differs between nodes.
func zoneNamed(name string) *time.Location {
	if zone, ok := zones.Load(name); ok {
		return zone.(*time.Location)
	}
	if name == "Local" || !zoneName.MatchString(name) {
		return nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil
	}
	zones.Store(name, zone)
	return zone
}
