package picture

import (
	"os"
	"os/exec"
	"runtime/debug"
	"slices"
	"syscall"
)

// ownProgram returns a path of the running binary. It stays valid when an upgrade replaces the file.
func ownProgram() (string, error) { return "/proc/self/exe", nil }

// endWithParent makes the kernel kill a command when its parent ends. The child calls it from its main thread.
func endWithParent(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }

// limitMemory makes allocations above ChildMemory fail. The systemd unit allows prlimit64, which Setrlimit calls.
func limitMemory() error {
	// If the machine runs out of memory, the kernel should end this process rather than the node.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0)

	if hasRaceDetector() { // it maps several times the memory that the program uses
		return nil
	}
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_DATA, &limit); err != nil {
		return err
	}
	lower := min(limit.Cur, ChildMemory)
	return syscall.Setrlimit(syscall.RLIMIT_DATA, &syscall.Rlimit{Cur: lower, Max: lower})
}

func hasRaceDetector() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}
