package cli

import (
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"syscall"
)

// pidFile holds the id of this process while it runs. The zero value means no file.
type pidFile struct {
	path   string
	before []byte // previous content of the file
}

// writePidFile writes the process id before the node does anything else. It replaces existing content, which is stale
// unless another node runs; then this start fails, and giveBack restores it. An empty path means no file.
func writePidFile(path string) (*pidFile, error) {
	if path == "" {
		return &pidFile{}, nil
	}
	before, _ := os.ReadFile(path)                                   // usually there is no such file
	err := os.WriteFile(path, fmt.Appendln(nil, os.Getpid()), 0o644) //nolint:gosec // scripts of other users read it
	if err != nil {
		return nil, fmt.Errorf("write the pid file: %w; choose another path with --pid-file", err)
	}
	return &pidFile{path, before}, nil
}

// remove deletes the file if it still has the id of this process.
func (f *pidFile) remove() {
	if f.path != "" && readPid(f.path) == os.Getpid() {
		_ = os.Remove(f.path) // the next start replaces a pid file that remains
	}
}

// giveBack restores the previous content after a failed start, if it names a running process.
func (f *pidFile) giveBack() {
	if pid := parsePid(f.before); pid == 0 || !runs(pid) {
		return
	}
	if readPid(f.path) == os.Getpid() {
		_ = os.WriteFile(f.path, f.before, 0o644) //nolint:gosec // as above; the file was writable a moment ago
	}
}

// runs reports whether a process with this id exists and may get signals of this one.
func runs(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil {
		return false
	}
	defer func() { _ = p.Release() }()
	return runtime.GOOS == "windows" || p.Signal(syscall.Signal(0)) == nil // Windows finds only existing processes
}

func readPid(path string) int {
	text, _ := os.ReadFile(path) // a missing file gives 0
	return parsePid(text)
}

// parsePid returns 0 if the text is not a process id.
func parsePid(text []byte) int {
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil || pid < 0 {
		return 0
	}
	return pid
}
