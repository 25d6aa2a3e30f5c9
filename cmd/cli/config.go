package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/hooks/custom"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/config"
)

// configFlags are the flags of every command that reads a configuration.
type configFlags struct {
	files   []string
	dev     bool
	set     []string
	dataDir string
	pidFile string

	hooks []any // of the program; a login hook counts as authentication
}

func (f *configFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.files, "config", nil, "configuration `file` (YAML); a second one overrides the first")
	cmd.Flags().BoolVar(&f.dev, "dev", false, "defaults for development: accept any login, only from this machine")
	cmd.Flags().StringArrayVar(&f.set, "set", nil, "set one `key=value`; can be repeated")
}

// registerServe adds the short flags for commands that work with a node's data.
func (f *configFlags) registerServe(cmd *cobra.Command) {
	f.register(cmd)
	cmd.Flags().StringVar(&f.dataDir, "data-dir", "", "`directory` of the node's data (node.data_dir)")
	cmd.Flags().StringVar(&f.pidFile, "pid-file", "", "`file` for the process id (node.pid_file)")
}

// load reads the configuration. A reload calls it again.
func (f *configFlags) load() (*config.Config, error) { return loadWithHooks(f.options(), f.hooks) }

func (f *configFlags) options() config.Options {
	o := config.Options{More: f.files, Env: os.Environ(), Dev: f.dev, Set: f.set}
	if f.dataDir != "" {
		o.Flags = append(o.Flags, config.Option{Flag: "--data-dir", Key: "node.data_dir", Value: f.dataDir})
	}
	if f.pidFile != "" {
		o.Flags = append(o.Flags, config.Option{Flag: "--pid-file", Key: "node.pid_file", Value: f.pidFile})
	}
	return o
}

// loadWithHooks checks the hooks of the program, and reads the configuration for a node that has them. If a value is
// malformed, the error also lists all other faults, so that one run names them all.
func loadWithHooks(o config.Options, hooks []any) (*config.Config, error) {
	h, err := custom.New(hooks, nil)
	if err != nil {
		return nil, err
	}
	o.HasLoginHook = h.Login != nil
	c, err := config.LoadPartly(o)
	if c == nil {
		return nil, err
	}
	if err != nil {
		return nil, errors.Join(err, app.Check(app.EffectiveConfig(c)))
	}
	return app.EffectiveConfig(c), nil
}

// loadValid is like load, but also checks that a node can run with the configuration and its files.
func (f *configFlags) loadValid() (*config.Config, error) {
	c, err := f.load()
	if err != nil {
		return nil, err
	}
	if err := app.Check(c); err != nil {
		return nil, err
	}
	return c, nil
}

// writeWarnings writes the faults that do not keep a node from running.
func writeWarnings(w io.Writer, c *config.Config) error {
	warnings, err := app.Warnings(c)
	for _, text := range warnings {
		if _, err := fmt.Fprintln(w, "madang: warning:", text); err != nil {
			return err
		}
	}
	return err
}

func (p Program) newConfigCommand() *cobra.Command {
	f := configFlags{hooks: p.Hooks}
	var keys, check bool
	cmd := &cobra.Command{
		Use:   "config",
		Short: "Print every configuration key with its value and source",
		Long: "Print every configuration key with its value and source, then check the configuration as serve does.\n" +
			"The exit code is 78 if serve would refuse it.\n" +
			"--check without other flags or keys in the environment reads /etc/madang/madang.yaml, if that exists.\n" +
			"If root runs --check, it reads keys and certificates as the owner of the data directory.",
		Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if keys {
				return config.WriteKeys(cmd.OutOrStdout())
			}
			if check {
				return p.checkConfig(cmd, f)
			}
			c, err := f.load()
			if err != nil {
				return err
			}
			if err := config.WriteValues(cmd.OutOrStdout(), c); err != nil {
				return err
			}
			return cmp.Or(app.Check(c), writeWarnings(cmd.ErrOrStderr(), c))
		},
	}
	f.registerServe(cmd)
	cmd.Flags().BoolVar(&keys, "keys", false, "print all keys with type, default and description")
	cmd.Flags().BoolVar(&check, "check", false, "print only errors and warnings, and on a terminal the checked file")
	return cmd
}

// checkConfig checks a configuration as the user of the service. On a terminal it prints which file it has read.
func (p Program) checkConfig(cmd *cobra.Command, f configFlags) error {
	c, err := f.load()
	if err == nil && cmd.Flags().NFlag() == 1 && !hasKeysFromEnv(c) && p.hasInstalledConfig() {
		f.files = []string{p.installedConfig}
		c, err = f.load()
	}
	if err != nil {
		return err
	}
	faults := cmp.Or(app.Check(c), writeWarnings(cmd.ErrOrStderr(), c))
	if err := cmp.Or(checkAsOwner(cmd.ErrOrStderr(), c, f.files, faults), faults); err != nil {
		return err
	}
	if out, isFile := cmd.OutOrStdout().(*os.File); !isFile || !shell.IsTerminal(out) {
		return nil // cron mails any output, and scripts take it for a fault
	}
	result := strings.Join(f.files, " with ") + " is valid"
	if len(f.files) == 0 {
		result = "the defaults, flags and variables are valid; no file was read, since --config names none"
	}
	_, err = fmt.Fprintln(cmd.OutOrStdout(), result)
	return err
}

func hasKeysFromEnv(c *config.Config) bool {
	return slices.ContainsFunc(config.Keys(), func(k *config.Key) bool { return c.Source(k.Name).Layer == config.Env })
}

// checkAsOwner repeats root's check as the owner of the data directory, since root can read files that the node cannot.
// An unreadable configuration is only a warning, because it may be a draft in root's own directory.
// It returns no error if the owner finds only the faults ofRoot.
func checkAsOwner(warnings io.Writer, c *config.Config, files []string, ofRoot error) error {
	if dir, _ := os.Stat(c.Node.DataDir); dir == nil || os.Geteuid() != 0 {
		return nil
	}
	if err := actAsOwner(c.Node.DataDir); err != nil {
		return err
	}
	remedy := fmt.Sprintf("the node runs as user %d, who owns %s; give its files the group %d and mode 0640",
		os.Geteuid(), c.Node.DataDir, os.Getegid())
	for _, file := range files {
		if _, err := os.ReadFile(file); os.IsPermission(err) {
			fmt.Fprintf(warnings, "madang: warning: %v: %s\n", err, remedy)
		}
	}
	if err := app.Check(c); err != nil && (ofRoot == nil || err.Error() != ofRoot.Error()) {
		return fmt.Errorf("%w\n%s", err, remedy)
	}
	return nil
}
