package cgroup

import (
	"testing"
	"testing/fstest"
)

func TestCores(t *testing.T) {
	const v1, v2 = "sys/fs/cgroup/cpu/", "sys/fs/cgroup/"
	for name, c := range map[string]struct {
		groups string
		files  map[string]string
		want   float64
	}{
		"no cgroups": {"", nil, 0},
		"no limit":   {"0::/\n", map[string]string{v2 + "cpu.max": "max 100000\n"}, 0},
		"a container that sees the host's path": {
			"0::/pods/a\n", map[string]string{v2 + "cpu.max": "25000 100000\n"}, 0.25,
		},
		"a parent with less": {
			"0::/a/b\n", map[string]string{v2 + "a/b/cpu.max": "400000 100000\n", v2 + "a/cpu.max": "5000 10000\n"}, 0.5,
		},
		"version 1": {"4:cpu,cpuacct:/a\n3:cpuset:/\n", map[string]string{
			v1 + "a/cpu.cfs_quota_us": "150000\n", v1 + "a/cpu.cfs_period_us": "100000\n",
			v1 + "cpu.cfs_quota_us": "-1\n", v1 + "cpu.cfs_period_us": "100000\n",
		}, 1.5},
	} {
		root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(c.groups)}}
		for file, text := range c.files {
			root[file] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := Cores(root); got != c.want {
			t.Errorf("%s: %v cores, want %v", name, got, c.want)
		}
	}
}
