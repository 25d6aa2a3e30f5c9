//go:build linux

package bench

import (
	"fmt"

	"github.com/prometheus/procfs"
)

// usage contains the resources that the broker's processes have used.
type usage struct {
	cpu float64 // seconds of user and system time, with a precision of 0.01
	rss int     // bytes
}

// measure returns the sum for all processes. Without any, it returns zeros.
func measure(pids []int) (u usage, err error) {
	for _, pid := range pids {
		p, err := procfs.NewProc(pid)
		if err != nil {
			return u, fmt.Errorf("--pid: process %d does not run here: %w", pid, err)
		}
		st, err := p.Stat()
		if err != nil {
			return u, fmt.Errorf("--pid: %w", err)
		}
		u.cpu += st.CPUTime()
		u.rss += st.ResidentMemory()
	}
	return u, nil
}
