package auth

import (
	"net/netip"
	"os"
	"path/filepath"
	"testing"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

type emptyLog struct{ Accounts }

func (emptyLog) User(string, string) (*storage.User, error) { return nil, nil }

func TestFirstPasswordCountsOnlyWhereNobodyCanRegister(t *testing.T) {
	path := filepath.Join(t.TempDir(), "users")
	line, _ := FirstPasswordLine("boss", []byte("first"))
	if err := os.WriteFile(path, line, 0o600); err != nil {
		t.Fatal(err)
	}
	for state, want := range map[command.NamespaceState]bool{command.NamespaceServed: false, command.NamespaceMoved: true} {
		c := newChain(t, Config{
			UsersFile: path, Admins: []string{"boss"}, Accounts: emptyLog{}, Placement: func(string) storage.Placement { return storage.Placement{State: state} },
		})
		if _, _, _, err := c.LoginOn(t.Context(), "boss", "first", "", netip.Addr{}); (err == nil) != want {
			t.Errorf("with the default namespace %s: %v", state, err)
		}
		c.Close()
	}
}
