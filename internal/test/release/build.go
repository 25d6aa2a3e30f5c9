package release

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/lockedfile"

	"github.com/madang-chat/madang/internal/test/tool"
)

// Binary returns the path of the madang binary of the release. The first call on a machine builds it, which can
// take a minute; later calls find it in the user's cache folder.
// MADANG_LAST_RELEASE names a ready binary of the last release.
func (r Release) Binary(t testing.TB) string {
	t.Helper()
	if ready := os.Getenv("MADANG_LAST_RELEASE"); ready != "" && r == Last {
		return ready
	}
	source := r.Source(t)
	dir := filepath.Dir(source)
	binary := filepath.Join(dir, "madang-"+runtime.Version()+"-"+runtime.GOOS+"-"+runtime.GOARCH)
	if runtime.GOOS == "windows" {
		binary += ".exe"
	}
	err := once(t.Context(), dir, binary, func(ctx context.Context, to string) error {
		cmd := exec.CommandContext(ctx, "go", "build", "-trimpath", "-buildvcs=false",
			"-ldflags", "-X main.version="+r.Short(), "-o", to, "./cmd/madang")
		cmd.Dir = source
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=off")
		return run(cmd)
	})
	if err != nil {
		t.Fatalf("build the release %s: %v", r.Version, err)
	}
	return binary
}

// Source returns a folder with the source files of the release. All tests share it: do not change it. Without the git
// history, see tool.Missing.
func (r Release) Source(t testing.TB) string {
	t.Helper()
	repository, err := output(exec.CommandContext(t.Context(), "git", "rev-parse", "--show-toplevel"))
	if err != nil {
		tool.Missing(t, fmt.Sprintf("the source of %s is in the git history only, and git does not find that here: %v", r.Version, err))
	}
	repository = strings.TrimSpace(repository)
	if _, err := output(exec.CommandContext(t.Context(), "git", "-C", repository, "cat-file", "-e", r.Commit+"^{commit}")); err != nil {
		tool.Missing(t, fmt.Sprintf("the git history does not reach back to %s; run git fetch --unshallow: %v", r.Version, err))
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(cache, "madang-test", r.Commit)
	source := filepath.Join(dir, "source")
	err = once(t.Context(), dir, source, func(ctx context.Context, to string) error {
		archive := to + ".tar"
		defer os.Remove(archive)
		if err := run(exec.CommandContext(ctx, "git", "-C", repository, "archive", "--output", archive, r.Commit)); err != nil {
			return err
		}
		if err := os.Mkdir(to, 0o755); err != nil {
			return err
		}
		return run(exec.CommandContext(ctx, "tar", "-xf", archive, "-C", to))
	})
	if err != nil {
		t.Fatalf("unpack the source of the release %s: %v", r.Version, err)
	}
	return source
}

// once creates path with the function unless it exists. Other tests and processes wait meanwhile. The function writes
// to a temporary path in the same folder, so that an interrupted run leaves nothing that looks complete.
func once(ctx context.Context, dir, path string, create func(ctx context.Context, to string) error) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	unlock, err := lockedfile.MutexAt(filepath.Join(dir, "lock")).Lock()
	if err != nil {
		return err
	}
	defer unlock()
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	temporary := path + ".new"
	if err := os.RemoveAll(temporary); err != nil {
		return err
	}
	if err := create(ctx, temporary); err != nil {
		return err
	}
	return os.Rename(temporary, path)
}

func run(cmd *exec.Cmd) error {
	_, err := output(cmd)
	return err
}

// output returns what the command printed. Its error contains what the command printed to stderr.
func output(cmd *exec.Cmd) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, &stderr)
	}
	return stdout.String(), nil
}
