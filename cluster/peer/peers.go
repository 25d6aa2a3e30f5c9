// Package peer exchanges short-lived values and questions between the nodes of a cluster, without the log. It needs no
// leader and no majority. Each message arrives at most once.
package peer

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/internal/wakeup"
)

// Protocol carries short-lived values between nodes without the log: at most once, and only to nodes that subscribed
// to their key. Each node opens one stream to each other node. A frame on it has a length of four bytes, a kind, and
// strings with length prefixes:
//
//	W key              subscribe to the values of this key
//	U key              unsubscribe
//	V key slot value   a value
//	Q number question  a question
//	A number answer    the answer to a question
const Protocol = "madang-peers/1"

const (
	maxFrame           = 64 << 10        // largest frame
	maxQueuedValues    = 1 << 20         // bytes of values queued for one node; the oldest are dropped first
	maxQueuedQuestions = 4 << 20         // bytes of questions and answers queued for one node; more are refused
	writeTimeout       = 2 * time.Second // for one write of the queue
	membersEvery       = 500 * time.Millisecond
	firstPause         = 100 * time.Millisecond // before the first retry to reach a node; then doubled up to maxPause
	maxPause           = 2 * time.Second
)

const (
	kindWant   = 'W'
	kindUnwant = 'U'
	kindValue  = 'V'
	kindAsk    = 'Q'
	kindAnswer = 'A'
)

// Value is a value that its node keeps, to send it to nodes that subscribe to its key later.
type Value struct {
	Slot string
	Data []byte
}

// Member is a node of the cluster.
type Member struct{ ID, Address string }

// Config has the parts that Peers needs.
type Config struct {
	Node string
	// Members returns the nodes of the cluster, this one included. It returns none while they are unknown.
	Members func() []Member
	// Dial opens a stream of Protocol to a member.
	Dial   func(context.Context, Member) (*link.Conn, error)
	Logger *slog.Logger
}

// Peers exchanges values and questions with other nodes without the log. Its methods are safe for concurrent use; only
// Ask blocks.
type Peers struct {
	cfg     Config
	started chan struct{} // closed by Start; before that no stream is read or opened

	// Fixed at Start.
	questions   kinds[QuestionHandler]
	values      kinds[ValueHandler]
	onReachable func(node string)

	answering     sync.WaitGroup  // goroutines that answer a Question
	answerCtx     context.Context // ends with Run
	cancelAnswers context.CancelFunc

	mu     sync.Mutex
	wants  map[string]int // number of subscriptions of this node, by key
	nodes  map[string]*peer
	asked  uint64 // number of questions so far
	asking map[uint64]*asking
}

// peer is another node.
type peer struct {
	wants map[string]struct{} // keys that it subscribed to, on its stream to this node
	from  *link.Conn          // that stream; nil = none

	up           bool            // this node's stream to it is open
	delta        map[string]bool // changes of this node's subscriptions that were not sent yet
	values       map[valueKey][]byte
	order        []valueKey // keys of values, oldest first
	bytes        int
	queued       []byte        // frames of questions and answers
	earlyAnswers []byte        // answers to a node whose stream is open, while this node's stream to it is not
	late         bool          // it left a question unanswered, and has not answered any since
	wake         chan struct{} // 1-buffered
}

type valueKey struct{ key, slot string }

// New returns the Peers of a node. Register the handlers, then call Start.
func New(cfg Config) *Peers {
	p := &Peers{cfg: cfg, started: make(chan struct{}), wants: map[string]int{}, nodes: map[string]*peer{}, asking: map[uint64]*asking{}}
	p.answerCtx, p.cancelAnswers = context.WithCancel(context.Background())
	return p
}

// Start lets the streams begin. Call it once. It calls onReachable when a node becomes reachable, for the first time or
// again. That function must not block, and may be nil.
func (p *Peers) Start(onReachable func(node string)) {
	p.onReachable = onReachable
	close(p.started)
}

