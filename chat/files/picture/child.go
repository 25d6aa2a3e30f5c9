package picture

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// childCommand is the first argument of a child. The shape and the type of the picture follow.
	childCommand = "madang-decode-picture"
	// ChildMemory is the most bytes that one decoder may take.
	ChildMemory = 512 << 20
	// orphanTimeout ends a child whose node was killed.
	orphanTimeout = 2 * childTimeout
	memoryPeriod  = 10 * time.Millisecond
)

// init turns the process into a child before main begins. A program that calls madang.Start has its own main, which
// knows nothing of this command.
func init() {
	if len(os.Args) == 4 && os.Args[1] == childCommand {
		if err := serveChild(shape(os.Args[2]), os.Args[3]); err != nil {
			exitChild(err)
		}
		os.Exit(0)
	}
}

func exitChild(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}

// serveChild reads a picture from the standard input, and writes the answer to the standard output.
func serveChild(s shape, contentType string) error {
	runtime.GOMAXPROCS(1)
	debug.SetMemoryLimit(ChildMemory * 3 / 4) // collect garbage before the hard limit is reached
	if err := limitMemory(); err != nil {
		return fmt.Errorf("cannot limit the memory: %w", err)
	}
	go watchLimits()
	vipsProgram = os.Getenv(vipsVariable)
	p, err := render(os.Stdin, contentType, s)
	a := answer{Preview: p}
	if err != nil {
		a = answer{Error: err.Error(), Damaged: errors.Is(err, ErrDamaged)}
	}
	line, err := json.Marshal(a)
	if err != nil {
		return err
	}
	_, err = fmt.Printf("\n%s", line)
	return err
}

// watchLimits ends the child when it has run too long or holds too much memory. Only on Linux does the kernel limit the
// memory too.
func watchLimits() {
	deadline := time.After(orphanTimeout)
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	for tick := time.Tick(memoryPeriod); ; {
		select {
		case <-deadline:
			exitChild(errors.New("out of time"))
		case <-tick:
			metrics.Read(heap)
			if heap[0].Value.Uint64() > ChildMemory {
				exitChild(errors.New("out of memory"))
			}
		}
	}
}
