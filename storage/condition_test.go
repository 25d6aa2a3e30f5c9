package storage

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
)

// drawCondition gives some commands a condition, if they can have one.
func drawCondition(t *rapid.T, c command.Command) command.Command {
	if field := command.ConditionOf(c); field != nil {
		*field = rapid.SampledFrom([]*command.Condition{
			nil, nil, nil,
			{Match: []string{command.AnyVersion}},
			{NoneMatch: []string{command.AnyVersion}},
			{Match: []string{"outdated", new(UserSettings).Version()}},
		}).Draw(t, "condition")
	}
	return c
}

func TestConditionsFromLevel3(t *testing.T) {
	l := newTestLog(t)
	l.raise(2)
	l.done(&command.RoomCreate{Room: room("r"), By: from("ann"), Kind: command.Public})
	rename := func(by, name, version string) command.Command {
		return &command.RoomSet{Room: room("r"), By: from(by), Name: &name, If: &command.Condition{Match: []string{version}}}
	}
	l.done(rename("ann", "level 2", "outdated"))
	l.raise(3)
	r, err := l.s.Room(room("r"))
	if err != nil {
		t.Fatal(err)
	}
	got := l.as("n1", rename("bob", "a", "outdated"), rename("ann", "b", r.Version()), rename("ann", "c", r.Version())) // one batch
	for i, want := range []command.Outcome{command.Forbidden, command.Done, command.Outdated} {
		if got[i].Outcome != want {
			t.Errorf("command %d: %+v, want outcome %d", i, got[i], want)
		}
	}
}

// Nodes of different releases compare versions in Apply, so they must compute the same ones.
func TestVersionsAreFixed(t *testing.T) {
	attributes := []command.Attribute{{Name: "a", Value: []byte("1")}}
	for want, record := range map[string]interface{ Version() string }{
		"4c9f745402cd28f2":   &UserSettings{Ver: 2, Values: []UserSetting{{Name: "a", Value: []byte("1")}}},
		"7b1739d6afa0c2bc":   &User{Created: 1, Updated: 2, Name: "안", Attributes: attributes},
		"90196966bd480548":   &StateValue{JSON: []byte(`{"data":1}`)},
		"99f128ecd45d173b.7": &Room{settings: settings{Made: 1, Kind: command.Public, Name: "안", Pinned: []uint64{2, 1}, Attributes: attributes}, Head: Head{Seq: 7}},
	} {
		if got := record.Version(); got != want {
			t.Errorf("%T has version %s, want %s", record, got, want)
		}
	}
}
