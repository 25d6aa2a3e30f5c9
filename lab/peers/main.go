//go:build linux

// Command peers compares Madang with other brokers on this machine. It builds Madang, finds the other brokers and
// runs the same scenarios of madang bench with each. It writes the medians as tables to docs/reference/benchmarks.md.
//
//	main -> find      builds and finds brokers: *broker
//	     -> compare   every row, every run, every broker: measure -> *outcome
//	            measure   deploy, madang bench or package chatload, stop
//	     -> page      tables, between the markers of the document
//
// The program stops all processes that it started, also after Ctrl-C. Only ratios within one comparison are
// meaningful, and only if the machine has no other load.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const tablesFile = "docs/reference/benchmarks.md"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	switch {
	case err == nil:
	case errors.Is(err, flag.ErrHelp):
		os.Exit(2)
	default:
		fmt.Fprintln(os.Stderr, "peers:", err)
		os.Exit(1)
	}
}

// options contains the values of the flags.
type options struct {
	rows              *regexp.Regexp
	runs              int
	duration, timeout time.Duration
	peers             []string
	out, json         string
	madang, previous  string
	hostile           bool
}

func parse(args []string, stderr io.Writer) (*options, error) {
	o := new(options)
	fl := flag.NewFlagSet("peers", flag.ContinueOnError)
	fl.SetOutput(stderr)
	rows := fl.String("rows", "", "measure only rows whose name matches this `regexp`; needs -out -")
	peers := fl.String("peers", strings.Join(peerNames(), ","), "`list` of brokers to compare with madang")
	fl.BoolVar(&o.hostile, "hostile", false, "measure the effect of hostile clients on other clients")
	fl.IntVar(&o.runs, "runs", 3, "`number` of runs, of which the median counts")
	fl.DurationVar(&o.duration, "duration", 10*time.Second, "`time` that is measured in a run")
	fl.DurationVar(&o.timeout, "timeout", 3*time.Minute, "longest `time` of a run, including setup and cleanup")
	fl.StringVar(&o.out, "out", tablesFile, "`file` to write the tables into; - = standard output")
	fl.StringVar(&o.json, "json", "", "`file` for the report of every run, one line of JSON each")
	fl.StringVar(&o.madang, ours, "", "`program` to measure, instead of a new build")
	fl.StringVar(&o.previous, previous, "", "`program` of an earlier madang, which runs in turn; prints a table of the changes")
	if err := fl.Parse(args); err != nil {
		return nil, flag.ErrHelp // fl has printed the error
	}
	var err error
	if o.rows, err = regexp.Compile(*rows); err != nil {
		return nil, fmt.Errorf("-rows: %w", err)
	}
	o.peers = strings.FieldsFunc(*peers, func(r rune) bool { return r == ',' || r == ' ' })
	for _, p := range o.peers {
		if !slices.Contains(peerNames(), p) {
			return nil, fmt.Errorf("-peers: %q is unknown; there are %s", p, strings.Join(peerNames(), ", "))
		}
	}
	switch {
	case fl.NArg() > 0:
		return nil, fmt.Errorf("%q is not a flag; see -help", fl.Arg(0))
	case *rows != "" && o.out != "-":
		return nil, errors.New("-rows needs -out -, because all figures of a page must come from one run")
	case o.runs < 1:
		return nil, errors.New("-runs must be at least 1")
	case o.duration <= 0 || o.timeout <= o.duration:
		return nil, errors.New("-duration must be above 0 and below -timeout")
	}
	return o, nil
}

// run is the whole program.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	o, err := parse(args, stderr)
	if err != nil {
		return err
	}
	groups := rowGroups()
	if o.hostile {
		groups = hostileGroups()
	}
	groups, err = selected(groups, o.rows)
	if err != nil {
		return err
	}
	if err := liftFileLimit(); err != nil {
		return fmt.Errorf("raise the limit of open files: %w", err)
	}
	dir, err := os.MkdirTemp("", "madang-peers-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	c := &comparison{groups: groups, runs: o.runs, journal: io.Discard}
	c.say = func(format string, args ...any) { fmt.Fprintf(stderr, format+"\n", args...) }
	if o.json != "" {
		f, err := os.Create(o.json)
		if err != nil {
			return err
		}
		defer f.Close()
		c.journal = f
	}
	c.say("building and finding the brokers")
	madang, err := builtMadang(ctx, ours, o.madang)
	if err != nil {
		return err
	}
	if c.previous, err = builtMadang(ctx, previous, o.previous); err != nil {
		return err
	}
	if c.brokers, c.missing, err = find(ctx, dir, madang, o.peers); err != nil {
		return err
	}
	for _, err := range c.missing {
		c.say("not measured: %v", err)
	}
	c.meter = meter{madang: c.brokers[0].program, dir: dir, duration: o.duration, timeout: o.timeout}
	if _, err := c.document(o); err != nil { // detect an unusable file before the measurement
		return err
	}
	if err := c.compare(ctx); err != nil {
		return fmt.Errorf("the comparison did not finish, so no table is written: %w", err)
	}
	if c.previous != nil {
		fmt.Fprintln(stdout, c.changes())
	}
	document, err := c.document(o)
	if err != nil {
		return err
	}
	if o.out == "-" {
		_, err := io.WriteString(stdout, document)
		return err
	}
	return os.WriteFile(o.out, []byte(document), 0o644)
}

// document returns the text for the file that -out names.
func (c *comparison) document(o *options) (string, error) {
	day, m := clock.Now().UTC(), thisMachine(c.dir)
	if o.out == "-" {
		return c.page(day, m), nil
	}
	if o.hostile {
		return hostileTables.revised(o.out, c.page(day, m))
	}
	return tables.revised(o.out, c.page(day, m))
}
