package hooks_test

import (
	"testing"

	"github.com/madang-chat/madang/hooks"
)

func TestMessageText(t *testing.T) {
	for _, tt := range []struct{ fields, data, text, changed string }{
		{`{}`, `{"text":"a\u0062","n":12345678901234567890}`, "ab", `{"n":12345678901234567890,"text":"<x>"}`},
		{`{}`, `{"text":"shown","Text":"other"}`, "shown", `{"Text":"other","text":"<x>"}`},
		{`{}`, `{"text":"first","text":"last"}`, "last", `{"text":"<x>"}`},
		{`{}`, `{"text":7}`, "", `{"text":"<x>"}`},
		{`{}`, `"alone"`, "alone", `"<x>"`},
		{`{"meta":{"encoding":"base64"}}`, `"alone"`, "alone", `"<x>"`},
		{`{"encoding":"base64"}`, `"/w=="`, "", `{"text":"<x>"}`},
		{`{}`, `null`, "", `{"text":"<x>"}`},
		{`{}`, `[1]`, "", `{"text":"<x>"}`},
	} {
		m := hooks.Message{Fields: []byte(tt.fields), Data: []byte(tt.data)}
		if got := m.Text(); got != tt.text {
			t.Errorf("%s has the text %q, want %q", tt.data, got, tt.text)
		}
		if m.SetText(tt.text); string(m.Data) != tt.data {
			t.Errorf("the same text changes %s to %s", tt.data, m.Data)
		}
		if m.SetText("<x>"); string(m.Data) != tt.changed {
			t.Errorf("a new text changes %s to %s, want %s", tt.data, m.Data, tt.changed)
		}
	}
}
