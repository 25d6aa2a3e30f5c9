package picture

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"time"
)

const (
	childTimeout = 10 * time.Second

	// maxAnswerBytes has room for a PNG of 800 by 800 pixels of noise, in base64.
	maxAnswerBytes = 4 << 20
	maxReasonBytes = 200
)

// ErrUnsupported means that files of this type get no preview.
var ErrUnsupported = errors.New("the file is not a JPEG, PNG, GIF or WebP")

// Preview describes a picture and has its thumbnail.
type Preview struct {
	Width, Height int // of the upright original
	Blurhash      string
	Type          string // of Thumb: image/jpeg, or image/png if it has transparency
	Thumb         []byte
}

// Config has the settings of a Maker. The zero value suits a node.
type Config struct {
	// InProcess decodes in the calling goroutine, without limits of time and memory. It is for tests in simulated time.
	InProcess bool
	// Timeout ends a child; 0 = 10 s.
	Timeout time.Duration
	// Vips is the path of libvips' command; "" = none. A child uses it for HEIF, huge pictures and colour profiles.
	Vips string
}

// Maker makes previews in child processes, so that a faulty decoder cannot end the node. It has no goroutine and no
// child between calls, and is safe for concurrent use. The caller limits the calls that run at once.
type Maker struct {
	config Config
}

// NewMaker returns a Maker.
func NewMaker(c Config) *Maker {
	c.Timeout = cmp.Or(c.Timeout, childTimeout)
	return &Maker{config: c}
}

// Decodes reports whether files of a type get a preview.
func (m *Maker) Decodes(contentType string) bool {
	return HasPreview(contentType) || m.config.Vips != "" && !m.config.InProcess && slices.Contains(vipsTypes, contentType)
}

// Preview returns the first frame of a picture, upright and reduced to at most the pixels of 800 by 800. After an
// error the file has no preview. src should be a file: the call does not return while a Read blocks.
func (m *Maker) Preview(ctx context.Context, src io.Reader, contentType string) (Preview, error) {
	return m.run(ctx, src, contentType, whole)
}

// Square is like Preview, but returns the square in the centre of the picture, with at most 256 pixels on a side.
func (m *Maker) Square(ctx context.Context, src io.Reader, contentType string) (Preview, error) {
	return m.run(ctx, src, contentType, square)
}

func (m *Maker) run(ctx context.Context, src io.Reader, contentType string, s shape) (Preview, error) {
	if !m.Decodes(contentType) {
		return Preview{}, ErrUnsupported
	}
	if m.config.InProcess {
		return render(src, contentType, s)
	}
	return m.runChild(ctx, src, contentType, s)
}

// runChild returns after the child has ended and was waited for.
func (m *Maker) runChild(ctx context.Context, src io.Reader, contentType string, s shape) (Preview, error) {
	program, err := ownProgram()
	if err != nil {
		return Preview{}, fmt.Errorf("cannot find the program that decodes pictures: %w", err)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, m.config.Timeout, fmt.Errorf("the picture was not decoded within %v", m.config.Timeout))
	defer cancel()
	answer, reason := &headWriter{limit: maxAnswerBytes}, &headWriter{limit: maxReasonBytes}
	cmd := exec.CommandContext(ctx, program, childCommand, string(s), contentType)
	cmd.Args[0] = "madang"
	cmd.Env = []string{} // the environment of the node may hold secrets
	if m.config.Vips != "" {
		cmd.Env = append(cmd.Env, vipsVariable+"="+m.config.Vips)
	}
	cmd.Stdin, cmd.Stdout, cmd.Stderr = src, answer, reason
	err = cmd.Run()
	switch {
	case err == nil:
		return parseAnswer(answer.head)
	case ctx.Err() != nil:
		return Preview{}, context.Cause(ctx)
	}
	// The Go runtime reports a refused allocation in several ways, also as SIGSEGV.
	if line, _, _ := bytes.Cut(reason.head, []byte("\n")); len(line) > 0 {
		return Preview{}, fmt.Errorf("the picture is damaged or needs more than %d MiB of memory; its decoder ended with %q (%w)",
			ChildMemory>>20, line, err)
	}
	return Preview{}, fmt.Errorf("the decoder of pictures failed: %w", err)
}

// answer is the last line that the child writes. Packages of a Go program may have written other lines at its start.
type answer struct {
	Preview
	Error   string
	Damaged bool
}

// childError is an error that render returned in the child.
type childError struct {
	text      string
	isDamaged bool
}

func (e childError) Error() string { return e.text }

func (e childError) Is(target error) bool { return e.isDamaged && target == ErrDamaged }

func parseAnswer(output []byte) (Preview, error) {
	var a answer
	if err := json.Unmarshal(output[bytes.LastIndexByte(output, '\n')+1:], &a); err != nil {
		return Preview{}, fmt.Errorf("the decoder of pictures gave no valid answer: %w", err)
	}
	if a.Error != "" {
		return Preview{}, childError{a.Error, a.Damaged}
	}
	if a.Type != typeJPEG && a.Type != typePNG || min(a.Width, a.Height, len(a.Thumb)) < 1 {
		return Preview{}, errors.New("the decoder of pictures gave no thumbnail")
	}
	return a.Preview, nil
}

// headWriter keeps the first bytes that are written to it, and drops the rest.
type headWriter struct {
	limit int
	head  []byte
}

func (w *headWriter) Write(p []byte) (int, error) {
	w.head = append(w.head, p[:min(len(p), w.limit-len(w.head))]...)
	return len(p), nil
}
