//go:build linux

package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// meter runs scenarios, with one broker at a time.
type meter struct {
	madang   string // path of the program that measures
	dir      string // parent directory for the files of a run
	duration time.Duration
	timeout  time.Duration // limit for one run, including the start of the broker
}

// errTimeout means that a run did not end within its time limit.
var errTimeout = errors.New("no result in time")

// measure starts a broker with an empty directory, runs a scenario and stops the broker. It always removes the
// processes and files of the run. The error is errTimeout, errEnded, an error of the load generator, or the cause of
// ctx.
func (m *meter) measure(ctx context.Context, b *broker, w *row) (*report, error) {
	limit := m.timeout + w.setup
	timed, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	r, err := m.run(timed, b, w)
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil && timed.Err() != nil:
		return nil, fmt.Errorf("%w (%v)", errTimeout, limit)
	}
	return r, err
}

func (m *meter) run(ctx context.Context, b *broker, w *row) (*report, error) {
	dir := filepath.Join(m.dir, "run")
	defer os.RemoveAll(dir)
	switch {
	case w.chat != nil:
		return m.runChat(ctx, b, w, dir)
	case b.name == ours || b.name == previous:
		b = b.with(w.madang...)
	case b.name == kernel && w.routed:
		b = b.with("{dir}/messages", "topics")
	case b.name == kernel && w.synced:
		b = b.with("{dir}/messages")
	}
	d, err := deploy(ctx, b, w, dir)
	if err != nil {
		return nil, err
	}
	defer d.stop()
	cmd := command(ctx, m.madang, m.bench(w, b, d)...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err = cmd.Run()
	// A run that fails because of lost messages still has a report, whose faults stand in the table.
	if err != nil && (stdout.Len() == 0 || ctx.Err() != nil || d.exitError() != nil) {
		return nil, cmp.Or(d.exitError(), errors.New(cmp.Or(errorLine(stderr.String()), err.Error())))
	}
	return parseReport(stdout.Bytes())
}

// errorLine returns the error message of madang: the first line with its name. Other lines may surround it.
func errorLine(stderr string) string {
	for line := range strings.Lines(stderr) {
		if what, ok := strings.CutPrefix(line, "madang: "); ok {
			return strings.TrimSpace(what)
		}
	}
	return lastLine([]byte(stderr))
}

// bench returns the arguments of madang for a row and a running broker.
func (m *meter) bench(w *row, b *broker, d *deployment) []string {
	args := slices.Concat([]string{"bench"}, m.scenario(w), d.flags, []string{"--json"})
	if b.plain {
		args = append(args, "--plain")
	}
	return args
}

// scenario returns the arguments that are equal for every broker.
func (m *meter) scenario(w *row) []string {
	args := slices.Clone(w.args)
	if len(w.rates) > 0 {
		args = append(args, "--rate="+strings.ReplaceAll(strings.Trim(fmt.Sprint(w.rates), "[]"), " ", ","))
	}
	if !w.timed {
		return args
	}
	duration, warmup := m.duration, min(time.Second, m.duration/4)
	if w.steady {
		duration, warmup = max(duration, messengerDuration), messengerWarmup
	}
	return append(args, fmt.Sprintf("-d=%v", duration), fmt.Sprintf("--warmup=%v", warmup))
}
