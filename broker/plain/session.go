package plain

import (
	"slices"

	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Conn is the connection of a Session. If HasRoom or TakeSlot returns false, the worker calls Serve when that changes.
type Conn interface {
	HasRoom() bool // the socket takes more
	Queue(frames []byte)
	CountPublish(payloadBytes int)
	CountControl()  // counts a packet that is not a PUBLISH
	TakeSlot() bool // reserves a slot in the window, which deliveries of chat use too
	FreeSlot()
	TakeAcks() // calls Session.Acked for the acknowledgements that have come
	AwaitAck() // the next acknowledgement leads to Serve
	Wake()     // leads to Serve, after other connections had their turn
	Rights() *acl.Rights
	TooLarge(topic string, bytes int) // a message is left out, because it is above the client's Maximum Packet Size
	Fail(err error)                   // ends the connection, because the store cannot be read
	Fenced()                          // the stored session has ended or has another owner
	NotifyLoss()                      // reports a loss on me/error, and keeps the connection
	Lost()                            // ends the connection, because the log no longer has messages that the client needs
}

// LossText explains to a client that messages were removed before it got them.
const LossText = "Messages of plain topics were removed before this client got them (limits.plain_log_bytes, limits.plain_log_age)."

// Client has the properties of a connection that do not change.
type Client struct {
	Origin    string // as in the messages that it publishes
	MaxPacket uint32 // 0 = none
	Aliases   uint16 // its Topic Alias Maximum
	Version   byte
	CopyPerID bool // it gets a message once for each subscription identifier
}

// Session is the state of one connection in plain topics.
type Session struct {
	r       *Router
	conn    Conn
	client  Client
	filters []*filter
	aliases map[string]uint16

	// Serve sends due first, then the retained values of scans, then queue.
	due        []dueMessage
	scans      []*scan
	queue      []queued
	queueBytes int
	flights    []flight

	next       uint64 // messages before this seq are not queued again
	isBehind   bool   // the session reads the log from next itself; the Router leaves it out
	isReady    bool   // in Router.ready
	isReading  bool   // a read of the disk is under way
	isClosed   bool
	subscribes int // SUBSCRIBEs whose SUBACK is not queued yet

	storedState
}

// filter is a subscription. Its Pos is the seq after which it begins.
type filter struct {
	command.Subscription

	session           *Session
	isShared, isEnded bool
}

// Open returns a session without filters.
func (r *Router) Open(conn Conn, client Client) *Session {
	if len(r.sessions) == 0 {
		r.routed = r.head()
	}
	s := &Session{r: r, conn: conn, client: client}
	s.ticks = len(r.sessions) // spreads the saves of sessions over time
	r.sessions[s] = struct{}{}
	return s
}

// Close ends delivery. A stored session proposes its exact progress first.
func (s *Session) Close() {
	s.conn.TakeAcks()
	if s.isPersistent || s.hasJoined {
		cmd := s.saveCommand()
		if s.hasJoined {
			cmd.Unsent = s.firstUnsent()
		}
		s.r.cfg.Log.Propose(cmd, command.Ignore) // without it messages come again
	}
	s.isClosed = true
	for _, f := range s.filters {
		s.endFilter(f)
	}
	delete(s.r.sessions, s)
	if s.owner != nil && s.r.stored[s.owner.Session] == s {
		delete(s.r.stored, s.owner.Session)
	}
}

// Grant is a granted filter of a SUBSCRIBE.
type Grant struct {
	command.Subscription

	RetainHandling byte                    // 0 = always, 1 = for a new subscription, 2 = never (MQTT 5, 3.8.3.1)
	Sys            []*storage.PlainMessage // for a filter on $SYS: all of its values
}

// Subscribe adds or replaces filters, and returns them as a stored session keeps them. They cover all messages that are
// applied from now on. The session sends none until Subscribed.
func (s *Session) Subscribe(grants []Grant) (stored []command.Subscription) {
	s.subscribes++
	head := s.r.cfg.Store.PlainHead()
	for _, g := range grants {
		f := s.filter(g.Filter)
		retained := g.RetainHandling == 0 || g.RetainHandling == 1 && f == nil
		if f == nil {
			g.Pos = head.Newest.Seq
			f = s.addFilter(g.Subscription)
		} else {
			g.Pos = f.Pos
			s.saveDue = s.saveDue || s.isPersistent && g.QoS != f.QoS // another node would repeat messages at the new QoS
			f.Subscription = g.Subscription
		}
		stored = append(stored, f.Subscription)
		if retained && !f.isShared && (head.Retained > 0 || g.Sys != nil) {
			s.startScan(f, head.Newest.Seq, g.Sys)
		}
	}
	s.save()
	return stored
}

// Subscribed continues delivery after the SUBACK was queued.
func (s *Session) Subscribed() { s.subscribes-- }

// Unsubscribe ends a subscription and reports whether it existed. Deliveries that have begun are completed.
func (s *Session) Unsubscribe(name string) bool {
	f := s.filter(name)
	if f != nil {
		s.endFilter(f)
		s.endScan(f)
		s.filters = slices.DeleteFunc(s.filters, func(f *filter) bool { return f.isEnded })
		s.saveDue = s.saveDue || s.isPersistent && s.hasChanged // without the filter another node cannot find these deliveries
		s.save()
	}
	return f != nil
}

func (s *Session) filter(name string) *filter {
	for _, f := range s.filters {
		if f.Filter == name {
			return f
		}
	}
	return nil
}

func (s *Session) addFilter(sub command.Subscription) *filter {
	f := &filter{Subscription: sub, session: s, isShared: wildcard.IsShared(sub.Filter)}
	if !f.isShared {
		s.r.tree.Add(f.Filter, f)
	}
	s.hasJoined = s.hasJoined || f.isShared
	if acl.IsSys(f.Filter) {
		s.r.cfg.SysFilters.Add(1)
	}
	s.filters = append(s.filters, f)
	return f
}

func (s *Session) endFilter(f *filter) {
	f.isEnded = true
	s.r.tree.Remove(f.Filter, f)
	if acl.IsSys(f.Filter) {
		s.r.cfg.SysFilters.Add(-1)
	}
}

// Serve sends what the socket and the window permit.
func (s *Session) Serve() {
	if s.isClosed {
		return
	}
	s.conn.TakeAcks()
	s.advanceFlights()
	if s.subscribes == 0 && s.sendDue() && s.sendRetained() && s.sendQueue() && s.isBehind {
		s.catchUp()
	}
	s.loadAssignments()
	s.flush()
	s.save()
}

// read runs load outside the worker, and then use on it. It does nothing while another read is under way; the session is
// served after that one.
func (s *Session) read(load func(*storage.Store) error, use func()) {
	if s.isReading {
		return
	}
	s.isReading = true
	s.r.cfg.Read(func() {
		err := load(s.r.cfg.Store)
		s.r.cfg.Post(func() {
			switch {
			case s.isClosed:
			case err != nil:
				s.conn.Fail(err)
			default:
				s.isReading = false
				use()
				s.conn.Wake()
			}
		})
	})
}
