// Package cgroup reads the limits that Linux control groups set for this process. On other systems it finds none.
package cgroup

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Dir is the directory of a cgroup, relative to the root of the file system.
type Dir struct {
	Path string
	IsV1 bool
}

// Dirs returns the process's cgroups that can have a controller, such as "memory", and all their parents.
func Dirs(root fs.FS, controller string) (dirs []Dir, err error) {
	groups, err := ReadIfExists(root, "proc/self/cgroup")
	for line := range strings.Lines(groups) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(rest, ":")
		mount, isV1 := "sys/fs/cgroup", controllers != ""
		if isV1 {
			if !slices.Contains(strings.Split(controllers, ","), controller) {
				continue
			}
			mount = path.Join(mount, controller)
		}
		// A container may see the host's path here, and its own cgroup at the mount point. The walk ends there.
		for dir, child := path.Clean("/"+group), ""; dir != child; dir, child = path.Dir(dir), dir {
			dirs = append(dirs, Dir{path.Join(mount, dir), isV1})
		}
	}
	return dirs, err
}

// Cores returns the lowest CPU limit in cores, or 0 if there is none that the process can read.
func Cores(root fs.FS) (cores float64) {
	dirs, _ := Dirs(root, "cpu")
	for _, d := range dirs {
		number := func(text string) float64 {
			n, _ := strconv.ParseFloat(strings.TrimSpace(text), 64) // "max" gives 0
			return n
		}
		read := func(file string) string {
			text, _ := ReadIfExists(root, path.Join(d.Path, file))
			return text
		}
		quota, period, _ := strings.Cut(read("cpu.max"), " ")
		if d.IsV1 {
			quota, period = read("cpu.cfs_quota_us"), read("cpu.cfs_period_us")
		}
		limit := number(quota) / max(number(period), 1)
		if limit > 0 && (cores == 0 || limit < cores) {
			cores = limit
		}
	}
	return cores
}

// ReadIfExists returns "" for a file that is missing or that the process may never read.
func ReadIfExists(root fs.FS, name string) (string, error) {
	b, err := fs.ReadFile(root, name)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return "", nil
	}
	return string(b), err
}