// Reached returns the nodes with which streams are open in both directions.
func (p *Peers) Reached() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var out []string
	for id, n := range p.nodes {
		if n.up && n.from != nil {
			out = append(out, id)
		}
	}
	return out
}

// node returns the state of another node. p.mu is held.
func (p *Peers) node(id string) *peer {
	n := p.nodes[id]
	if n == nil {
		n = &peer{wants: map[string]struct{}{}, wake: make(chan struct{}, 1)}
		n.clear()
		p.nodes[id] = n
	}
	return n
}

func (n *peer) clear() {
	n.delta, n.values, n.order, n.bytes, n.queued = map[string]bool{}, map[valueKey][]byte{}, nil, 0, nil
}

// Watch subscribes to the values that other nodes send under a key. Each Watch needs an Unwatch to end the subscription.
func (p *Peers) Watch(key string) { p.want(key, 1) }

// Unwatch ends a subscription made by Watch.
func (p *Peers) Unwatch(key string) { p.want(key, -1) }

func (p *Peers) want(key string, by int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := p.wants[key] > 0
	if p.wants[key] += by; p.wants[key] <= 0 {
		delete(p.wants, key)
	}
	after := p.wants[key] > 0
	if before == after {
		return
	}
	for _, n := range p.nodes {
		if n.up {
			n.delta[key] = after
			wakeup.Send(n.wake)
		}
	}
}

// Send sends a value to the nodes that subscribed to its key. A newer value of the same slot replaces one that is still
// queued.
func (p *Peers) Send(key, slot string, data []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, n := range p.nodes {
		if _, wanted := n.wants[key]; wanted {
			n.put(valueKey{key, slot}, data)
		}
	}
}

// put queues a value for a node, if the node can be reached.
func (n *peer) put(k valueKey, data []byte) {
	if !n.up {
		return
	}
	size := func(k valueKey, data []byte) int { return len(k.key) + len(k.slot) + len(data) + 64 }
	if old, waits := n.values[k]; waits {
		n.bytes -= size(k, old)
	} else {
		n.order = append(n.order, k)
	}
	n.values[k] = data
	for n.bytes += size(k, data); n.bytes > maxQueuedValues; {
		oldest := n.order[0]
		n.order = n.order[1:]
		n.bytes -= size(oldest, n.values[oldest])
		delete(n.values, oldest)
	}
	wakeup.Send(n.wake)
}

// queueValues queues all current values of a key for a node. p.mu is not held, because the handler takes other locks.
func (p *Peers) queueValues(id, key string) {
	h, _, found := p.values.find(key)
	if !found {
		return
	}
	values := h.Current(key)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, v := range values {
		p.node(id).put(valueKey{key, v.Slot}, v.Data)
	}
}

// connected prepares a new stream to a node. It queues this node's subscriptions, and the current values of the keys to
// which the other node subscribed.
func (p *Peers) connected(id string) *peer {
	p.mu.Lock()
	n := p.node(id)
	n.clear()
	n.up = true
	n.queued, n.earlyAnswers = n.earlyAnswers, nil
	for key := range p.wants {
		n.delta[key] = true
	}
	var keys []string
	for key := range n.wants {
		keys = append(keys, key)
	}
	p.mu.Unlock()
	for _, key := range keys {
		p.queueValues(id, key)
	}
	wakeup.Send(n.wake)
	if p.onReachable != nil {
		p.onReachable(id)
	}
	return n
}

func (p *Peers) disconnected(id string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := p.node(id)
	n.up = false
	n.clear()
	p.forget(id)
}

// take returns everything queued for a node, as frames.
func (p *Peers) take(n *peer) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := n.queued // first, because a caller waits for them
	for key, on := range n.delta {
		kind := byte(kindUnwant)
		if on {
			kind = kindWant
		}
		out = appendFrame(out, kind, key, "", nil)
	}
	for _, k := range n.order {
		out = appendFrame(out, kindValue, k.key, k.slot, n.values[k])
	}
	n.clear()
	return out
}
