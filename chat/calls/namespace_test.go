package calls

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/protocol/problem"
)

// ruleStep is a call with the code of its refusal, and a part of its result or of the refusal's detail.
type ruleStep struct {
	as, method, params string
	code               problem.Code
	says               string
}

// playRules makes the calls in order.
func (r *rig) playRules(steps []ruleStep) {
	r.t.Helper()
	for i, s := range steps {
		out, p := r.call(s.as, s.method, s.params)
		var code problem.Code
		if p != nil {
			code, out = p.Code, p.Detail
		}
		if code != s.code || !strings.Contains(out, s.says) {
			r.t.Errorf("step %d, %s %s %.80s: %s %s\nwant %s %s", i, s.as, s.method, s.params, code, out, s.code, s.says)
		}
	}
}

func TestNamespaceRules(t *testing.T) {
	const defaults = `{"create_rooms":"all","invite":"operators","write_to_strangers":"all","accept_invitations":false,` +
		`"find_users":"all","on_forbidden":"refuse"}`
	r := newRig(t, nil)
	r.playRules([]ruleStep{
		{"", "namespace.get", `{}`, "", defaults},
		{"bob", "namespace.set", `{"invite":"owners"}`, problem.Forbidden, "Only admins"},
		{"svc~x:rooms", "namespace.set", `{"invite":"owners"}`, problem.Forbidden, "scope admin"},
		{"admin", "namespace.set", `{}`, problem.BadPayload, "nothing to change"},
		{"admin", "namespace.set", `{"invite":"admins","find_users":"none"}`, problem.BadPayload, "operators or members or owners"},
		{"admin", "namespace.set", `{"forbidden_words":[` + strings.Repeat(`"a",`, maxForbidden) + `"a"]}`, problem.BadPayload, "10000 items"},
		{"admin", "namespace.set", `{"forbidden_words":["darn"]}`, "", `"forbidden_words":["darn"],"admin":true}`},
		{"bob", "namespace.get", `{}`, "", defaults},
		{"admin", "namespace.set", `{"invite":"owners","forbidden_words":[]}`, "", `"on_forbidden":"refuse","admin":true}`},
		{"bob", "namespace.get", `{}`, "", `"invite":"owners"`},
		{"admin", "namespace.set", `{"invite":"operators"}`, "", `"invite":"operators"`},
	})
}
