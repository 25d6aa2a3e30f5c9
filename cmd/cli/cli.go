// Package cli has the commands of madang: serve, and the tools to manage, test and measure a broker.
package cli

import (
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cmd/cli/pubsub"
	"github.com/madang-chat/madang/cmd/cli/setup"
	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/custom"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/node/config"
)

// lasting are errors that persist until an operator changes something. They end the process with shell.ExitConfig.
var lasting = []error{
	config.ErrInvalid, auth.ErrBadConfig, custom.ErrInvalid, cluster.ErrRemoved, cluster.ErrHadData, cluster.ErrLevel, cluster.ErrDiffers,
	cluster.ErrClone,
}

// Program is the command line of one binary.
type Program struct {
	Version, Commit string      // set by the linker; if empty, they come from the build information in the binary
	Hooks           []any       // of the node; see package custom
	OnNode          func(*Node) // is called before the node starts; may be nil

	// Dial connects commands to nodes and buckets, for tests in simulated time; nil = TCP.
	Dial outbound.Dial

	// Only Main sets these paths, so a test that calls Run touches no file of its user or machine.
	loginFile, installedConfig string
}

// Main executes the arguments of the process, and ends the process with the exit code.
func (p Program) Main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	p.loginFile, p.installedConfig = userLoginFile(), setup.DefaultDir+"/"+setup.ConfigFile
	code := p.Run(ctx, os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// Run executes the program and returns the exit code. Everything that it started has ended by then. A cancelled ctx has
// the same effect as SIGTERM.
func (p Program) Run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	ctx = context.WithValue(ctx, programKey{}, p)
	return shell.Run(ctx, p.newRootCommand(), args, stdin, stdout, stderr, lasting...)
}

type programKey struct{}

// programOf returns the program from the context of a command.
func programOf(ctx context.Context) Program {
	p, _ := ctx.Value(programKey{}).(Program)
	return p
}

// hasInstalledConfig reports whether this machine has the configuration of a node, even one that the user cannot read.
func (p Program) hasInstalledConfig() bool {
	_, err := os.Stat(p.installedConfig)
	return err == nil || os.IsPermission(err)
}

// dialOf returns Program.Dial from the context of a command.
func dialOf(ctx context.Context) outbound.Dial { return programOf(ctx).Dial }

func (p Program) newRootCommand() *cobra.Command {
	root := shell.NewGroup("madang", "An MQTT broker made for chat")
	root.CompletionOptions.HiddenDefaultCmd = true
	root.Version = p.build().String()
	root.SetVersionTemplate("{{.Version}}\n")
	root.AddCommand(
		newInitCommand(), p.newServeCommand(), p.newConfigCommand(), newUserCommand(), p.newAuthCommand(), newTokenCommand(), newRoomCommand(),
		newImportCommand(), newNamespaceCommand(), newClusterCommand(), newClientsCommand(), newTraceCommand(),
		newDeliveryCommand(), newAlertCommand(), newBackupCommand(),
		newRestoreCommand(), newVerifyCommand(), pubsub.NewPubCommand(), pubsub.NewSubCommand(), newBenchCommand(), p.newVersionCommand(),
		newLoginCommand(), newLogoutCommand(), newRetentionCommand(),
	)
	return root
}
