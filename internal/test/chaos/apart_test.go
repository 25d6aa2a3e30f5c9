//go:build real && linux

package chaos

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// inside is the environment variable that contains the path of the node's binary. apart sets it for the process it
// starts.
const inside = "MADANG_CHAOS_INSIDE"

// TestMain runs the tests in their own namespaces if they need network namespaces and may create them. The nodes,
// bridges, mounts and routes of a killed test then disappear with the namespaces.
func TestMain(m *testing.M) {
	code := 0
	switch {
	case os.Getenv(inside) != "":
		if err := settle(); err != nil {
			fmt.Fprintln(os.Stderr, "the namespaces of the test:", err)
			os.Exit(1)
		}
		code = m.Run()
	case (rounds > 0 || os.Getenv("MADANG_SOAK") != "") && os.Geteuid() == 0:
		code = apart(m)
	default:
		code = m.Run()
	}
	os.Exit(code)
}

// apart runs this process again in new namespaces, and returns its exit code. Where namespaces are not available, it
// runs the tests here.
func apart(m *testing.M) int {
	file, err := build() // built here, because the new namespace has no network for downloading modules
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	runtime.LockOSThread() // Pdeathsig depends on the thread that starts the process
	defer runtime.UnlockOSThread()
	cmd := exec.Command("/proc/self/exe", os.Args[1:]...)
	cmd.Args[0] = os.Args[0]
	cmd.Env = append(os.Environ(), inside+"="+file)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: unix.CLONE_NEWNET | unix.CLONE_NEWNS | unix.CLONE_NEWPID,
		Pdeathsig:  syscall.SIGKILL,
	}
	if err := cmd.Start(); err != nil {
		fmt.Fprintln(os.Stderr, "no namespaces for the test as a whole:", err)
		return m.Run()
	}
	err = cmd.Wait()
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && exit.ExitCode() > 0 {
		return exit.ExitCode()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

// settle prepares the new namespaces: private mounts, /proc for the new process ids, no named networks, and loopback.
func settle() error {
	return errors.Join(
		unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""),
		unix.Mount("proc", "/proc", "proc", 0, ""),
		os.MkdirAll("/run/netns", 0o755),
		unix.Mount("netns", "/run/netns", "tmpfs", 0, ""),
		run("ip", "link", "set", "lo", "up"),
	)
}
