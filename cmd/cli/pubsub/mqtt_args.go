package pubsub

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

// withFlags returns a RunE function that reads and checks the whole command line, and then calls do.
func (f *clientFlags) withFlags(do func(*cobra.Command) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		stray, err := f.readRemaining(cmd, args)
		if err != nil {
			return err
		}
		if cmd.Flags().Changed("help") {
			return cmd.Help()
		}
		if err := shell.ExactArgs(0)(cmd, stray); err != nil {
			return err
		}
		if err := f.check(); err != nil {
			return err
		}
		if f.debug {
			f.debugOut = &lockedWriter{out: cmd.OutOrStdout()}
			cmd.SetOut(f.debugOut)
		}
		return do(cmd)
	}
}

// readRemaining reads the arguments that the flag parser has left, and returns those that belong to no flag. The parser
// gives -D one argument and stops at the name of the property. So the value of a property may start with a dash.
func (f *clientFlags) readRemaining(cmd *cobra.Command, args []string) (stray []string, err error) {
	for done := 0; len(args) > 0 || done < len(f.propertyPackets); args = cmd.Flags().Args() {
		switch len(f.propertyPackets) - done {
		case 0:
			stray, args = append(stray, args[0]), args[1:]
		case 1:
			f.propertyPackets[done] = strings.ToLower(f.propertyPackets[done])
			if args, err = f.properties.parseProperty(f.propertyPackets[done], args); err != nil {
				return nil, err
			}
			done++
		default:
			return nil, errPropertySyntax
		}
		if err := cmd.Flags().Parse(args); err != nil {
			return nil, explainFlagError(cmd, err)
		}
	}
	return stray, nil
}

const sharedMosquittoFlags = "-A -I -L -S -x --id-prefix --nodelay --proxy --quiet --unix --version " +
	"--capath --cert --ciphers --key --keyform --psk --psk-identity " +
	"--tls-alpn --tls-engine --tls-engine-kpass-sha1 --tls-use-os-certs --tls-version "

// mosquittoFlags lists, by command, the flags that only mosquitto's client has.
var mosquittoFlags = map[string]string{
	"pub": sharedMosquittoFlags + "-c -M --disable-clean-session --repeat --repeat-delay",
	"sub": sharedMosquittoFlags + "-E -M -N -T -U --filter-out --pretty --random-filter --remove-retained " +
		"--retain-as-published --retained-only --unsubscribe",
}

// namedFlagError is an error of the flag parser that names the flag.
type namedFlagError interface {
	error
	GetSpecifiedName() string
	GetSpecifiedShortnames() string
}

// explainFlagError returns an error of the flag parser as a usage error. It recommends mosquitto's client if that has
// the flag.
func explainFlagError(cmd *cobra.Command, err error) error {
	if named, ok := errors.AsType[namedFlagError](err); ok {
		flag := "-" + named.GetSpecifiedName()
		if named.GetSpecifiedShortnames() == "" {
			flag = "-" + flag
		}
		if slices.Contains(strings.Fields(mosquittoFlags[cmd.Name()]), flag) {
			return shell.Usagef("%s is not supported; use mosquitto_%s for this", flag, cmd.Name())
		}
	}
	return shell.Usagef("%w", err)
}
