package peer

import (
	"bytes"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cluster/link"
)

func TestKindUsedTwiceIsRefused(t *testing.T) {
	p := New(Config{})
	for _, kind := range []string{"", "\x00d", "\x00drain"} {
		for _, isFirst := range []bool{true, false} {
			if err := p.HandleQuestions(kind, nil); (err == nil) != isFirst {
				t.Errorf("questions %q, first %v: %v", kind, isFirst, err)
			}
			if err := p.HandleValues(kind, ValueHandler{}); (err == nil) != isFirst {
				t.Errorf("values %q, first %v: %v", kind, isFirst, err)
			}
		}
	}
	if p.HandleQuestions(strings.Repeat("x", maxKind+1), nil) == nil {
		t.Error("a kind that no question can match was accepted")
	}
}

func TestQuestionGoesToTheLongestKind(t *testing.T) {
	p := New(Config{})
	var got string
	for _, kind := range []string{"\x00drain", "", "\x00d"} {
		if err := p.HandleQuestions(kind, func(body []byte, _ func([]byte)) { got = kind + "|" + string(body) }); err != nil {
			t.Fatal(err)
		}
	}
	for question, want := range map[string]string{"\x00drain": "\x00drain|", "\x00d{}": "\x00d|{}", "\x04chat": "|\x04chat"} {
		frame := appendNumbered(nil, kindAsk, 1, []byte(question))
		if err := p.handleFrame(bytes.NewReader(frame), &link.Conn{Peer: "b"}); err != nil || got != want {
			t.Errorf("%q was handled as %q, want %q: %v", question, got, want, err)
		}
	}
}
