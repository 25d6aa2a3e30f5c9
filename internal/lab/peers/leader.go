//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	secondsBeforeKill = 3 // of the measured part
	killedDuration    = 15 * time.Second
	normalSeconds     = 3 // consecutive seconds with a normal p99 that end the recovery
)

// Figures of a run in which the leader is killed.
var (
	recovery = figure{name: "until the p99 is normal, s", less: true, of: secondsUntilNormal, text: func(v float64) string {
		if math.IsInf(v, 1) {
			return "not within the run"
		}
		return fmt.Sprint(v)
	}}
	worstSecond = cost("p99 of the worst second, ms", func(m *messengerReport) float64 {
		return slices.Max(append([]float64{0}, m.P99BySecond...))
	})
	lostDeliveries = figure{
		name: "deliveries lost", text: whole, less: true,
		of: func(_ *row, r *report) (float64, bool) { return float64(r.Lost), true },
	}
	repeatedDeliveries = figure{
		name: "deliveries repeated", text: whole, less: true,
		of: func(_ *row, r *report) (float64, bool) { return float64(r.Repeated), true },
	}
)

func whole(v float64) string { return grouped(int(math.Ceil(v))) }

// secondsUntilNormal returns the time from the kill to the first of normalSeconds seconds with a normal p99, or +Inf.
// A p99 is normal below ladderP99, or below twice the median of the seconds before the kill.
func secondsUntilNormal(_ *row, r *report) (float64, bool) {
	all := r.Messenger.P99BySecond
	before, ok := median(all[:min(secondsBeforeKill, len(all))])
	limit := max(2*before, ladderP99.Seconds()*1000)
	for i := secondsBeforeKill; i+normalSeconds <= len(all); i++ {
		if next := all[i : i+normalSeconds]; slices.Min(next) > 0 && slices.Max(next) < limit { // 0 = no delivery
			return float64(i - secondsBeforeKill), true
		}
	}
	return math.Inf(1), ok
}

// progress collects the standard error of madang bench.
type progress struct {
	text      bytes.Buffer
	measuring chan struct{} // closed when the measured part of a run with --progress begins
	began     bool
}

func (p *progress) Write(b []byte) (int, error) {
	p.text.Write(b)
	if !p.began && bytes.Contains(p.text.Bytes(), []byte("\nmeasuring\n")) {
		p.began = true
		close(p.measuring)
	}
	return len(b), nil
}

// leader returns the index of the node that leads the cluster.
func (d *deployment) leader(ctx context.Context) (int, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+d.ops[0]+"/cluster", nil)
	if err != nil {
		return 0, err
	}
	answer, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return 0, err
	}
	defer answer.Body.Close()
	var status struct{ Leader string }
	if err := json.NewDecoder(answer.Body).Decode(&status); err != nil {
		return 0, fmt.Errorf("read the state of the cluster: %w", err)
	}
	for i := range d.nodes {
		if status.Leader == nodeName(i) {
			return i, nil
		}
	}
	return 0, errors.New("the cluster has no leader")
}

func nodeName(index int) string { return fmt.Sprintf("n%d", index+1) }

// killLeaderLater sends SIGKILL to the leader, secondsBeforeKill after measuring is closed, and removes it from the
// nodes. The caller must call result before it uses d again; result returns an error if no node was killed.
func (d *deployment) killLeaderLater(ctx context.Context, measuring <-chan struct{}) (result func() error) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan error, 1)
	go func() {
		select {
		case <-measuring:
		case <-ctx.Done():
		}
		clock.Sleep(ctx, secondsBeforeKill*time.Second)
		leader, err := d.leader(ctx) // fails if ctx has ended
		if err == nil {
			d.nodes[leader].stop()
			d.nodes = slices.Delete(d.nodes, leader, leader+1)
		}
		done <- err
	}()
	return func() error {
		cancel()
		return <-done
	}
}
