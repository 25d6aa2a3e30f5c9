//go:build real

// Package deploy_test checks the files that are delivered with the binary.
package deploy_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/madang-chat/madang/internal/test/tool"
	"github.com/madang-chat/madang/node/config"
)

func TestExampleConfiguration(t *testing.T) {
	c, err := config.Load(config.Options{File: "madang.example.yaml"})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Validate(); err != nil {
		t.Error(err)
	}
	if w := c.Warnings(); len(w) > 0 {
		t.Errorf("warnings: %q", w)
	}
	if c.Node.Name != "chat-1" || !c.Listeners.MQTTS.TLS() || c.Rooms.Retention != (config.Retention{}) {
		t.Errorf("%+v", c)
	}
}

// TestSystemdUnit checks that systemd accepts every line of the unit and its drop-ins, and that the unit is well
// sandboxed.
func TestSystemdUnit(t *testing.T) {
	analyze := tool.Find(t, "systemd-analyze")
	version := systemdVersion(t, analyze)
	for _, tt := range []struct {
		dropIn string
		since  int    // first version of systemd that supports it
		most   string // highest allowed exposure, in tenths
	}{
		{"", 0, "20"},
		{"low-ports.conf", 0, "25"},
		{"notify-reload.conf", 253, "20"},
		{"restart-steps.conf", 254, "20"},
	} {
		t.Run("unit "+tt.dropIn, func(t *testing.T) {
			if version < tt.since {
				t.Skipf("SKIPPED: this is systemd %d, and the drop-in is for %d and later", version, tt.since)
			}
			unit := install(t, tt.dropIn)
			out, err := exec.CommandContext(t.Context(), analyze, "verify", "--man=no", unit).CombinedOutput()
			if err != nil || len(out) > 0 {
				t.Errorf("verify: %v\n%s", err, out)
			}
			out, err = exec.CommandContext(t.Context(),
				analyze, "security", "--offline=true", "--no-pager", "--threshold="+tt.most, unit).CombinedOutput()
			if err != nil {
				t.Errorf("security: %v\n%s", err, out)
			}
		})
	}
}

// install writes the unit and a drop-in to a directory with the layout of an installation. It returns the unit's path.
func install(t *testing.T, dropIn string) string {
	t.Helper()
	program, err := os.Executable() // systemd-analyze verify requires that the program exists
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	unit := filepath.Join(dir, "madang.service")
	files := map[string]string{unit: "systemd/madang.service"}
	if dropIn != "" {
		files[filepath.Join(dir, "madang.service.d", dropIn)] = "systemd/drop-ins/" + dropIn
	}
	for to, from := range files {
		text, err := os.ReadFile(from)
		if err != nil {
			t.Fatal(err)
		}
		text = regexp.MustCompile(`/usr/bin/madang\b`).ReplaceAllLiteral(text, []byte(program))
		if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(to, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return unit
}

func systemdVersion(t *testing.T, analyze string) int {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), analyze, "--version").Output()
	if err != nil {
		t.Fatal(err)
	}
	m := regexp.MustCompile(`^systemd (\d+)`).FindSubmatch(out)
	if m == nil {
		t.Fatalf("systemd-analyze --version prints %q", out)
	}
	version, err := strconv.Atoi(string(m[1]))
	if err != nil {
		t.Fatal(err)
	}
	return version
}
