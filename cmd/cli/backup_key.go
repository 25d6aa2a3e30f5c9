package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/backup"
)

// writeBackupKey creates a file for backup.key_file. It never replaces one, since a backup may need the old key.
func writeBackupKey(out io.Writer, name string) error {
	text, err := backup.NewKey()
	if err != nil {
		return err
	}
	if name == "-" {
		_, err = io.WriteString(out, text)
		return err
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return shell.Usagef("%s exists, and a backup may need it: choose another name", name)
	}
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(name))
	}
	_, err = fmt.Fprintf(out, "wrote %s; keep a copy away from the nodes, since no restore works without it\n", name)
	return err
}
