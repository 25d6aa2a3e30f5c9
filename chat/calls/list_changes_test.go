package calls

import (
	"testing"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
)

func FuzzParseSyncToken(f *testing.F) {
	want := SyncToken{storage.Revision{Era: 1, Index: 300, Time: 2}, 3}
	if got := ParseSyncToken("s-AawCAgM"); got != want {
		f.Fatalf("a saved token is read as %v, want %v", got, want)
	}
	f.Add("s-AawCAgM")
	f.Add("s-AawCAgMA")
	f.Fuzz(func(t *testing.T, text string) {
		token := ParseSyncToken(text)
		if again := ParseSyncToken(string(token.AppendTo(nil))); again != token {
			t.Errorf("%v is read back as %v", token, again)
		}
	})
}

func TestNewRightsChangeTheDigest(t *testing.T) {
	key := auth.Identity{Namespace: "chat", User: "svc~bot", Service: true, Scopes: auth.ScopeSendAs}
	reader, admin := key, key
	reader.Scopes, admin.Admin = auth.ScopeRead, true
	for _, changed := range []auth.Identity{reader, admin} {
		if EmptyDigest(changed) == EmptyDigest(key) {
			t.Errorf("%+v keeps the rows that it got with fewer rights", changed)
		}
	}
}
