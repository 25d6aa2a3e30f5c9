package pubsub

import (
	"fmt"
	"io"

	"github.com/eclipse/paho.golang/paho"
	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/internal/clock"
)

// printFlags are the flags of sub that select which messages are printed, and how.
type printFlags struct {
	format                string
	verbose, skipRetained bool
}

func (f *printFlags) register(cmd *cobra.Command) {
	fl := cmd.Flags()
	fl.BoolVarP(&f.verbose, "verbose", "v", false, "print the topic before the payload")
	fl.StringVarP(&f.format, "format", "F", "", "print each message in this `format` (see above); overrides -v")
	fl.BoolVarP(&f.skipRetained, "no-retained", "R", false, "neither print nor count messages with the retain flag")
}

// printer writes messages, one per line. done receives nil after the last requested message, or the error if writing
// failed.
type printer struct {
	out, errOut  io.Writer
	format       messageFormat
	skipRetained bool
	left         int // messages still to print; below 0 = no limit
	done         chan error
}

// newPrinter returns a printer for count messages; 0 means no limit.
func (f *printFlags) newPrinter(cmd *cobra.Command, count int) (*printer, error) {
	text := "%p"
	switch {
	case cmd.Flags().Changed("format"):
		text = f.format
	case f.verbose:
		text = "%t %p"
	}
	format, err := parseFormat(text)
	if err != nil {
		return nil, err
	}
	if count == 0 {
		count = -1
	}
	return &printer{
		out: cmd.OutOrStdout(), errOut: cmd.ErrOrStderr(),
		format: format, skipRetained: f.skipRetained, left: count, done: make(chan error, 1),
	}, nil
}

// print writes one message. Only one goroutine may call it at a time.
func (p *printer) print(m *paho.Publish) {
	if p.left == 0 || p.skipRetained && m.Retain {
		return
	}
	p.left--
	if line, err := p.format.render(m, clock.Now()); err != nil {
		fmt.Fprintf(p.errOut, "madang: %v\n", err)
	} else if _, err := p.out.Write(append(line, '\n')); err != nil {
		p.left = 0
		p.done <- fmt.Errorf("write: %w", err)
		return
	}
	if p.left == 0 {
		p.done <- nil
	}
}
