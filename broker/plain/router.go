// Package plain delivers the messages of plain topics, which are all topics outside the chat tree. DESIGN.md in this
// directory describes the flow and what survives the loss of a node.
//
// Each worker of package delivery has one Router. Only the worker's goroutine may use the Router and its Sessions.
package plain

import (
	"sync/atomic"

	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Bounds of one Step, so that rooms do not wait long for plain topics.
const (
	stepMessages = 256
	stepMatches  = 200_000
	stepSessions = 64
)

// Config has the parts of a Router.
type Config struct {
	Store      *storage.Store
	Log        command.Log
	Post       func(func())  // runs a function on the worker
	Read       func(func())  // runs a function that may wait for the disk
	SysFilters *atomic.Int64 // counts the filters on $SYS
}

// Router passes new messages of the log to the sessions whose filters match them.
type Router struct {
	cfg      Config
	tree     wildcard.Tree[*filter]
	sessions map[*Session]struct{}
	stored   map[storage.SessionID]*Session
	routed   uint64     // seq up to which messages were passed on
	ready    []*Session // sessions that may have something to send
	served   int        // how many of ready have had their turn

	messages []*storage.PlainMessage
	matches  []*filter
	frames   []byte // of the session that is being served
}

// NewRouter returns a Router without sessions.
func NewRouter(cfg Config) *Router {
	return &Router{cfg: cfg, sessions: map[*Session]struct{}{}, stored: map[storage.SessionID]*Session{}}
}

// FreeBuffer frees the buffer that the sessions share for their frames, which a large message enlarges.
func (r *Router) FreeBuffer() { r.frames = append([]byte(nil), r.frames...) }

// Step serves some sessions, and reports whether there may be more to do. It routes new messages only when all sessions
// have had their turn. So under load many messages share one send.
func (r *Router) Step() (more bool) {
	if len(r.sessions) == 0 {
		r.ready, r.served = nil, 0
		return false
	}
	if r.served == 0 {
		r.route()
	}
	for end := min(r.served+stepSessions, len(r.ready)); r.served < end; r.served++ {
		s := r.ready[r.served]
		r.ready[r.served], s.isReady = nil, false
		s.Serve()
	}
	if r.served < len(r.ready) {
		return true
	}
	r.ready, r.served = r.ready[:0], 0
	return r.routed < r.head()
}

func (r *Router) head() uint64 { return r.cfg.Store.PlainHead().Newest.Seq }

// route puts new messages into the queues of their sessions.
func (r *Router) route() {
	var ok bool
	if r.messages, ok = r.cfg.Store.PlainRecent(r.messages[:0], r.routed+1, stepMessages); !ok {
		for s := range r.sessions { // a snapshot replaced the store, or the worker is far behind
			s.fallBehind(r.routed + 1)
		}
		r.routed = r.head()
	}
	matched := 0
	for _, m := range r.messages {
		r.matches = r.tree.Match(r.matches[:0], m.Topic)
		for _, f := range r.matches {
			f.session.offer(m, f)
		}
		r.routed = m.Seq
		clear(r.matches)
		if matched += len(r.matches); matched >= stepMatches {
			break
		}
	}
	clear(r.messages)
}

// schedule gives a session a turn.
func (r *Router) schedule(s *Session) {
	if !s.isReady {
		s.isReady = true
		r.ready = append(r.ready, s)
	}
}

// Changed notifies the sessions that have new messages of shared groups, a loss, or another owner.
func (r *Router) Changed(ch *storage.Changes) {
	reload := func(id storage.SessionID) {
		if s := r.stored[id]; s != nil {
			s.assignmentsDue = true
			s.conn.Wake()
		}
	}
	for id := range ch.Assigned {
		reload(id)
	}
	for _, t := range ch.Taken {
		reload(t.Session)
	}
	for _, id := range ch.Lost {
		switch s := r.stored[id]; {
		case s == nil:
		case s.isPersistent:
			s.conn.Lost()
		default: // a clean member of a group; the group would end with its last member, and lose all waiting messages
			s.conn.NotifyLoss()
		}
	}
	if ch.Reset {
		for id := range r.stored {
			reload(id)
		}
	}
}

// SendAll sends messages that are not in the log to their subscribers; see Session.Send.
func (r *Router) SendAll(messages []*storage.PlainMessage) {
	for _, m := range messages {
		sent := map[*Session]bool{}
		for _, f := range r.tree.Match(nil, m.Topic) {
			if !sent[f.session] {
				sent[f.session] = true
				f.session.Send(m)
			}
		}
	}
}
