//go:build unix

package auth

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// keepOwner gives tmp the owner of the file that it will replace, so that the broker can still read a file edited by
// root. Without the right to do so, the file belongs to the user who edits it.
func keepOwner(tmp *os.File, old fs.FileInfo) {
	if st, ok := old.Sys().(*syscall.Stat_t); ok {
		_ = tmp.Chown(int(st.Uid), int(st.Gid)) // best effort: only root may do this
	}
}

// inheritOwner returns the mode of a new file. If root creates the file, it gets the owner and group of its folder, so
// that the broker can read it. In a folder of the group root it gets the given group.
func inheritOwner(tmp *os.File, group int) fs.FileMode {
	const private, shared fs.FileMode = 0o600, 0o640
	folder, err := os.Stat(filepath.Dir(tmp.Name()))
	if err != nil || os.Geteuid() != 0 {
		return private
	}
	st, ok := folder.Sys().(*syscall.Stat_t)
	if !ok {
		return private
	}
	if st.Gid != 0 {
		group = int(st.Gid)
	}
	if tmp.Chown(int(st.Uid), group) != nil || st.Uid != 0 || group == 0 {
		return private
	}
	return shared
}
