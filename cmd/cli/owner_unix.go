//go:build unix

package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

// ownerOf returns the user and group that own dir. If dir does not exist, it returns the owner of the nearest existing
// parent.
func ownerOf(dir string) (uid, gid int, err error) {
	dir, err = filepath.Abs(dir)
	if err != nil {
		return 0, 0, err
	}
	info, err := os.Stat(dir)
	for errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		info, err = os.Stat(dir)
	}
	if err != nil {
		return 0, 0, err
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return os.Geteuid(), os.Getegid(), nil
	}
	return int(st.Uid), int(st.Gid), nil
}

// warnRoot logs a warning when root runs a node on the data of another user. That user could not open the new files
// afterwards.
func warnRoot(dir string, log *slog.Logger) {
	if uid, _, err := ownerOf(dir); err == nil && uid != 0 && os.Geteuid() == 0 {
		log.Warn("root runs this node, and the owner of the data directory cannot open what it writes: run it as that user (sudo -u)",
			"data_dir", dir, "owner", uid)
	}
}

// actAsOwner changes the user of a root process to the owner of the data directory. Otherwise the files that a repair
// writes would belong to root, and the service could not open them. The change cannot be undone.
func actAsOwner(dir string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	uid, gid, err := ownerOf(dir)
	if err != nil || uid == 0 {
		return err
	}
	if err := errors.Join(syscall.Setgroups(groupsOf(uid, gid)), syscall.Setgid(gid), syscall.Setuid(uid)); err != nil {
		return fmt.Errorf("act as user %d, who owns %s: %w; run this as that user (sudo -u)", uid, dir, err)
	}
	return nil
}

// groupsOf returns gid and the other groups of a user, such as ssl-cert. systemd gives the service these groups too.
func groupsOf(uid, gid int) []int {
	groups := []int{gid}
	owner, err := user.LookupId(strconv.Itoa(uid))
	if err != nil {
		return groups
	}
	ids, _ := owner.GroupIds() // After an error the user has only gid.
	for _, id := range ids {
		if group, err := strconv.Atoi(id); err == nil {
			groups = append(groups, group)
		}
	}
	return groups
}
