package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// NoGroup leaves the group of new files as the system sets it.
const NoGroup = -1

const dirMode fs.FileMode = 0o750

// Write creates the files below out, gives them to a group, and calls finish. It replaces no file. If a step or finish
// fails, Write removes all that it has created.
func (p *Plan) Write(out string, group int, finish func() error) (err error) {
	for _, f := range p.files {
		path := filepath.Join(out, f.path)
		if _, err := os.Lstat(path); err == nil {
			return fmt.Errorf("%s exists, and init overwrites nothing; move the old files away, or choose another directory", path)
		}
	}
	w := writer{group: group}
	defer func() {
		if err != nil {
			err = errors.Join(err, w.undo())
		}
	}()
	if p.IsCluster() { // the operator's group must not read the secrets while they wait to be copied
		if err := w.makeDir(out, 0o700); err != nil {
			return err
		}
	}
	for _, f := range p.files {
		if err := w.create(filepath.Join(out, f.path), f); err != nil {
			return err
		}
	}
	return finish()
}

// writer creates files and directories, and remembers them.
type writer struct {
	group   int
	created []string
}

func (w *writer) create(path string, f file) error {
	if err := w.makeDir(filepath.Dir(path), dirMode); err != nil {
		return err
	}
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, forOwner)
	if err != nil {
		return err
	}
	w.created = append(w.created, path)
	_, err = to.Write(f.content)
	return errors.Join(err, w.setAccess(path, f.mode), to.Sync(), to.Close())
}

// makeDir creates a directory and its missing parents. An existing directory keeps its group and mode.
func (w *writer) makeDir(dir string, mode fs.FileMode) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
		return err
	}
	if err := w.makeDir(filepath.Dir(dir), dirMode); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	w.created = append(w.created, dir)
	return w.setAccess(dir, mode)
}

// setAccess sets the group before the mode, so that no other group ever has access. The umask has no effect.
func (w *writer) setAccess(path string, mode fs.FileMode) error {
	if w.group != NoGroup {
		if err := os.Chown(path, -1, w.group); err != nil {
			return err
		}
	}
	return os.Chmod(path, mode)
}

func (w *writer) undo() error {
	var errs []error
	for _, path := range slices.Backward(w.created) {
		errs = append(errs, os.Remove(path))
	}
	return errors.Join(errs...)
}
