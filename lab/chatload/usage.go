//go:build linux

package chatload

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

// tick is the unit of the CPU times in /proc.
const tick = 10 * time.Millisecond

// family returns the processes with the given ids, and all their descendants.
func family(pids []int) (found []procfs.ProcStat, err error) {
	all, err := procfs.AllProcs()
	if err != nil {
		return nil, err
	}
	children := map[int][]procfs.ProcStat{}
	for _, p := range all {
		stat, err := p.Stat()
		switch {
		case err != nil: // the process has ended, or belongs to another user
		case slices.Contains(pids, p.PID):
			found = append(found, stat)
		default:
			children[stat.PPID] = append(children[stat.PPID], stat)
		}
	}
	if len(found) < len(pids) {
		return nil, fmt.Errorf("one of the server's processes %v has ended", pids)
	}
	for i := 0; i < len(found); i++ {
		found = append(found, children[found[i].PID]...)
	}
	return found, nil
}

// cpuOf returns the user and system time of a family, including the children that have ended.
func cpuOf(pids []int) (sum time.Duration, err error) {
	all, err := family(pids)
	for _, p := range all {
		sum += time.Duration(int(p.UTime+p.STime)+p.CUTime+p.CSTime) * tick
	}
	return sum, err
}

// cpuDuring returns the CPU time that a family uses while do runs.
func cpuDuring(pids []int, do func() error) (time.Duration, error) {
	before, err := cpuOf(pids)
	if err != nil {
		return 0, err
	}
	if err := do(); err != nil {
		return 0, err
	}
	after, err := cpuOf(pids)
	return after - before, err
}

// memoryOf returns the proportional set size of a family in bytes. A page that its processes share counts once.
func memoryOf(pids []int) (sum uint64, err error) {
	all, err := family(pids)
	if err != nil {
		return 0, err
	}
	for _, stat := range all {
		var rollup procfs.ProcSMapsRollup
		p, err := procfs.NewProc(stat.PID)
		if err == nil {
			rollup, err = p.ProcSMapsRollup()
		}
		hasEnded := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH)
		if err != nil && !hasEnded {
			return 0, fmt.Errorf("read the memory of %s: %w", stat.Comm, err)
		}
		sum += rollup.Pss
	}
	return sum, nil
}
