package shell

import (
	"fmt"
	"io"
	"os"
	"strings"
)

const barWidth = 25

// Bar shows the progress of a command: as a bar in a terminal, and elsewhere as a line for each fifth.
type Bar struct {
	to         io.Writer
	isTerminal bool
	isShown    bool
	label      string
	step       int
}

// NewBar returns a bar that is not shown yet.
func NewBar(to io.Writer) *Bar {
	file, isFile := to.(*os.File)
	return &Bar{to: to, isTerminal: isFile && IsTerminal(file)}
}

// Show updates the bar. It is cheap while the shown share stays the same.
func (b *Bar) Show(label string, done, total int) {
	percent := 100 * done / max(total, 1)
	step := percent
	if !b.isTerminal {
		step /= 20
	}
	if label == b.label && step == b.step {
		return
	}
	if b.label, b.step, b.isShown = label, step, b.isTerminal; b.isTerminal {
		fmt.Fprintf(b.to, "\r\x1b[K%s [%-*s] %d of %d", label, barWidth, strings.Repeat("#", percent*barWidth/100), done, total)
	} else {
		fmt.Fprintf(b.to, "%s: %d of %d\n", label, done, total)
	}
}

// Clear removes the bar, before other output.
func (b *Bar) Clear() {
	if b.isShown {
		fmt.Fprint(b.to, "\r\x1b[K")
		b.isShown, b.label = false, ""
	}
}
