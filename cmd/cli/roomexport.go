package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/cmd/cli/shell"
)

func newRoomExport(c *apiClient) *cobra.Command {
	return &cobra.Command{
		Use: "export ROOM", Short: "Write a room to stdout as lines of JSON",
		Long: "Write a room to stdout as lines of JSON: settings, entries, files, state, members and read marks. The last line\n" +
			"confirms that the export is complete. `madang room import` creates a room from it.",
		Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			token, err := c.login(cmd.Context(), cmd)
			if err != nil {
				return err
			}
			resp, err := c.open(cmd.Context(), http.MethodGet, roomPath(args[0])+"/export", token, nil)
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			p := &progress{of: "exported", to: cmd.ErrOrStderr()}
			if _, err := io.Copy(io.MultiWriter(cmd.OutOrStdout(), p), resp.Body); err != nil {
				return fmt.Errorf("the export broke off, so the output is incomplete: %w", err)
			}
			if !bytes.HasPrefix(p.last, []byte(`{"end":`)) {
				return errors.New("the export broke off, so the output is incomplete")
			}
			p.done()
			return nil
		},
	}
}

func newRoomImport(c *apiClient) *cobra.Command {
	var file string
	var acceptsLoss bool
	cmd := &cobra.Command{
		Use: "import ROOM", Short: "Create a room from an export on stdin, as an admin",
		Long: "Create a room from an export on stdin, as an admin. The room must not exist. Entries keep their numbers, times and\n" +
			"writers. After an interruption run the command again with the same file: it resumes.\n" +
			"The file can also be the history of another system, which then adds its newer messages to its room.",
		Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			in := cmd.InOrStdin()
			if file != "" {
				f, err := os.Open(file)
				if err != nil {
					return err
				}
				defer f.Close()
				in = f
			} else if c.passwordStdin {
				return shell.Usagef("stdin cannot carry both the password and the export: give --file, or a token")
			}
			token, err := c.login(cmd.Context(), cmd)
			if err != nil {
				return err
			}
			p := &progress{of: "sent", to: cmd.ErrOrStderr()}
			path := importPath(args[0], acceptsLoss)
			resp, err := c.stream(cmd.Context(), http.MethodPost, path, token, "application/x-ndjson", io.TeeReader(in, p))
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			var got transfer.ImportedRoom
			if err := json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)).Decode(&got); err != nil {
				return fmt.Errorf("%s did not answer with JSON: %w", c.server, err)
			}
			if p.done(); got.Retimed > 0 {
				fmt.Fprintf(cmd.ErrOrStderr(), retimedNote, args[0], got.Retimed)
			}
			if len(got.LeftOut) > 0 {
				fmt.Fprintf(cmd.ErrOrStderr(), leftOutNote, args[0], strings.Join(got.LeftOut, ", "))
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s: %d lines imported, %d of them by an earlier attempt\n", args[0], got.Lines, got.Skipped)
			return err
		},
	}
	cmd.Flags().StringVar(&file, "file", "", "`file` to read instead of stdin")
	cmd.Flags().BoolVar(&acceptsLoss, "accept-loss", false, acceptLossUsage)
	return cmd
}

const leftOutNote = "%s: these members were not added: %s. They were deleted since the export, or the history keeps " +
	"its readers. Invite them if they belong to the room.\n"

// progressStep is the number of bytes between two progress lines.
const progressStep = 64 << 20

// progress counts the bytes and lines written to it and prints the counts at intervals.
type progress struct {
	of    string
	to    io.Writer
	bytes int64
	lines int64
	last  []byte // first bytes of the last line
	ended bool   // the last byte was a line end
}

// Write implements io.Writer. It never fails.
func (p *progress) Write(b []byte) (int, error) {
	before := p.bytes
	p.bytes += int64(len(b))
	for _, c := range b {
		if p.ended {
			p.last, p.ended = p.last[:0], false
		}
		if c == '\n' {
			p.lines++
			p.ended = true
		} else if len(p.last) < 16 {
			p.last = append(p.last, c)
		}
	}
	if before/progressStep != p.bytes/progressStep {
		p.done()
	}
	return len(b), nil
}

func (p *progress) done() { fmt.Fprintf(p.to, "%d lines %s, %d MB\n", p.lines, p.of, p.bytes>>20) }
