package beforesend

import (
	"context"
	"testing"

	"github.com/madang-chat/madang/hooks/webhook"
)

func TestMaskedTextLeavesThePush(t *testing.T) {
	const sent, masked = `,"data":{"text":"555"}`, `,"data":{"text":"***"}`
	for _, tt := range []struct{ meta, answer, want string }{
		{`,"meta":{"a":1, "push":"555"}`, `"replace"` + masked, `,"meta":{"a":1, "push":true}` + masked},
		{`,"meta":{"push":{"en":"555"}}`, `"replace"` + masked, `,"meta":{"push":true}` + masked},
		{`,"meta":{"push":false}`, `"replace"` + masked, `,"meta":{"push":false}` + masked},
		{`,"meta":{"push":"555"}`, `"replace","meta":{"push":"***"}` + masked, `,"meta":{"push":"***"}` + masked},
		{`,"meta":{"push":"555"}`, `"replace","meta":{"push":"555"}` + masked, `,"meta":{"push":true}` + masked}, // an echo
		{`,"meta":{"push":"555"}`, `"replace","meta":null` + masked, masked},
		{`,"meta":{"push":"555"}`, `"replace"` + sent, `,"meta":{"push":"555"}` + sent},
		{`,"meta":{"push":"555"}`, `"allow"`, `,"meta":{"push":"555"}` + sent},
		{``, `"replace","meta":{"flag":1}` + sent, `,"meta":{"flag":1}` + sent},
		{``, `"replace","meta":[]` + masked, ""},
	} {
		to := &fakePost{answer: func(context.Context, string) (webhook.Answer, error) {
			return says(`{"action":` + tt.answer + `}`)
		}}
		a, m := newClient(Hook{Closed: true, Concurrency: 1, Message: 100}, &fakeRooms{}, to), message("r", "555")
		m.Tail = []byte(tt.meta + sent)
		if bad := a.Wait(t.Context(), m); (bad != nil) != (tt.want == "") || (bad == nil && string(m.Tail) != tt.want) {
			t.Errorf("%s with the answer %s gives %s, %v", tt.meta, tt.answer, m.Tail, bad)
		}
		a.Close()
	}
}
