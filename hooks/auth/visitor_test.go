package auth

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/madang-chat/madang/hooks/access"
)

func TestNoServiceKeyActsAsADesk(t *testing.T) {
	for ns, want := range map[string]error{"shop": ErrBadName, "chat": nil} {
		_, line, err := NewServiceKey("support", ns, ScopeRead)
		file := filepath.Join(t.TempDir(), "keys")
		if err = errors.Join(err, os.WriteFile(file, []byte(line), 0o600)); err != nil {
			t.Fatal(err)
		}
		c, err := New(t.Context(), Config{ServiceKeysFile: file, Desks: access.Desks{"shop"}})
		if !errors.Is(err, want) {
			t.Errorf("a key named support in %s: %v, want %v", ns, err, want)
		}
		if err == nil {
			c.Close()
		}
	}
}
