package transport

import (
	"fmt"
	"net/netip"
	"time"

	"github.com/madang-chat/madang/internal/memory"
)

const (
	idleWhenTight = 5 * time.Second // A client's HTTP connection may be idle for this long while memory is tight.
	closedAtOnce  = 200             // One call of Relieve closes at most this many connections.
	spareSockets  = 128             // Requests and refusals get this many more sockets once memory is critical.
)

var errMemory = fmt.Errorf("%w: the node is short of memory", ErrTooManyConnections)

// Relieve closes idle HTTP connections and limits new sockets, as far as the pressure requires. Call it regularly.
func (t *Total) Relieve(p memory.Pressure) {
	last, age := idlePolling, idleWhenTight
	if p >= memory.Low {
		age = 0 // Each refused client of MQTT over HTTP leaves an idle connection.
	}
	if p == memory.Critical {
		last = idleOfProxy
		t.ceiling.CompareAndSwap(0, t.n.Load()+spareSockets)
	} else {
		t.ceiling.Store(0)
	}
	for range closedAtOnce {
		if p == memory.Normal || !t.idle.closeOldest(last, age) {
			return
		}
	}
}

// takeSocket is take for a new socket. Further requests on open connections need no spare socket.
func (l *limiter) takeSocket(key netip.Addr) error {
	if t := l.total; t != nil {
		if most := t.ceiling.Load(); most > 0 && t.n.Load() >= most {
			return errMemory
		}
	}
	return l.take(key)
}
