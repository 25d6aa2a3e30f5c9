package command

import (
	"errors"
	"testing"

	"github.com/madang-chat/madang/storage/since"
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

// TestFieldsOfALaterLevelStayOutOfTheLog is the same for new fields of old commands.
func TestFieldsOfALaterLevelStayOutOfTheLog(t *testing.T) {
	for _, c := range []struct {
		cmd Command
		old bool // nodes of the last release know the command as it is
	}{
		{&Trim{}, true},
		{&Trim{ByRule: true}, false},
		{&Import{Lines: []ImportLine{{Room: &ImportRoom{}}}}, true},
		{&Import{Lines: []ImportLine{{Room: &ImportRoom{BeforeSendByAdmin: true}}}}, false},
		{&ImportHistory{Members: []HistoryMember{{}}}, true},
		{&ImportHistory{Members: []HistoryMember{{Read: new(uint64(0))}}}, false},
		{&Claimed{Command: &Take{Login: &Login{}}}, true},
		{&Claimed{Command: &Take{Login: &Login{Method: "password"}}}, false},
	} {
		for level := since.Floor; level <= since.Newest; level++ {
			node := &countingNode{}
			NodeLog{Node: node, Level: func() int { return level }}.Propose(c.cmd, Ignore)
			if proposed := node.proposed == 1; proposed != (c.old || level == since.Newest) {
				t.Errorf("%+v at level %d: proposed %v", c.cmd, level, proposed)
			}
		}
	}
}

func TestConditionOfFindsEachCondition(t *testing.T) {
	for _, r := range table {
		if _, has := r.typ.Elem().FieldByName("If"); has != (ConditionOf(r.empty()) != nil) {
			t.Errorf("ConditionOf and the fields of %v disagree", r.typ)
		}
	}
}
