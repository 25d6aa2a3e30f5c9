package push

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/storage"
)

// oneSetting is a store in which every user has this value of madang.push.
type oneSetting struct {
	ServiceStore
	value string
}

func (s oneSetting) UserSettings(storage.UserKey) (storage.UserSettings, error) {
	return storage.UserSettings{Values: []storage.UserSetting{{Name: choicesSetting, Value: []byte(s.value)}}}, nil
}

func choicesFrom(t *testing.T, value string, node Content) Choices {
	t.Helper()
	s := NewService(ServiceConfig{Store: oneSetting{value: value}, Logger: slog.New(slog.DiscardHandler)}, &Settings{Providers: new(provider.Set), Content: node})
	c, err := s.ChoicesOf("chat", "bob")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestPausesAndQuietHours(t *testing.T) {
	const (
		night  = `{"quiet":{"from":"22:00","to":"07:00","zone":"Asia/Seoul"}}`
		berlin = `{"quiet":{"from":"22:00","to":"07:00","zone":"Europe/Berlin"}}`
		short  = `{"quiet":{"from":"02:15","to":"02:45","zone":"Europe/Berlin"}}`
	)
	for _, c := range []struct {
		value, at string
		silent    bool
	}{
		{`{}`, "2026-12-01T00:00:00Z", false},
		{`{"paused_until":1796083200000}`, "2026-11-30T23:59:59Z", true},
		{`{"paused_until":1796083200000}`, "2026-12-01T00:00:00Z", false},
		{night, "2026-12-01T12:59:59Z", false},
		{night, "2026-12-01T13:00:00Z", true},
		{night, "2026-12-01T15:00:00Z", true},
		{night, "2026-12-01T21:59:59Z", true},
		{night, "2026-12-01T22:00:00Z", false},
		{berlin, "2026-03-28T05:30:00Z", true},  // 06:30 in winter
		{berlin, "2026-03-29T05:30:00Z", false}, // 07:30 in summer
		{short, "2026-03-29T01:30:00Z", false},  // that night has no 02:30
		{short, "2026-10-25T00:30:00Z", true},   // and this one has two
		{short, "2026-10-25T01:00:00Z", false},
		{short, "2026-10-25T01:30:00Z", true},
	} {
		at, err := time.Parse(time.RFC3339, c.at)
		if err != nil {
			t.Fatal(err)
		}
		if got := choicesFrom(t, c.value, ContentText).Silent(at); got != c.silent {
			t.Errorf("%s at %s: silent is %v", c.value, c.at, got)
		}
	}
}

func TestStricterContentAndValidPartsApply(t *testing.T) {
	for value, want := range map[string]Choices{
		`{"content":"text","lang":"KO-kr"}`:                         {Content: ContentSender, Lang: "ko"},
		`{"content":"none","quiet":{"zone":"Mars"},"lang":7,"x":1}`: {Content: ContentNone},
		`"an app's own value"`:                                      {Content: ContentSender},
	} {
		if got := choicesFrom(t, value, ContentSender); got != want {
			t.Errorf("%s: %+v", value, got)
		}
	}
}

func TestInvalidChoicesAreExplained(t *testing.T) {
	quiet := func(from, to, zone string) string {
		return `{"quiet":{"from":"` + from + `","to":"` + to + `","zone":"` + zone + `"}}`
	}
	for value, want := range map[string]string{
		`[]`: "must be an object", `{"pause":1}`: "pause", `{"paused_until":"soon"}`: "paused_until cannot be", `{"paused_until":-1}`: "paused_until must",
		`{"lang":"Korean language"}`: "lang must", `{"content":"all"}`: "content must", `{"quiet":{}}`: "must be times",
		quiet("22:00", "24:00", "UTC"): "must be times", quiet("22:00", "22:00", "UTC"): "must differ",
		quiet("22:00", "07:00", ""): "zone must", quiet("22:00", "07:00", "Local"): "zone must", quiet("22:00", "07:00", "Asia"): "zone must",
		quiet("22:00", "07:00", "Asia//Seoul"): "zone must", quiet("22:00", "07:00", "Asia/Atlantis"): "zone must",
	} {
		if err := new(Service).CheckSetting(choicesSetting, []byte(value)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", value, err, want)
		}
	}
	for _, value := range []string{`{"quiet":null,"paused_until":0}`, quiet("00:00", "23:59", "America/Argentina/Buenos_Aires"), quiet("9:00", "17:00", "Etc/GMT+9")} {
		if err := new(Service).CheckSetting(choicesSetting, []byte(value)); err != nil {
			t.Errorf("%s: %v", value, err)
		}
	}
}
