package cli

import (
	"cmp"
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/version"
)

// build identifies the version of Madang in this program.
type build struct {
	version, commit string
	modified        bool
}

// module is the path of Madang's Go module.
const module = "github.com/madang-chat/madang"

// pseudoVersion matches the version that Go gives to a commit without a tag.
var pseudoVersion = regexp.MustCompile(`(\d{14})-([0-9a-f]{12})$`)

func (p Program) build() build {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	return p.buildOf(info)
}

// buildOf returns Madang's version. In a program that embeds Madang, the main module and its commit are the program's.
// Only a build of the release's tag has the bare number; scripts/version.sh gives packages the same suffixes.
func (p Program) buildOf(info *debug.BuildInfo) build {
	b := build{version: p.Version, commit: p.Commit}
	own, commitTime := &debug.Module{}, ""
	if info.Main.Path == module {
		own = &info.Main
		for _, s := range info.Settings {
			switch s.Key {
			case "vcs.revision":
				b.commit = cmp.Or(b.commit, s.Value)
			case "vcs.time":
				commitTime = strings.NewReplacer("-", "", "T", "", ":", "", "Z", "").Replace(s.Value)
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
	if m := pseudoVersion.FindStringSubmatch(own.Version); m != nil { // go install records no vcs settings
		commitTime, b.commit = m[1], cmp.Or(b.commit, m[2])
	}
	b.commit = cmp.Or(b.commit, "unknown")
	suffix := "+" + commitTime + "." + b.shortCommit()
	switch {
	case own.Version == "v"+version.Release:
		suffix = ""
	case commitTime == "":
		suffix = "+unknown"
	case b.modified:
		suffix += ".dirty"
	}
	b.version = cmp.Or(b.version, version.Release+suffix)
	return b
}

func (b build) shortCommit() string { return b.commit[:min(12, len(b.commit))] }

func (b build) String() string {
	c := b.shortCommit()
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
