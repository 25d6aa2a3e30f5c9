package peer

import (
	"fmt"
	"strings"
)

// A kind is the beginning of a question, or of the key of a value. A message goes to the handler with the longest kind
// that it begins with, so the kind "" gets all other messages. A message without a handler is ignored.

// maxKind is the most bytes of a kind.
const maxKind = 32

// QuestionHandler handles a question of another node. body is the question without its kind. The handler must not block.
// It calls answer at most once, immediately or later.
type QuestionHandler func(body []byte, answer func([]byte))

// ValueHandler handles the values of one kind of key. Its functions get the whole key, and must not block.
type ValueHandler struct {
	// Receive handles a value of another node.
	Receive func(key, slot string, data []byte)
	// Current returns this node's values of a key, for a node that has just subscribed to it.
	Current func(key string) []Value
}

// HandleQuestions registers the handler of a kind of question. Call it before Start.
func (p *Peers) HandleQuestions(kind string, h QuestionHandler) error {
	return p.questions.add(kind, h)
}

// HandleValues registers the handler of a kind of key. Call it before Start.
func (p *Peers) HandleValues(kind string, h ValueHandler) error { return p.values.add(kind, h) }

// kinds has handlers by their kind. The zero value is empty.
type kinds[H any] []kindHandler[H]

type kindHandler[H any] struct {
	kind    string
	handler H
}

func (k *kinds[H]) add(kind string, h H) error {
	if len(kind) > maxKind {
		return fmt.Errorf("the kind %q of messages between nodes must have at most %d bytes", kind, maxKind)
	}
	if _, longest, found := k.find(kind); found && longest == kind {
		return fmt.Errorf("the kind %q of messages between nodes has two handlers; rename one", kind)
	}
	*k = append(*k, kindHandler[H]{kind, h})
	return nil
}

// find returns the handler with the longest kind that text begins with.
func (k *kinds[H]) find(text string) (h H, kind string, found bool) {
	for _, x := range *k {
		if len(x.kind) >= len(kind) && strings.HasPrefix(text, x.kind) {
			h, kind, found = x.handler, x.kind, true
		}
	}
	return h, kind, found
}
