package memory

import (
	"runtime"
	"runtime/debug"
	"testing"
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
	system := systemLimit()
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
