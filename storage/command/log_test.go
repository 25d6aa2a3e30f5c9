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

// grownCommand stands for an old command that has a field of the next cluster level.
type grownCommand struct{ Trim }

func (*grownCommand) hasNewerField(level int) bool { return level <= since.Floor }

func TestFieldsOfALaterLevelAreFound(t *testing.T) {
	for _, cmd := range []Command{&grownCommand{}, &Claimed{Command: &grownCommand{}}} {
		if !hasNewerField(cmd, since.Floor) || hasNewerField(cmd, since.Floor+1) {
			t.Errorf("%T must have a newer field only at the floor", cmd)
		}
	}
	if hasNewerField(&Claimed{Command: &Trim{ByRule: true}}, since.Floor) {
		t.Error("a field of the floor counts as newer")
	}
}

func TestConditionOfFindsEachCondition(t *testing.T) {
	for _, r := range table {
		if _, has := r.typ.Elem().FieldByName("If"); has != (ConditionOf(r.empty()) != nil) {
			t.Errorf("ConditionOf and the fields of %v disagree", r.typ)
		}
	}
}
