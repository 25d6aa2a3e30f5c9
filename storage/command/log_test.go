package command

import (
	"errors"
	"testing"
)

type countingNode struct{ proposed int }

func (n *countingNode) Propose([]byte, func([]byte, error)) { n.proposed++ }
func (n *countingNode) Space() <-chan struct{}              { return nil }

// TestCommandsOfALaterLevelStayOutOfTheLog checks that a command above the cluster's level is not proposed. A node of
// the last release would stop at it.
func TestCommandsOfALaterLevelStayOutOfTheLog(t *testing.T) {
	node, level := &countingNode{}, 1
	log := NodeLog{Node: node, Level: func() int { return level }}
	var got error
	log.Propose(&Compare{}, func(_ Result, err error) { got = err })
	if !errors.Is(got, ErrLevel) || node.proposed != 0 {
		t.Fatalf("%v, %d proposed", got, node.proposed)
	}
	level = 2
	log.Propose(&Compare{}, func(Result, error) {})
	if node.proposed != 1 {
		t.Fatalf("%d proposed at level 2", node.proposed)
	}
}

func TestConditionsStayOutOfTheLogAtLevel2(t *testing.T) {
	for _, r := range table {
		cmd := r.empty()
		field := ConditionOf(cmd)
		if _, has := r.typ.Elem().FieldByName("If"); has != (field != nil) {
			t.Errorf("ConditionOf and the fields of %v disagree", r.typ)
		}
		if field == nil {
			continue
		}
		*field = &Condition{Match: []string{AnyVersion}}
		for level := 2; level <= 3; level++ {
			node := &countingNode{}
			NodeLog{Node: node, Level: func() int { return level }}.Propose(cmd, Ignore)
			if node.proposed != level-2 {
				t.Errorf("%v is proposed %d times at level %d", r.typ, node.proposed, level)
			}
		}
	}
}

// TestFieldsOfALaterLevelStayOutOfTheLog is the same for new fields of old commands.
func TestFieldsOfALaterLevelStayOutOfTheLog(t *testing.T) {
	picture := []Attribute{{Name: "picture", Value: []byte(`"x"`)}}
	for _, c := range []struct {
		cmd Command
		old bool // nodes of the last release know the command as it is
	}{
		{&RoomSet{}, true},
		{&RoomSet{Attributes: picture}, false},
		{&Import{Lines: []ImportLine{{Room: &ImportRoom{}}}}, true},
		{&Import{Lines: []ImportLine{{Room: &ImportRoom{Attributes: picture}}}}, false},
	} {
		for level := 1; level <= 2; level++ {
			node := &countingNode{}
			NodeLog{Node: node, Level: func() int { return level }}.Propose(c.cmd, Ignore)
			if proposed := node.proposed == 1; proposed != (c.old || level == 2) {
				t.Errorf("%+v at level %d: proposed %v", c.cmd, level, proposed)
			}
		}
	}
}
