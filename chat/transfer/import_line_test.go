package transfer

import (
	"bytes"
	"strings"
	"testing"
)

func TestKeysOfALineOnce(t *testing.T) {
	for line, twice := range map[string]string{`{"end":{},"end":{}}`: "end", `{"mark":{"user":"a","seq":1,"seq":2}}`: "seq"} {
		if _, _, err := parseImportLine([]byte(line)); err == nil || !strings.Contains(err.Error(), `"`+twice+`" twice`) {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestHalvesOfPairsInALineAreRepaired(t *testing.T) {
	l, _, err := parseImportLine([]byte(`{"entry":{"seq":1,"ts":1,"type":"text","from":{"user":"a"},"data":{"text":"cut \ud83d"}}}`))
	if err != nil || !bytes.Contains(l.Entry.Tail, []byte(`cut \ufffd`)) {
		t.Errorf("%s, %v", l.Entry.Tail, err)
	}
}

// An erasure finds names by their bytes.
func TestLineOfAScriptGetsTheFormOfTheNode(t *testing.T) {
	line := `{"state": {"data": {"a": 1}, "from": {"role": "member", "user": "ann"}, "key": "k", "ver": 1}}`
	want := `,"key":"k","ver":1,"from":{"user":"ann","role":"member"},"data":{"a": 1}}`
	if l, _, err := parseImportLine([]byte(line)); err != nil || string(l.State.Tail) != want {
		t.Errorf("got %+v, %v", l.State, err)
	}
}
