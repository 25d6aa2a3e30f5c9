package cluster

import (
	"reflect"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// endAtClose makes a wait for f end with raft.ErrRaftShutdown when the node has closed. Raft never answers a request
// that it still holds at its shutdown, so the waiting goroutine would stay for ever. Futures have the field ShutdownCh
// for this case, but raft (v1.8.0) sets it only for changes of the members.
func (n *Node) endAtClose(f raft.Future) raft.Future {
	v := reflect.ValueOf(f)
	if v.Kind() != reflect.Pointer {
		return f // raft has refused the request at once
	}
	path, known := shutdownFields.Load(v.Type())
	if !known {
		field, _ := v.Type().Elem().FieldByName("ShutdownCh")
		path, _ = shutdownFields.LoadOrStore(v.Type(), field.Index)
	}
	if index := path.([]int); index != nil {
		v.Elem().FieldByIndex(index).Set(reflect.ValueOf(n.closed))
	}
	return f
}

// shutdownFields holds the index of ShutdownCh for each type of future, since a search by name allocates.
var shutdownFields sync.Map

// entryLog is raft's log for the proposer.
type entryLog struct{ n *Node }

// Apply hands an entry to raft.
func (l entryLog) Apply(entry []byte, timeout time.Duration) raft.ApplyFuture {
	f := l.n.raft.Apply(entry, timeout)
	l.n.endAtClose(f)
	return f
}

// slowMutex is a mutex whose holder may wait for other nodes. A wait for a sync.Mutex would stop simulated time.
type slowMutex chan struct{}

func newSlowMutex() slowMutex { return make(slowMutex, 1) }

// Lock waits until the mutex is free, and takes it.
func (m slowMutex) Lock() { m <- struct{}{} }

// Unlock frees the mutex.
func (m slowMutex) Unlock() { <-m }
