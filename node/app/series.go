package app

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/cluster/peer"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/histogram"
)

const (
	seriesStep   = 5 * time.Second
	seriesPoints = int(15 * time.Minute / seriesStep)
)

// series has the recent points of this node, oldest first. It is safe for concurrent use.
type series struct {
	question *peer.Question[int64, []api.SeriesPoint] // for the points after a time

	mu     sync.Mutex
	points []api.SeriesPoint
}

// add appends a point. After the wall clock was set back, it drops the points that are not older.
func (s *series) add(p api.SeriesPoint) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.points = append(slices.DeleteFunc(s.points, func(old api.SeriesPoint) bool { return old.At >= p.At }), p)
	s.points = s.points[max(len(s.points)-seriesPoints, 0):]
}

// after returns the points after a time in ms.
func (s *series) after(at int64) []api.SeriesPoint {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := []api.SeriesPoint{}
	for _, p := range s.points {
		if p.At > at {
			out = append(out, p)
		}
	}
	return out
}

// newest returns the last point. Before the first one, it returns only the current memory.
func (s *series) newest() api.SeriesPoint {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.points) == 0 {
		return api.SeriesPoint{MemoryBytes: memoryBytes()}
	}
	return s.points[len(s.points)-1]
}

// totals are the counters from whose differences a point is made.
type totals struct {
	at                 time.Time
	messages, refusals uint64
	cpu                time.Duration
	publishes          histogram.Snapshot
}

func (a *App) readTotals() totals {
	return totals{clock.Now(), a.messages.Load(), a.events.Refusals(), processCPU(), a.broker.PublishTimes().Snapshot()}
}

// recordSeries adds a point at each multiple of seriesStep on the wall clock, so that the points of all nodes line up.
func (a *App) recordSeries() {
	for last := a.readTotals(); ; {
		if !clock.Sleep(a.ctx, last.at.Round(seriesStep).Add(seriesStep).Sub(last.at)) {
			return
		}
		now := a.readTotals()
		rate := func(n float64) float64 { return math.Round(1000*n/now.at.Sub(last.at).Seconds()) / 1000 }
		a.series.add(api.SeriesPoint{
			At: now.at.Round(seriesStep).UnixMilli(), Users: a.broker.UsersConnected(), Connections: a.broker.Connections(),
			Messages: rate(float64(now.messages - last.messages)), Refusals: rate(float64(now.refusals - last.refusals)),
			CPU: rate((now.cpu - last.cpu).Seconds()), MemoryBytes: memoryBytes(),
			PublishP99: now.publishes.Since(last.publishes).Quantile(0.99).Round(time.Microsecond).Seconds(),
		})
		last = now
	}
}

// defineSeries lets other nodes ask for the points of this one.
func (a *App) defineSeries() (err error) {
	a.series.question, err = peer.Define(a.node.Peers(), "series", func(_ context.Context, since int64) []api.SeriesPoint {
		return a.series.after(since)
	})
	return err
}

// Series returns the points of all nodes after a time in ms. It needs no leader.
func (a *App) Series(ctx context.Context, since int64) api.ClusterSeries {
	answers, silent := a.series.question.AskAll(ctx, since)
	out := api.ClusterSeries{StepSeconds: int(seriesStep / time.Second), Nodes: []api.NodeSeries{}, Silent: silent}
	for _, answer := range answers {
		out.Nodes = append(out.Nodes, api.NodeSeries{Node: answer.Node, Points: answer.Value})
	}
	return out
}
