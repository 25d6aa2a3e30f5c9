package cli

import (
	"cmp"
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/internal/cli/shell"
)

// build identifies the version of Madang in this program.
type build struct {
	version, commit string
	modified        bool
}

// module is the path of Madang's Go module.
const module = "github.com/madang-chat/madang"

// pseudoVersion matches the version that Go gives to a commit without a tag.
var pseudoVersion = regexp.MustCompile(`\d{14}-([0-9a-f]{12})$`)

func (p Program) build() build {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return p.buildOf(info)
}

// buildOf returns Madang's version. In a program that embeds Madang, the main module and its commit are the program's.
func (p Program) buildOf(info *debug.BuildInfo) build {
	b := build{version: p.Version, commit: p.Commit}
	own := &debug.Module{}
	if info.Main.Path == module {
		own = &info.Main
		for _, s := range info.Settings {
			switch s.Key {
			case "vcs.revision":
				b.commit = cmp.Or(b.commit, s.Value)
			case "vcs.modified":
				b.modified = s.Value == "true"
			}
		}
	}
	for _, dep := range info.Deps {
		if dep.Path == module {
			own = cmp.Or(dep.Replace, dep)
		}
	}
	if own.Version != "(devel)" {
		b.version = cmp.Or(b.version, own.Version)
	}
	if m := pseudoVersion.FindStringSubmatch(own.Version); m != nil { // go install records no vcs settings
		b.commit = cmp.Or(b.commit, m[1])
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
