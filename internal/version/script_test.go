//go:build real && unix

package version

import (
	"os"
	"os/exec"
	"regexp"
	"testing"

	"github.com/madang-chat/madang/internal/test/tool"
)

func TestOnlyTheTagHasTheBareNumber(t *testing.T) {
	tool.Find(t, "git")
	const commit = `\+20270102030405\.[0-9a-f]{12}`
	const prelude = `
		tree=$PWD/../..
		cd "$COPY"
		git() { command git -c user.name=test -c user.email=test@example.com "$@"; }
	`
	env := append(os.Environ(),
		"COPY="+t.TempDir(), "GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_COMMITTER_DATE=2027-01-02T12:04:05+09:00")
	for _, step := range []struct{ command, suffix string }{
		{`tar -C "$tree" -cf - scripts/version.sh internal/version | tar -xf -`, `\+unknown`},
		{"git init -q; git add .; git commit -qm first", commit},
		{"git tag v0.0.1", commit},
		{"git tag v" + Release, ""},
		{"touch new.go", commit + `\.dirty`},
		{"git add .; git commit -qm second", commit},
	} {
		cmd := exec.CommandContext(t.Context(), "sh", "-ec", prelude+step.command+"; scripts/version.sh")
		cmd.Env, cmd.Stderr = env, t.Output()
		got, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v", step.command, err)
		}
		want := regexp.MustCompile("^" + regexp.QuoteMeta(Release) + step.suffix + `\n$`)
		if !want.Match(got) {
			t.Errorf("after %q the version is %q; want %s", step.command, got, want)
		}
	}
}
