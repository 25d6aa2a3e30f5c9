//go:build real

package auth

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/madang-chat/madang/internal/test/tool"
)

// TestMosquittoPasswd exchanges users files with mosquitto_passwd in both directions.
func TestMosquittoPasswd(t *testing.T) {
	program := tool.Find(t, "mosquitto_passwd")
	path := filepath.Join(t.TempDir(), "passwd")
	f := NewUsersFile(path)
	if err := f.Set("ours", []byte("x")); err != nil {
		t.Fatal(err)
	}
	if err := f.Save(); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(program, "-b", path, "theirs", "s3cret").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	f, err := LoadUsersFile(path)
	if err != nil || f.Check() != nil {
		t.Fatal(err, f.Check())
	}
	if !f.Has("ours") || !f.lines[f.byName["theirs"]].hash.verify([]byte("s3cret")) {
		t.Errorf("after mosquitto_passwd: users %v", f.List())
	}
}
