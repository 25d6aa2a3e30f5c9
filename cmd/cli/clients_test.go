package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"unicode"

	"github.com/madang-chat/madang/node/inspect"
)

func TestNamesOfClientsStayText(t *testing.T) {
	const name = "a\x1b[2J\u009b31m\u202e\n\tb"
	line, _ := json.Marshal(inspect.TraceLine{Device: name, Topic: name, Packet: "PUBLISH"})
	var out bytes.Buffer
	if err := printClients(&out, []inspect.ClientRow{{User: name, Device: name}}); err != nil {
		t.Fatal(err)
	}
	for _, asJSON := range []bool{false, true} {
		if err := printTrace(&out, &out, strings.NewReader(string(line)+"\n"+`{"event":"ended"}`), asJSON); err != nil {
			t.Fatal(err)
		}
	}
	got := out.String()
	if strings.Count(got, "\n") != 5 || strings.Count(got, `\u202e`) != 6 || strings.ContainsFunc(got, func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }) {
		t.Errorf("%q", got)
	}
}

func TestTraceFailsWithoutItsEnd(t *testing.T) {
	for stream, want := range map[string]string{`{"event":"nodes"}`: "start it again", `{"event":"ended","code":"forbidden"}`: "(forbidden)"} {
		var out bytes.Buffer
		if err := printTrace(&out, &out, strings.NewReader(stream), false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", stream, err)
		}
	}
}
