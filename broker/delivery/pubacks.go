package delivery

import (
	"math"
	"sync"

	"github.com/madang-chat/madang/broker/plain"
)

// pubacks carries acknowledgements from a client's reader to its worker. Usually they do not wake the worker:
// it takes them when it next serves the client or records its position. Only while the client's window is full does the
// next id wake the worker.
type pubacks struct {
	mu     sync.Mutex
	ids    []plain.Ack
	wanted bool // the worker waits for the next id

	spare []plain.Ack // owned by the worker
}

// add stores an id and reports whether the worker waits for it.
func (p *pubacks) add(id plain.Ack) (wanted bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.ids) < math.MaxUint16 { // there are never more in flight
		p.ids = append(p.ids, id)
	}
	wanted, p.wanted = p.wanted, false
	return wanted
}

// take returns the ids that have come. The slice is valid until the next call.
func (p *pubacks) take() []plain.Ack {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ids, p.spare = p.spare[:0], p.ids
	return p.spare
}

// want asks add to report the next id. It returns false when an id has already come.
func (p *pubacks) want() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wanted = len(p.ids) == 0
	return p.wanted
}
