//go:build real && linux

package load

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync/atomic"
	"time"
)

const caches = 100

// million simulates what the audience behind a CDN sends to a node: the reads of the caches, the reports and cheers of
// the sample, and messages of users who each write once.
func million(r *run) {
	s, f := r.startWebShow(), r.figures
	ids := make([]uint32, r.users)
	for i := range ids {
		ids[i] = rand.Uint32()
	}
	slices.Sort(ids)
	var newest atomic.Pointer[polled]
	read := func(path string) job {
		return inBackground(func(due time.Time) {
			response, body := s.send(http.MethodGet, path, "", 0, "")
			s.crowd.recordWait("read", due)
			if response == nil || (newest.Load() != nil && rand.N(caches/5) > 0) {
				return
			}
			if p := s.decode(response, body); p != nil {
				newest.Store(p)
			}
		})
	}
	r.wait(read("/recent")(time.Now()))
	if newest.Load() == nil {
		r.t.FailNow()
	}

	const steps = 20 // a second
	reportedAt := map[int]time.Time{}
	sample := func(due time.Time) <-chan struct{} {
		share := newest.Load().Share
		var jobs []func()
		for i := 0; i < len(ids) && float64(ids[i]) < share*(1<<32); i++ {
			// A viewer learns the share at its next poll.
			if due.Sub(reportedAt[i]) > reportPeriod && rand.N(steps*3/2) == 0 {
				reportedAt[i] = due
				jobs = append(jobs, func() { s.send(http.MethodPost, fmt.Sprint("/viewers/", ids[i]), "", i, "") })
			}
			if rand.N(steps*viewersPerCheer/10) == 0 { // A tenth of the viewers cheer in each second.
				viewer := rand.N(len(ids))
				jobs = append(jobs, func() {
					s.send(http.MethodOptions, "/cheers/heart", "", viewer, "")
					s.send(http.MethodPost, "/cheers/heart", s.tokenOf(viewer), viewer, "{}")
				})
			}
		}
		s.crowd.add("sampled", len(jobs))
		return inBackground(func(time.Time) { each(len(jobs), atOnce, func(i int) { jobs[i]() }) })(due)
	}
	finishes := []func(){
		r.offer(caches, read("/recent")), r.offer(caches, read("/recent/first")), r.offer(steps, sample),
		r.offer(r.rate, inBackground(func(due time.Time) { s.write(due) })),
	}
	r.hold("the count", min(countDelay, r.phase))

	s.crowd.takeP99("posted")
	began, cpu, posted, sampled := time.Now(), s.node.cpu(), s.crowd.count("posted"), s.crowd.count("sampled")
	r.hold("the steady state", r.phase)
	seconds := time.Since(began).Seconds()
	f["node_cpu_s_per_s"], f["peak_mb"] = (s.node.cpu()-cpu)/seconds, s.node.megabytes("VmHWM")
	f["messages_per_s"] = float64(s.crowd.count("posted")-posted) / seconds
	f["reports_and_cheers_per_s"] = float64(s.crowd.count("sampled")-sampled) / seconds
	f["post_p99_ms"], f["read_p99_ms"] = s.crowd.takeP99("posted"), s.crowd.takeP99("read")
	f["count_to_viewers"] = float64(newest.Load().Viewers) / float64(r.users)
	for _, finish := range finishes {
		finish()
	}
}
