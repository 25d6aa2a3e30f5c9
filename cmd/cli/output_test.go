package cli

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"time"
)

// patience is how long a test waits for an event that must happen.
const patience = time.Minute

// nodeArgs returns the arguments of serve for a node with its data in dir and free ports.
func nodeArgs(dir string, more ...string) []string {
	return append([]string{
		"serve", "--data-dir", dir, "--set", "node.name=one", "--set", "listeners.mqtt.bind=127.0.0.1:0",
		"--set", "listeners.web.bind=127.0.0.1:0", "--set", "listeners.ops.bind=127.0.0.1:0",
	}, more...)
}

// output collects the output of a process, so that a test can wait for it.
type output struct {
	mu      sync.Mutex
	text    bytes.Buffer
	changed chan struct{} // closed at every change
}

func newOutput() *output { return &output{changed: make(chan struct{})} }

// Write implements io.Writer for os/exec.
func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	n, err := o.text.Write(p)
	o.mu.Unlock()
	o.wake()
	return n, err
}

func (o *output) wake() {
	o.mu.Lock()
	defer o.mu.Unlock()
	close(o.changed)
	o.changed = make(chan struct{})
}

// String returns everything written so far.
func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

// forget drops the collected output.
func (o *output) forget() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.text.Reset()
}

// until waits until the output satisfies enough, and returns it. It stops when done is closed.
func (o *output) until(done <-chan struct{}, enough func(string) bool) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for {
		o.mu.Lock()
		text, changed := o.text.String(), o.changed
		o.mu.Unlock()
		if enough(text) {
			return text, nil
		}
		select {
		case <-done: // there will be no more output
			if text = o.String(); enough(text) {
				return text, nil
			}
			return text, errors.New("the process has ended")
		case <-changed:
		case <-ctx.Done():
			return text, ctx.Err()
		}
	}
}
