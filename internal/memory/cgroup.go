package memory

import (
	"errors"
	"io/fs"
	"path"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/internal/cgroup"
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
	dirs, err := cgroup.Dirs(root, "memory")
	for _, dir := range dirs {
		files := []string{"memory.max", "memory.high"}
		if dir.IsV1 {
			files = []string{"memory.limit_in_bytes"}
		}
		for _, file := range files {
			name := path.Join(dir.Path, file)
			text, readErr := cgroup.ReadIfExists(root, name)
			err = errors.Join(err, readErr)
			bytes, _ := strconv.ParseInt(strings.TrimSpace(text), 10, 64) // "max" gives 0
			l.lower(bytes, "/"+name)
		}
	}
	return err
}

// lowerByMeminfo lowers l to MemTotal. In a system container such as LXC, the cgroup with the limit is out of sight,
// and sysinfo(2) reports the memory of the host.
func (l *limit) lowerByMeminfo(root fs.FS) error {
	text, err := cgroup.ReadIfExists(root, "proc/meminfo")
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[0] == "MemTotal:" {
			kib, _ := strconv.ParseInt(fields[1], 10, 64)
			l.lower(kib<<10, "/proc/meminfo")
		}
	}
	return err
}
