package calls

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
)

func TestListsAreTrimmed(t *testing.T) {
	r := ruledRig(t, `{"forbidden_words":[" darn\r","","two words "],"forbidden_links":[" evil.com\r\n"]}`, nil)
	r.playRules([]ruleStep{
		{"admin", "namespace.get", `{}`, "", `"forbidden_words":["darn","two words"]`},
		{"admin", "namespace.get", `{}`, "", `"forbidden_links":["evil.com"]`},
	})
}

func TestForbiddenWordsAreRefusedOrMasked(t *testing.T) {
	r := ruledRig(t, `{"forbidden_links":["evil.com"]}`, nil)
	const early = `{"cid":"early","data":{"text":"darn"}}`
	first := r.post("bob", "pub", early)
	r.playRules([]ruleStep{
		{"admin", "namespace.set", `{"forbidden_words":["ok","*"]}`, problem.BadPayload, `forbidden_words: "*"`},
		{"admin", "namespace.set", `{"forbidden_links":["https://a.com"]}`, problem.BadPayload, "without scheme"},
		{"admin", "namespace.set", `{"forbidden_words":["darn"]}`, "", ""},
	})
	if again := r.post("bob", "pub", early); !again.Duplicate || again.Seq != first.Seq {
		t.Errorf("the repeat of a message from before the rule: %+v", again)
	}
	messages := []struct{ typ, body, masked string }{
		{"text", `say "darn"`, `{"text":"say \"****\""}`},
		{"text", `{"cid":"c","data":{"te\u0078t":"d\u0061rn\n", "id":"darn"}}`, `{"te\u0078t":"****\n", "id":"darn"}`},
		{"image", `{"data":{"url":"evil.com/a","n":1,"alt":"Darn"}}`, `{"url":"**********","n":1,"alt":"****"}`},
		{"note", `darn it`, `"**** it"`},
		{"turn", `{"meta":{"push":"darn"},"data":1}`, `1`},
		{"turn", `{"meta":{ "a":"b", "pu\u0073h" : {"en":"ok","ko":"evil.com"} },"data":2}`, `2`},
		{"edit", `{"target":1,"data":{"text":"DARN!"}}`, `{"text":"****!"}`},
	}
	post := func(typ, body string) (Posted, error) {
		return r.Post(context.Background(), as("bob"), PostInput{Room: "pub", Type: typ, Body: []byte(body)})
	}
	for _, m := range messages {
		if _, err := post(m.typ, m.body); !errors.Is(err, problem.New(problem.Filtered, "")) {
			t.Errorf("%s: %v", m.body, err)
		}
	}
	r.must("admin", "namespace.set", `{"on_forbidden":"mask"}`)
	for _, m := range messages {
		_, err := post(m.typ, m.body)
		if out := r.must("bob", "history", `{"room":"pub","view":"log","limit":1}`); err != nil || !strings.Contains(out, `"data":`+m.masked) ||
			m.typ == "turn" && !strings.Contains(out, `****"}`) {
			t.Errorf("%s: %s, %v", m.body, out, err)
		}
	}
	r.must("admin", "namespace.set", `{"forbidden_words":[]}`)
	if again, err := post("text", messages[1].body); err != nil || !again.Duplicate {
		t.Errorf("the repeat of a masked message: %+v, %v", again, err)
	}
}

func FuzzMaskedMessageIsJSON(f *testing.F) {
	f.Add("text", []byte(`{"meta":{"data":"a"},"data":{"text":"\"a\" \u0061 \ud83d n\n"}}`))
	f.Add("note", []byte(`{"data": "a www.b.c" }`))
	r := ruledRig(f, `{"forbidden_words":["a","n","\"","\\"],"forbidden_links":["*"],"on_forbidden":"mask"}`, nil)
	f.Fuzz(func(t *testing.T, typ string, payload []byte) {
		if cmd, err := r.Draft(as("bob"), "pub", typ, payload, envelope.Options{}); err == nil && !json.Valid([]byte(`{"seq":1`+string(cmd.Tail)+`}`)) {
			t.Fatalf("%q becomes %q", payload, cmd.Tail)
		}
	})
}

func TestFilterSparesEncodedBytes(t *testing.T) {
	r := ruledRig(t, `{"forbidden_words":["*darn*"],"on_forbidden":"mask"}`, nil)
	long := strings.Repeat("Ab3", 19) + "darn"
	for _, m := range []struct {
		typ, body, value string
		isSpared         bool
	}{
		{"mls", `{"data":{"message":"%"}}`, long + "+/=", true},
		{"mls", `{"data":{"message":"%"}}`, long + "-_A", true},
		{"mls", `{"data":{"message":"%"}}`, long + "AA", false},
		{"mls", `{"data":{"message":"%"}}`, long + " it", false},
		{"mls", `{"data":{"message":"%"}}`, long + "/-A", false},
		{"mls", `{"data":"%"}`, long + "AAA", false},
		{"mls", `{"data":{"Text":"%"}}`, long + "AAA", false},
		{"mls", `{"data":1,"meta":{"push":{"en":"%"}}}`, long + "AAA", false},
		{"contact", `{"data":{"name":"%"}}`, long + "AAA", false},
		{"contact", `{"data":{"email":"%"}}`, long + "AAA", false},
		{"order", `{"data":{"title":"%"}}`, long + "AAA", false},
		{"text", `{"data":{"text":"%"}}`, long + "AAA", false},
	} {
		body := strings.Replace(m.body, "%", m.value, 1)
		cmd, err := r.Draft(as("bob"), "pub", m.typ, []byte(body), envelope.Options{})
		if err != nil {
			t.Fatalf("%s: %v", body, err)
		}
		if strings.Contains(string(cmd.Tail), m.value) != m.isSpared {
			t.Errorf("%s %s becomes %s", m.typ, body, cmd.Tail)
		}
	}
}
