package transport

import (
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/madang-chat/madang/broker/gate"
	"github.com/madang-chat/madang/protocol/limit"
)

// limiter counts connections, in total and per client address.
type limiter struct {
	all   int    // 0 = no limit
	total *Total // nil = no limit

	mu    sync.Mutex
	per   int // 0 = no limit
	n     int
	addrs map[netip.Addr]int
}

// Total limits the connections of several listeners together. It is safe for concurrent use; nil means no limit.
type Total struct {
	limit   atomic.Int64
	n       atomic.Int64
	ceiling atomic.Int64 // It limits n for new sockets while memory is critical; 0 = no limit.
	idle    idleConns
}

// SetLimit changes the limit. Existing connections stay.
func (t *Total) SetLimit(limit int) { t.limit.Store(int64(limit)) }

// perAddress is the error for an address that has too many connections.
type perAddress struct {
	addr  netip.Addr
	limit int
}

func (e *perAddress) Error() string {
	return fmt.Sprintf("%s from %v: limit %d per address (%v)", ErrTooManyConnections, e.addr, e.limit, limit.ConnectionsPerAddress)
}

func (e *perAddress) Unwrap() error { return ErrTooManyConnections }

// limitOf returns the key of the limit that caused an error of acquire or take.
func limitOf(err error) limit.Key {
	if one := (*perAddress)(nil); errors.As(err, &one) {
		return limit.ConnectionsPerAddress
	}
	if gate.IsRefusal(err) {
		return limit.ConnectQueue
	}
	if errors.Is(err, errMemory) {
		return limit.None
	}
	return limit.Connections
}

// NewTotal returns a Total with a limit.
func NewTotal(limit int) *Total {
	t := new(Total)
	t.SetLimit(limit)
	return t
}

func (t *Total) take() error { return t.displaceIdle(nil, t.takeFree) }

func (t *Total) takeFree() error {
	if t == nil {
		return nil
	}
	if most := t.limit.Load(); t.n.Add(1) > most {
		t.n.Add(-1)
		return fmt.Errorf("%w: limit %d of the node (%v)", ErrTooManyConnections, most, limit.Connections)
	}
	return nil
}

func (t *Total) release() {
	if t != nil {
		t.n.Add(-1)
	}
}

func newLimiter(all, per int) *limiter {
	return &limiter{all: all, per: per, addrs: make(map[netip.Addr]int)}
}

// setPer changes the limit per address. Existing connections stay.
func (l *limiter) setPer(per int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.per = per
}

// acquire reserves a connection for a client, or returns an error that wraps ErrTooManyConnections. release frees it
// and must be called once.
func (l *limiter) acquire(addr netip.Addr) (release func(), err error) {
	key := limit.OriginOf(addr)
	if err := l.take(key); err != nil {
		return nil, err
	}
	return func() { l.release(key) }, nil
}

func (l *limiter) take(key netip.Addr) error {
	return l.total.displaceIdle(l, func() error { return l.takeFree(key) })
}

func (l *limiter) takeFree(key netip.Addr) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.all > 0 && l.n >= l.all {
		return fmt.Errorf("%w: limit %d", ErrTooManyConnections, l.all)
	}
	if l.per > 0 && key.IsValid() {
		if l.addrs[key] >= l.per {
			return &perAddress{key, l.per}
		}
	}
	if err := l.total.takeFree(); err != nil {
		return err
	}
	if key.IsValid() {
		l.addrs[key]++
	}
	l.n++
	return nil
}

func (l *limiter) release(key netip.Addr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.n--
	l.total.release()
	if key.IsValid() {
		if l.addrs[key]--; l.addrs[key] == 0 {
			delete(l.addrs, key)
		}
	}
}
