package delivery

import (
	"sync"

	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/internal/wakeup"
)

// catchUpReaders is the number of goroutines that read for cursors that are behind. Two keep a disk busy and leave the
// processors to delivery.
const catchUpReaders = 2

// readQueue has the reads that wait for the catch-up goroutines.
type readQueue struct {
	wake chan struct{} // holds one signal for each goroutine

	mu      sync.Mutex
	waiting turns.Backlog[readOwner, func()]
	unowned uint64 // counts the reads without a user
}

// readOwner is a user, or the number of a single read.
type readOwner struct {
	user   presence.User
	number uint64
}

// catchUp runs reads that may touch the disk, so that no worker waits for them.
func (p *Pool) catchUp() {
	for p.ctx.Err() == nil {
		p.reads.mu.Lock()
		f := p.reads.waiting.Pop()
		p.reads.mu.Unlock()
		if f != nil {
			f()
			continue
		}
		select {
		case <-p.ctx.Done():
		case <-p.reads.wake:
		}
	}
}

// read passes f to the catch-up goroutines, and does not block. When the Pool stops, f may be dropped.
func (p *Pool) read(f func()) { p.readFor(presence.User{}, f) }

// readFor is read on behalf of a user. Users take turns, since one client can ask for a read in each of its rooms.
func (p *Pool) readFor(user presence.User, f func()) {
	q, owner := &p.reads, readOwner{user: user}
	q.mu.Lock()
	if user == (presence.User{}) {
		q.unowned++
		owner.number = q.unowned
	}
	q.waiting.Push(owner, f)
	q.mu.Unlock()
	wakeup.Send(q.wake)
}
