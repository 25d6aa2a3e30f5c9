package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/textfile"
)

const maxPassword = 64 << 10 // bytes read from stdin; package auth checks the password itself

func newUserCommand() *cobra.Command {
	group := shell.NewGroup("user", "Edit the file with users and passwords, or restore a user's access")
	var f userFile
	sub := func(use, short string, args int, run func(cmd *cobra.Command, args []string) error) *cobra.Command {
		cmd := &cobra.Command{Use: use, Short: short, Args: shell.ExactArgs(args), RunE: run}
		f.register(cmd)
		group.AddCommand(cmd)
		return cmd
	}
	add := sub("add NAME", "Add a user; the password is the first line of stdin", 1, f.add)
	add.Flags().BoolVar(&f.reusesName, "reuse-name", false,
		"accept the name of a removed user; the new user gets their rooms and direct messages")
	sub("passwd NAME", "Change a user's password; it is the first line of stdin", 1, f.passwd)
	sub("del NAME", "Remove a user", 1, f.del)
	sub("list", "List the users", 0, f.list)
	group.AddCommand(newUserRecover())
	return group
}

// userFile are the flags that select the users file.
type userFile struct {
	configFlags
	path       string
	reusesName bool
}

func (f *userFile) register(cmd *cobra.Command) {
	f.configFlags.register(cmd)
	cmd.Flags().StringVar(&f.path, "file", "", "users `file` (default: auth.users_file of the configuration)")
}

// open reads the users file. With create, a missing file counts as empty.
func (f *userFile) open(create bool) (*auth.UsersFile, string, error) {
	path := f.path
	if path == "" {
		c, err := f.load()
		if err != nil {
			return nil, "", err
		}
		if path = c.Auth.UsersFile; path == "" {
			return nil, "", shell.Usagef("no users file: give --file, or --config with auth.users_file")
		}
	}
	u, err := auth.LoadUsersFile(path)
	if create && errors.Is(err, fs.ErrNotExist) {
		return f.create(path), path, nil
	}
	return u, path, err
}

// create returns an empty users file. Its group is that of the data directory, so that the node can read it even if
// root creates it.
func (f *userFile) create(path string) *auth.UsersFile {
	u := auth.NewUsersFile(path)
	if len(f.files) == 0 {
		return u
	}
	if c, err := f.load(); err == nil {
		if _, group, err := ownerOf(c.Node.DataDir); err == nil {
			u.Group = group
		}
	}
	return u
}

func (f *userFile) add(cmd *cobra.Command, args []string) error {
	u, path, err := f.open(true)
	if err != nil {
		return err
	}
	if u.Has(args[0]) {
		return fmt.Errorf("user %q is in %s already; change the password with: madang user passwd", args[0], path)
	}
	if u.WasRemoved(args[0]) && !f.reusesName {
		return fmt.Errorf("user %q was removed from %s, and a new user with this name would get their rooms and direct "+
			"messages; choose another name, or add --reuse-name if it is the same person", args[0], path)
	}
	return f.setPassword(cmd, u, args[0])
}

func (f *userFile) passwd(cmd *cobra.Command, args []string) error {
	u, path, err := f.open(false)
	if err != nil {
		return err
	}
	if !u.Has(args[0]) {
		return fmt.Errorf("user %q is not in %s; add it with: madang user add", args[0], path)
	}
	return f.setPassword(cmd, u, args[0])
}

func (f *userFile) setPassword(cmd *cobra.Command, u *auth.UsersFile, name string) error {
	password, err := readPassword(cmd.Context(), cmd.InOrStdin(), cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	if len(textfile.UTF8(password)) != len(password) || bytes.IndexByte(password, 0) >= 0 {
		return errors.New("the password on stdin is UTF-16 or begins with a byte order mark, and so could not be typed at a login: " +
			"save it as UTF-8 without a mark")
	}
	if err := f.checkLength(cmd, password); err != nil {
		return err
	}
	if err := u.Set(name, password); err != nil {
		return err
	}
	return u.Save()
}

// checkLength applies auth.min_password_length to a password that is typed, or that is meant for a configured node.
// With only --file, a script copies passwords that exist elsewhere, such as those of devices, whatever their length.
func (f *userFile) checkLength(cmd *cobra.Command, password []byte) error {
	in, isFile := cmd.InOrStdin().(*os.File)
	isTyped := isFile && shell.IsTerminal(in)
	if !isTyped && f.path != "" && len(f.files) == 0 && len(f.set) == 0 {
		return nil
	}
	c, err := f.load()
	if err != nil {
		return err
	}
	if least := c.Auth.MinPasswordLength; utf8.RuneCount(password) < least {
		return fmt.Errorf("the password must have at least %d characters (auth.min_password_length)", least)
	}
	return nil
}

func (f *userFile) del(cmd *cobra.Command, args []string) error {
	u, _, err := f.open(false)
	if err != nil {
		return err
	}
	if u.HasFirstPassword(args[0]) {
		fmt.Fprintf(cmd.ErrOrStderr(), "A node that has run has registered %s, who can still log in. Disable the user in the console.\n", args[0])
	}
	if err := u.Remove(args[0]); err != nil {
		return err
	}
	return u.Save()
}

// list prints all readable entries and fails if some lines are invalid.
func (f *userFile) list(cmd *cobra.Command, _ []string) error {
	u, _, err := f.open(false)
	if err != nil {
		return err
	}
	for _, name := range u.List() {
		if _, err := fmt.Fprintln(cmd.OutOrStdout(), name); err != nil {
			return err
		}
	}
	return u.Check()
}

// readPassword returns the first line of in without the line end. On a terminal it prints a prompt and hides the input.
func readPassword(ctx context.Context, in io.Reader, prompt io.Writer) ([]byte, error) {
	line, err := shell.ReadPassword(ctx, in, prompt, maxPassword+1)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("read password: %w", err)
	}
	line = bytes.TrimSuffix(bytes.TrimSuffix(line, []byte("\n")), []byte("\r"))
	switch {
	case len(line) == 0:
		return nil, shell.Usagef("no password on stdin")
	case len(line) > maxPassword:
		return nil, errors.New("the password is too long")
	}
	return line, nil
}
