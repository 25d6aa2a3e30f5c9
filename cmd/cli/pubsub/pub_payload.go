package pubsub

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

const maxLine = 16 << 20 // maximum length of a line of stdin in bytes, like limits.packet

// maxPayload is the maximum size of a file or of stdin in bytes. An MQTT packet holds less than 256 MiB, including the
// topic and the properties.
const maxPayload = 255 << 20

// payloadFlags are the flags of pub that select the source of the payload.
type payloadFlags struct {
	message, file       string
	stdin, lines, empty bool
}

func (f *payloadFlags) register(cmd *cobra.Command) {
	fl := cmd.Flags()
	fl.StringVarP(&f.message, "message", "m", "", "`message` to send")
	fl.StringVarP(&f.file, "file", "f", "", "send the contents of a `file` as one message")
	fl.BoolVarP(&f.stdin, "stdin-file", "s", false, "send all of stdin as one message")
	fl.BoolVarP(&f.lines, "stdin-line", "l", false, "send each line of stdin as a message")
	fl.BoolVarP(&f.empty, "null-message", "n", false, "send an empty message")
}

// count returns the number of selected sources.
func (f *payloadFlags) count(cmd *cobra.Command) (n int) {
	for _, given := range []bool{cmd.Flags().Changed("message"), cmd.Flags().Changed("file"), f.stdin, f.lines, f.empty} {
		n += bit(given)
	}
	return n
}

// read returns the payload of a single message. With -l it reads nothing.
func (f *payloadFlags) read(cmd *cobra.Command) ([]byte, error) {
	switch {
	case f.stdin:
		payload, err := readPayload(shell.Input(cmd.Context(), cmd.InOrStdin()), maxPayload)
		if err == nil && len(payload) == 0 { // with -r, a failed pipeline would delete the retained message
			return nil, errors.New("stdin is empty; use -n to send an empty message")
		}
		return payload, err
	case cmd.Flags().Changed("file"):
		file, err := os.Open(f.file)
		if err != nil {
			return nil, fmt.Errorf("-f: %w", err)
		}
		defer file.Close()
		return readPayload(shell.Input(cmd.Context(), file), maxPayload)
	}
	return []byte(f.message), nil
}

// readPayload reads in to its end. It fails if there are more than limit bytes.
func readPayload(in io.Reader, limit int) ([]byte, error) {
	payload, err := io.ReadAll(io.LimitReader(in, int64(limit)+1))
	if len(payload) > limit {
		return nil, fmt.Errorf("a message must be at most %d bytes", limit)
	}
	return payload, err
}

// eachLine calls do with every line of in, without the line end. It stops when do fails or ctx ends.
func eachLine(ctx context.Context, in io.Reader, do func([]byte) error) error {
	s := bufio.NewScanner(shell.Input(ctx, in))
	s.Buffer(nil, maxLine)
	for n := 1; s.Scan(); n++ {
		if err := do(s.Bytes()); err != nil {
			return fmt.Errorf("line %d: %w", n, err)
		}
	}
	if errors.Is(s.Err(), bufio.ErrTooLong) {
		return fmt.Errorf("a line of stdin is longer than %d bytes", maxLine)
	}
	return s.Err()
}
