//go:build real

package stock

import (
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
)

// java returns the command that starts a JVM with little processor time.
func java(classPath, mainClass string) []string {
	return []string{"java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx512m", "-cp", classPath, mainClass}
}

// program is a process that reads one command per line, and prints one event per line.
type program struct {
	stdin          io.Writer
	stdout, stderr process.Output
	exited         chan struct{}
	kill           func()             // returns when the process has ended
	searches       map[string]*search // by prefix
}

// search has the events that were found in the first bytes of the output.
type search struct {
	offset int
	found  []string
}

// startProgram starts a program. The end of the test kills it, and a failed test prints the end of its output.
func startProgram(t testing.TB, command ...string) *program {
	t.Helper()
	p := &program{exited: make(chan struct{}), searches: map[string]*search{}}
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = &p.stdout, &p.stderr
	var err error
	if p.stdin, err = cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: run make test-clients", err)
	}
	go func() {
		_ = cmd.Wait()
		close(p.exited)
	}()
	p.kill = func() {
		_ = cmd.Process.Kill()
		<-p.exited
	}
	t.Cleanup(func() {
		p.kill()
		if t.Failed() {
			t.Logf("%s printed:\n%s\nand as errors:\n%s", command[0], tail(p.stdout.String()), tail(p.stderr.String()))
		}
	})
	return p
}

func tail(text string) string { return text[max(0, len(text)-4000):] }

// send gives the program a command.
func (p *program) send(t testing.TB, words ...any) {
	t.Helper()
	if _, err := fmt.Fprintln(p.stdin, words...); err != nil {
		t.Fatal(err)
	}
}

// events returns the rest of each complete line that begins with prefix.
func (p *program) events(prefix string) []string {
	s := p.searches[prefix]
	if s == nil {
		s = new(search)
		p.searches[prefix] = s
	}
	for line := range strings.Lines(p.stdout.From(s.offset)) {
		if !strings.HasSuffix(line, "\n") {
			break
		}
		s.offset += len(line)
		if rest, ok := strings.CutPrefix(line, prefix); ok {
			s.found = append(s.found, strings.TrimSpace(rest))
		}
	}
	return slices.Clip(s.found)
}
