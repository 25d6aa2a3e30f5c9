package memory

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// limit is an amount of memory, and the setting that it comes from.
type limit struct {
	bytes  int64
	source string
}

func (l *limit) lower(bytes int64, source string) {
	if bytes > 0 && bytes < l.bytes {
		*l = limit{bytes, source}
	}
}

// lowerByCgroups lowers l to the limits of the process's cgroups and their parents, in the root file system given.
// Above memory.high the kernel throttles a process almost to a halt, so that counts as a limit too.
func (l *limit) lowerByCgroups(root fs.FS) error {
	groups, err := readIfExists(root, "proc/self/cgroup")
	for line := range strings.Lines(groups) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(rest, ":")
		mount, files := "sys/fs/cgroup", []string{"memory.max", "memory.high"}
		if slices.Contains(strings.Split(controllers, ","), "memory") {
			mount, files = "sys/fs/cgroup/memory", []string{"memory.limit_in_bytes"}
		} else if controllers != "" {
			continue
		}
		// A container may see the host's path here, and its own cgroup at the mount point. The walk ends there.
		for dir, child := path.Clean("/"+group), ""; dir != child; dir, child = path.Dir(dir), dir {
			for _, file := range files {
				name := path.Join(mount, dir, file)
				text, readErr := readIfExists(root, name)
				err = errors.Join(err, readErr)
				bytes, _ := strconv.ParseInt(strings.TrimSpace(text), 10, 64) // "max" gives 0
				l.lower(bytes, "/"+name)
			}
		}
	}
	return err
}

// lowerByMeminfo lowers l to MemTotal. In a system container such as LXC, the cgroup with the limit is out of sight,
// and sysinfo(2) reports the memory of the host.
func (l *limit) lowerByMeminfo(root fs.FS) error {
	text, err := readIfExists(root, "proc/meminfo")
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == "MemTotal:" {
			kib, _ := strconv.ParseInt(fields[1], 10, 64)
			l.lower(kib<<10, "/proc/meminfo")
		}
	}
	return err
}

// readIfExists returns "" for a file that is missing or that the process may never read.
func readIfExists(root fs.FS, name string) (string, error) {
	b, err := fs.ReadFile(root, name)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return "", nil
	}
	return string(b), err
}
