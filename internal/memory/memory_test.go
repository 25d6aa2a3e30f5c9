package memory

import (
	"errors"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/fstest"
)

func TestMemoryLimitLowersTheTotal(t *testing.T) {
	half := Total() / 2
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(half))
	if got := Total(); got != half || half < 64<<20 {
		t.Errorf("the node has %d bytes with a limit of %d", got, half)
	}
}

func TestDefaultLimit(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	lowest, _ := systemLimit()
	system := lowest.bytes
	for _, c := range []struct {
		env                string
		own, budget, total int64
	}{
		{"", unlimited, system / 4 * 3, system},
		{"", 2 * system, system / 4 * 3, system},
		{"", system - 1, system - 1, system - 1},
		{"off", unlimited, 0, system},
	} {
		t.Setenv("GOMEMLIMIT", c.env)
		debug.SetMemoryLimit(c.own)
		restore := SetDefaultLimit()
		budget, total := OfProcess().Bytes, Total()
		restore()
		if got := [3]int64{debug.SetMemoryLimit(-1), budget, total}; got != [3]int64{c.own, c.budget, c.total} {
			t.Errorf("got %v, want %+v", got, c)
		}
	}
}

func TestLowestLimitOfAllCgroups(t *testing.T) {
	const v1, v2 = "4:memory:/a/b\n3:cpu:/c\n0::/\n", "0::/a/b\n"
	for _, c := range []struct{ groups, lowest string }{
		{v2, "a/b/memory.max"},
		{v2, "a/b/memory.high"},
		{v2, "a/memory.max"},
		{v2, "a/memory.high"},
		{"0::/\n", "memory.high"},
		{"0::/path/on/the/host\n", "memory.high"},
		{v1, "memory/a/b/memory.limit_in_bytes"},
		{v1, "memory/a/memory.limit_in_bytes"},
	} {
		root := fstest.MapFS{}
		for name, text := range map[string]string{
			"a/b/memory.max": "max", "a/b/memory.high": "300", "a/memory.max": "200", "c/memory.max": "1",
			"memory/a/b/memory.limit_in_bytes": "9223372036854771712", "memory/c/memory.limit_in_bytes": "1",
		} {
			root["sys/fs/cgroup/"+name] = &fstest.MapFile{Data: []byte(text + "\n")}
		}
		root["proc/self/cgroup"] = &fstest.MapFile{Data: []byte(c.groups)}
		root["sys/fs/cgroup/"+c.lowest] = &fstest.MapFile{Data: []byte("100\n")}
		got := limit{1000, "machine"}
		if err := got.lowerByCgroups(root); err != nil || got != (limit{100, "/sys/fs/cgroup/" + c.lowest}) {
			t.Errorf("got %v (%v), want 100 from %s", got, err, c.lowest)
		}
	}
}

func TestLimitThatOnlyMeminfoShows(t *testing.T) {
	machine := limit{8 << 30, "machine"}
	for text, want := range map[string]limit{
		"MemTotal:        1048576 kB\nMemFree: 1 kB\n": {1 << 30, "/proc/meminfo"},
		"MemTotal: 8388608 kB\n":                       machine,
		"MemTotal:\n":                                  machine,
	} {
		got := machine
		if err := got.lowerByMeminfo(fstest.MapFS{"proc/meminfo": {Data: []byte(text)}}); err != nil || got != want {
			t.Errorf("%q: got %v (%v), want %v", text, got, err, want)
		}
	}
}

func TestGoLimitFollowsTheSystem(t *testing.T) {
	const gib = 1 << 30
	t.Setenv("GOMEMLIMIT", "")
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(10 * gib))
	defer func() { readSystem = systemLimit }()
	defer SetDefaultLimit()()
	budget := OfProcess()
	for _, step := range []struct {
		system int64
		err    error
		want   limit
	}{
		{8 * gib, nil, limit{6 * gib, "three quarters of memory.high"}},
		{4 * gib, nil, limit{3 * gib, "three quarters of memory.high"}},
		{64 * gib, errors.New("too many open files"), limit{3 * gib, "three quarters of memory.high"}},
		{64 * gib, nil, limit{10 * gib, "GOMEMLIMIT"}},
		{8 * gib, nil, limit{6 * gib, "three quarters of memory.high"}},
	} {
		readSystem = func() (limit, error) { return limit{step.system, "memory.high"}, step.err }
		bytes, source := budget.Read()
		if got := (limit{bytes, source}); got != step.want || debug.SetMemoryLimit(-1) != bytes {
			t.Errorf("got %v and Go's limit %d, want %+v", got, debug.SetMemoryLimit(-1), step)
		}
	}
}

func TestMeasureLeavesOutGarbage(t *testing.T) {
	const size = 64 << 20
	held := make([]byte, size)
	runtime.GC()
	if live, _ := measure(); live < size {
		t.Errorf("%d bytes are live while the test holds %d", live, size)
	}
	runtime.KeepAlive(held)
	runtime.GC()
	if live, _ := measure(); live >= size {
		t.Errorf("%d bytes are still live", live)
	}
}

func TestPressureEndsBelowItsBeginning(t *testing.T) {
	p := Normal
	for _, step := range []struct {
		percent int64
		want    Pressure
	}{
		{59, Normal},
		{60, Tight},
		{64, Tight},
		{65, Low},
		{77, Low},
		{78, Critical},
		{75, Critical},
		{74, Low},
		{62, Low},
		{61, Tight},
		{50, Tight},
		{49, Normal},
		{200, Critical},
		{0, Normal},
	} {
		p = p.next(step.percent)
		if p != step.want {
			t.Fatalf("got %d, want %+v", p, step)
		}
	}
}
