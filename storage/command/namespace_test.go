package command

import (
	"errors"
	"testing"
)

// Nodes of a cluster at level 2 may not know these fields.
func TestFieldsOfGroupsAndRulesNeedLevel3(t *testing.T) {
	for _, c := range []Command{
		&RoomCreate{Members: []string{"bob"}}, &RoomCreate{Attributes: []Attribute{{Name: "a"}}},
	} {
		var got error
		NodeLog{Level: func() int { return 2 }}.Propose(c, func(_ Result, err error) { got = err })
		if !errors.Is(got, ErrLevel) {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
