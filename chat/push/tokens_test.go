package push

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
)

func TestSuspensionLastsAnHour(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		var s suspensions
		token := &storage.Push{Provider: "fcm", Token: "t"}
		s.add("chat", token)
		sim.Sleep(t, time.Hour-time.Millisecond)
		if !s.has("chat", token) || s.has("shop", token) || s.has("chat", &storage.Push{Provider: "fcm", Token: "new"}) {
			t.Error("only the token itself must be suspended, for the whole hour")
		}
		if sim.Sleep(t, time.Millisecond); s.has("chat", token) {
			t.Error("the token is suspended after an hour")
		}
	})
}

func TestGuessedRouteIsTheRoute(t *testing.T) {
	set, err := provider.Open(provider.Config{Contact: "mailto:ops@example.com"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer set.Close()
	const keys = `"keys":{"p256dh":"BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4","auth":"BTBZMqHH6r4Tts7J_aSIgg"}`
	p := set.Find("chat", provider.WebPush)
	for _, endpoint := range []string{"a.example/x", "a.example:8443/x", "A.example/x", "a.example:443/x", "a.example", "a.example?x=/"} {
		token := `{"endpoint":"https://` + endpoint + `",` + keys + `}`
		if got, want := guessRoute("chat", p, token), routeOf("chat", p, token); got != want || want.key.name == "" {
			t.Errorf("%s has the host %v, want %v", endpoint, got.key, want.key)
		}
	}
}
