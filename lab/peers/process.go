//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// stopTime is the time between SIGTERM and SIGKILL.
const stopTime = 15 * time.Second

// errEnded means that a broker ended unexpectedly.
var errEnded = errors.New("the broker ended")

// command prepares a program. It gets SIGTERM when ctx is cancelled, and SIGKILL if it still runs after stopTime or
// if this program dies. It has its own process group, so that Ctrl-C does not reach it directly.
func command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = stopTime
	return cmd
}

// process is a running broker.
type process struct {
	port, pid int
	log       string          // file with its output
	ended     <-chan struct{} // closed when the process has ended
	state     func() string   // describes how the process ended; call it only after ended is closed
	cancel    context.CancelFunc
}

// launch runs a broker at a place whose directory must not exist. The caller must stop the process.
func launch(ctx context.Context, b *broker, at place) (*process, error) {
	port, dir := at.port, at.dir
	if err := os.Mkdir(dir, 0o755); err != nil {
		return nil, err
	}
	if err := handOver(dir, b.owner); err != nil {
		return nil, err
	}
	if b.config != "" {
		if err := os.WriteFile(at.file(), []byte(at.fill(b.config)), 0o644); err != nil {
			return nil, err
		}
		if err := handOver(at.file(), b.owner); err != nil {
			return nil, err
		}
	}
	log, err := os.Create(filepath.Join(dir, "log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	running, cancel := context.WithCancel(ctx)
	cmd := command(running, b.program, at.fillAll(b.args)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, log, log
	cmd.Env = append(cmd.Environ(), b.env...)
	signal := cmp.Or(b.stopSignal, syscall.SIGKILL) // its data is deleted, and a clean stop can take longer than the run
	cmd.SysProcAttr.Credential, cmd.SysProcAttr.Pdeathsig = b.owner, signal
	cmd.Cancel = func() error { return cmd.Process.Signal(signal) }
	if err := cmd.Start(); err != nil {
		cancel()
		return nil, err
	}
	ended := make(chan struct{})
	go func() {
		_ = cmd.Wait() // state contains the result
		close(ended)
	}()
	p := &process{port: port, pid: cmd.Process.Pid, log: log.Name(), ended: ended, cancel: cancel}
	p.state = func() string { return cmd.ProcessState.String() }
	return p, nil
}

// stop stops the broker and waits until it has ended. It may be called more than once.
func (p *process) stop() {
	p.cancel()
	<-p.ended
}

// exitError returns nil while the broker runs. Afterwards it returns an error that wraps errEnded and contains the last
// line of output.
func (p *process) exitError() error {
	select {
	case <-p.ended:
		said, _ := os.ReadFile(p.log)
		return fmt.Errorf("%w (%s): %s", errEnded, p.state(), cmp.Or(lastLine(said), "it printed nothing"))
	default:
		return nil
	}
}

// unprivilegedUser returns the user nobody if this program runs as root, and otherwise nil.
func unprivilegedUser() (*syscall.Credential, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	nobody, err := user.Lookup("nobody")
	if err != nil {
		return nil, fmt.Errorf("find a user for servers that must not run as root: %w", err)
	}
	uid, uidErr := strconv.ParseUint(nobody.Uid, 10, 32)
	gid, gidErr := strconv.ParseUint(nobody.Gid, 10, 32)
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, errors.Join(uidErr, gidErr)
}

// handOver gives a file to owner. It does nothing if owner is nil.
func handOver(file string, owner *syscall.Credential) error {
	if owner == nil {
		return nil
	}
	return os.Lchown(file, int(owner.Uid), int(owner.Gid))
}

// freePorts returns different free ports on loopback.
func freePorts(n int) (ports []int, err error) {
	for range n {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer ln.Close()
		ports = append(ports, ln.Addr().(*net.TCPAddr).Port)
	}
	return ports, nil
}

// lastLine returns the last line that is not empty.
func lastLine(text []byte) string {
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.TrimSpace(lines[len(lines)-1])
}
