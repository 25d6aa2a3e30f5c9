package cluster

import (
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/wakeup"
)

const (
	// nearAppends is the number of appends in flight to a near follower. A follower syncs each append by itself, so
	// more would make a follower with a slow disk lag.
	nearAppends = 2
	// pipelineCalls is raft's own limit. It leaves room for announcements between the appends.
	pipelineCalls = 3 * mostFlights
	// pipelineAnswers is more than raft ever leaves unread: without a reader, the sender checks once per append whether
	// it should end.
	pipelineAnswers = 256
)

// pipeline is raft's pipeline of appends to a follower, with a window that follows the round trip. It never blocks
// when raft stops reading the answers.
//
// Raft's own pipeline (v1.8.0) can hang forever. A leader that learns of a newer term from an answer reads no more
// answers. Its sender then waits in AppendEntries for space that only reading an answer would free. The sender never
// notices the end of the leadership, and Shutdown waits for it.
type pipeline struct {
	raft.AppendPipeline
	announcer *announcer
	trips     *roundTrips
	answers   chan raft.AppendFuture
	end       chan struct{}

	writing   chan struct{}              // holds a value while raft or the announcer sends
	discarded raft.AppendEntriesResponse // the answer to each announcement
	appends   atomic.Int64               // of raft, without an answer
	bytes     atomic.Int64               // of their entries
	answered  chan struct{}              // 1-buffered: appends has fallen
}

func newPipeline(p raft.AppendPipeline, trips *roundTrips) *pipeline {
	return &pipeline{
		AppendPipeline: p, announcer: &announcer{wake: make(chan struct{}, 1)}, trips: trips,
		answers: make(chan raft.AppendFuture, pipelineAnswers), end: make(chan struct{}),
		writing: make(chan struct{}, 1), answered: make(chan struct{}, 1),
	}
}

func (p *pipeline) relay() {
	for {
		select {
		case f := <-p.AppendPipeline.Consumer():
			if f.Response() == &p.discarded {
				continue
			}
			p.bytes.Add(-entryBytes(f.Request()))
			p.appends.Add(-1)
			wakeup.Send(p.answered)
			if f.Error() == nil && f.Response().Success {
				p.announcer.confirm(f.Request())
			}
			select {
			case p.answers <- f:
			case <-p.end:
				return
			}
		case <-p.end:
			return
		}
	}
}

func entryBytes(args *raft.AppendEntriesRequest) (size int64) {
	for _, e := range args.Entries {
		size += int64(len(e.Data))
	}
	return size
}

// AppendEntries implements raft.AppendPipeline. It returns when the window has room for the next append, which raft
// then fills with all entries up to that moment.
func (p *pipeline) AppendEntries(
	args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) (raft.AppendFuture, error) {
	limitAppend(args)
	p.announcer.sending(args)
	p.appends.Add(1)
	p.bytes.Add(entryBytes(args))
	f, err := p.send(args, resp)
	if err != nil {
		return nil, err // raft closes the pipeline
	}
	if p.trips.isDistant() {
		p.announcer.confirm(args) // announcements follow it in this pipeline
	}
	p.awaitRoom()
	return f, nil
}

func (p *pipeline) send(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	p.writing <- struct{}{}
	defer func() { <-p.writing }()
	return p.AppendPipeline.AppendEntries(args, resp)
}

// awaitRoom waits until another append may follow the one just sent. A broken connection ends the wait too, since it
// answers all appends with an error.
func (p *pipeline) awaitRoom() {
	sent := clock.Now()
	for p.appends.Load() >= nearAppends {
		var spaced <-chan time.Time
		size, spacing := windowFor(nearAppends, p.trips.shortest())
		if p.appends.Load() < int64(size) && p.bytes.Load() < appendBytes {
			spaced = time.After(spacing - clock.Since(sent))
		}
		select {
		case <-p.answered:
		case <-spaced:
			return
		case <-p.end:
			return
		}
	}
}

// Consumer implements raft.AppendPipeline.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.answers }

// Close implements raft.AppendPipeline. Raft calls it once.
func (p *pipeline) Close() error {
	close(p.end)
	return p.AppendPipeline.Close()
}
