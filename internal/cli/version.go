package cli

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/internal/cli/shell"
)

// build identifies the version of this program.
type build struct {
	version, commit string
	modified        bool
}

func (p Program) build() build {
	b := build{version: p.Version, commit: p.Commit}
	info, ok := debug.ReadBuildInfo()
	if ok {
		if v := info.Main.Version; v != "" && v != "(devel)" {
			b.version = cmp.Or(b.version, v)
		}
		for _, s := range info.Settings {
			switch s.Key {
			case "vcs.revision":
				b.commit = cmp.Or(b.commit, s.Value)
			case "vcs.modified":
				b.modified = s.Value == "true"
			}
		}
	}
	b.version = cmp.Or(b.version, "devel")
	b.commit = cmp.Or(b.commit, "unknown")
	return b
}

func (b build) String() string {
	c := b.commit[:min(12, len(b.commit))]
	if b.modified {
		c += "+changes"
	}
	return fmt.Sprintf("madang %s (commit %s, %s %s/%s)", b.version, c, runtime.Version(), runtime.GOOS, runtime.GOARCH)
}

func (p Program) newVersionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print version, commit and Go version",
		Args:  shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprintln(cmd.OutOrStdout(), p.build())
			return err
		},
	}
}
