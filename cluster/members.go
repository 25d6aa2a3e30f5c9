package cluster

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/internal/clock"
)

// protoMembers asks a node for its state, or changes the members of the cluster. Each connection has one question and
// one answer, both in JSON after a length of four bytes.
const protoMembers = "madang-members/1"

const (
	askTime    = 10 * time.Second
	askLimit   = 64 << 10
	changeTime = 8 * time.Second // for the log to commit a change of the members
)

// Role returns "leader", "follower", "candidate", "replica" (a node without a vote) or "shutdown".
func (n *Node) Role() string {
	state := n.raft.State()
	if state == raft.Follower {
		for _, m := range n.Members() {
			if m.ID == n.cfg.NodeID && !m.Voter {
				return "replica"
			}
		}
	}
	return strings.ToLower(state.String())
}

// Member is a node of the cluster.
type Member struct {
	ID      string
	Address string
	Voter   bool
}

// Members returns the nodes of the newest configuration that this node knows.
func (n *Node) Members() []Member {
	f := n.raft.GetConfiguration()
	if f.Error() != nil {
		return nil
	}
	var out []Member
	for _, s := range f.Configuration().Servers {
		out = append(out, Member{ID: string(s.ID), Address: string(s.Address), Voter: s.Suffrage == raft.Voter})
	}
	return out
}

// Errors of changes to the members.
var (
	// ErrNoLeader means that there is no leader to make the change. It was not made.
	ErrNoLeader = errors.New("no leader is known: wait for an election, or check the unreachable nodes")

	// ErrOtherLeader means that a transfer has ended with the election of another node than the named one.
	ErrOtherLeader = errors.New("another node was elected")

	// ErrNotMember means that no member has that name.
	ErrNotMember = errors.New("no node of that name belongs to the cluster")

	// ErrMember means that a member has that name already.
	ErrMember = errors.New("a node of that name belongs to the cluster already")

	// ErrNotInvited means that a node wants to join that was not named with Add.
	ErrNotInvited = errors.New("with cluster.ca_file a certificate alone does not admit a node: " +
		"add the node first (madang cluster add NAME)")

	// ErrHadData means that a node with an empty disk has the name of a member that had data. That member may have voted,
	// and the record of its vote is lost.
	ErrHadData = errors.New("a node of that name belongs to the cluster and its disk was not empty: remove it first " +
		"(madang cluster remove NAME), or give the new node another name")
)

// Values of question.Ask.
const (
	askHello    = "hello"
	askAdd      = "add"
	askPromote  = "promote"
	askRemove   = "remove"
	askTransfer = "transfer"
	askPromise  = "promise"
	askPermit   = "permit"
	askInvite   = "invite"
	askUpgrade  = "upgrade"
	askDiffers  = "differs"
	askAlign    = "align"
)

// question is a request of one node to another.
type question struct {
	Ask     string   `json:"ask"`
	Cluster string   `json:"cluster,omitempty"`
	ID      string   `json:"id,omitempty"` // the node concerned
	Address string   `json:"address,omitempty"`
	Replica bool     `json:"replica,omitempty"`
	Fresh   bool     `json:"fresh,omitempty"` // its disk was empty at its start
	Boot    uint64   `json:"boot,omitempty"`
	Founder string   `json:"founder,omitempty"`
	Voters  []Member `json:"voters,omitempty"`
	After   string   `json:"after,omitempty"` // the last name of the previous reply to askKept
	levels           // of the node that wants to join

	Jump  timeJump   `json:"jump,omitzero"`
	Skips skipReport `json:"skips,omitzero"`
}

// reply is the answer. It always describes the answering node and its view of the cluster.
type reply struct {
	Error         string   `json:"error,omitempty"`
	Code          string   `json:"code,omitempty"` // names the errors above
	ID            string   `json:"id"`
	Cluster       string   `json:"cluster,omitempty"`
	Address       string   `json:"address"`
	Replica       bool     `json:"replica,omitempty"`
	Fresh         bool     `json:"fresh,omitempty"`
	Expect        int      `json:"expect,omitempty"`
	Applied       uint64   `json:"applied,omitempty"`
	Leader        string   `json:"leader,omitempty"`
	LeaderAddress string   `json:"leader_address,omitempty"`
	Members       []Member `json:"members,omitempty"`
	levels
	Comparisons []Comparison `json:"comparisons,omitempty"`
	Kept        []string     `json:"kept,omitempty"`

	Boot  uint64       `json:"boot,omitempty"`
	Proof link.Proof   `json:"proof,omitzero"`
	Clock *clockReport `json:"clock,omitempty"`

	Skips        skipReport `json:"skips,omitzero"`
	StoreApplied uint64     `json:"store_applied,omitempty"` // Applied also counts the entries that wait for the store

	IsFast   bool `json:"fast,omitempty"`      // its recent appends were clearly fast
	GivesWay bool `json:"gives_way,omitempty"` // it has recently handed leadership over without being asked
}

// coded are the errors that other nodes can recognize by their code.
var coded = map[string]error{
	"no_leader": ErrNoLeader, "not_member": ErrNotMember, "had_data": ErrHadData, "member": ErrMember, "not_invited": ErrNotInvited,
	"level": ErrLevel, "unknown": ErrUnknown, "clone": ErrClone,
}

func (r *reply) fail(err error) {
	r.Error = err.Error()
	for code, e := range coded {
		if errors.Is(err, e) {
			r.Code = code
		}
	}
}

func (r *reply) err() error {
	switch {
	case coded[r.Code] != nil && r.Error != "":
		return wrapped{r.Error, coded[r.Code]}
	case r.Error != "":
		return errors.New(r.Error)
	}
	return nil
}

// exchange sends a question to the node at an address. want is the node's id, or "" if it is unknown. An error matches
// ErrUnknown if the node may have got the question.
func (n *Node) exchange(ctx context.Context, address, want string, q question) (*reply, error) {
	if n.cfg.Port == nil {
		return nil, errors.New("this node has no port for other nodes")
	}
	c, err := n.cfg.Port.Dial(ctx, address, protoMembers, want)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	_ = c.SetDeadline(clock.Deadline(askTime))
	stop := context.AfterFunc(ctx, func() { _ = c.Close() })
	defer stop()
	var r reply
	if err = writeJSON(c, q); err == nil {
		err = readJSON(c, &r)
	}
	if err != nil {
		return nil, wrapped{err.Error(), ErrUnknown}
	}
	if r.ID != c.Peer {
		return nil, fmt.Errorf("node %q answers as %q", c.Peer, r.ID)
	}
	return &r, nil
}

func writeJSON(w io.Writer, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...))
	return err
}

func readJSON(r io.Reader, v any) error {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return err
	}
	n := binary.BigEndian.Uint32(length[:])
	if n > askLimit {
		return fmt.Errorf("the message has %d bytes; the limit is %d", n, askLimit)
	}
	b := make([]byte, n)
	if _, err := io.ReadFull(r, b); err != nil {
		return err
	}
	return json.Unmarshal(b, v)
}

// answerMember answers the questions of ask.
func (n *Node) answerMember(c *link.Conn) {
	_ = c.SetDeadline(clock.Deadline(askTime))
	var q question
	if err := readJSON(c, &q); err != nil {
		n.log.Debug("cannot decode the request of another node", "node", c.Peer, "err", err)
		return
	}
	ctx, cancel := context.WithTimeout(n.ctx, askTime)
	defer cancel()
	err := n.checkCaller(c, q)
	if err == nil {
		err = n.do(ctx, c.Peer, q)
	}
	r := n.describeSelf()
	r.Boot, r.Proof = n.boot, n.proofFor(c.Peer)
	r.Clock = n.reportClock(c.Peer, q)
	r.IsFast, r.GivesWay = n.logs.speed.isFast(), n.hasGivenWay()
	if q.Ask == askKept {
		r.Kept = n.snaps.kept(q.After)
	}
	if err != nil {
		r.fail(err)
	}
	_ = writeJSON(c, r)
}

func (n *Node) describeSelf() *reply {
	address, leader := n.raft.LeaderWithID()
	applied, _ := n.sm.Applied() // before the skips: a store that has skipped a command must not count as applying it
	return &reply{
		StoreApplied: applied, Skips: n.skips.get().skipReport,
		ID: n.cfg.NodeID, Address: n.cfg.Address, Replica: n.cfg.Replica, Fresh: n.fresh.Load(), Expect: n.cfg.Expect,
		Applied: n.raft.AppliedIndex(), Leader: string(leader), LeaderAddress: string(address), Members: n.Members(),
		levels: n.levels(), Comparisons: n.cfg.Comparisons(), Cluster: n.clusterID(),
	}
}

// do carries out the request of a node.
func (n *Node) do(ctx context.Context, from string, q question) error {
	switch q.Ask {
	case askHello, askKept:
		return nil
	case askPromise:
		return n.promise(from, q)
	case askAdd:
		if from != q.ID {
			return fmt.Errorf("node %q cannot join in the name of %q", from, q.ID)
		}
		return n.admit(q)
	case askInvite:
		return n.accept(q)
	case askAlign:
		return n.answerAlign()
	case askSkips:
		if !n.IsMember(from) {
			return fmt.Errorf("%w: %q", ErrNotMember, from)
		}
		return n.skips.learn(q.Skips)
	case askDiffers:
		if !n.IsMember(from) {
			return fmt.Errorf("%w: %q", ErrNotMember, from)
		}
		return n.endIfDiffering(ctx)
	case askPromote, askRemove, askTransfer, askPermit, askUpgrade:
		if !n.IsMember(from) { // not only a certificate, which may also exist outside the cluster
			return fmt.Errorf("%w: %q", ErrNotMember, from)
		}
		if !n.IsLeader() {
			return ErrNoLeader
		}
		return n.makeChange(ctx, q)
	}
	return fmt.Errorf("unknown request %q: the nodes run different versions", q.Ask)
}

func (n *Node) member(id string) (Member, bool) {
	for _, m := range n.Members() {
		if m.ID == id {
			return m, true
		}
	}
	return Member{}, false
}

// admit adds a node as a replica, or records its new address. Only the leader calls it; maintainMembers gives the node a vote
// later.
func (n *Node) admit(q question) error {
	if !n.IsLeader() {
		return ErrNoLeader
	}
	if q.Address == "" {
		return errors.New("the joining node sent no address; set its cluster.advertise")
	}
	if err := n.checkSeatIsFree(q); err != nil {
		return err
	}
	n.admitMu.Lock()
	defer n.admitMu.Unlock()
	if err := n.checkLevel(q); err != nil {
		return err
	}
	m, found := n.member(q.ID)
	switch {
	case found && q.Fresh && n.admitted[q.ID] != q.Boot:
		return fmt.Errorf("%w: %q", ErrHadData, q.ID)
	case found && m.Address == q.Address:
		return nil
	case !found && n.cfg.Invited && n.cfg.Monotonic() >= n.permits[q.ID]:
		return fmt.Errorf("%w: %q", ErrNotInvited, q.ID)
	case !found && !q.Fresh:
		return fmt.Errorf("node %q was removed from this cluster: empty its data directory to let it join again", q.ID)
	}
	if found {
		if err := n.vacate(Member{ID: q.ID, Address: q.Address}); err != nil {
			return err
		}
	}
	if q.Fresh {
		n.admitted[q.ID] = q.Boot // recorded first: a change that fails here may still be made, and the node then asks again
	}
	n.contact.record(q.ID, true, n.cfg.Monotonic()) // the silence of an earlier node of this name does not count
	id, address := raft.ServerID(q.ID), raft.ServerAddress(q.Address)
	var f raft.IndexFuture
	if found && m.Voter {
		f = n.raft.AddVoter(id, address, 0, changeTime)
	} else {
		f = n.raft.AddNonvoter(id, address, 0, changeTime)
	}
	if err := wait(n.ctx, f); err != nil {
		return err
	}
	delete(n.permits, q.ID)
	n.log.Info("node admitted", "node", q.ID, "address", q.Address)
	return nil
}

// maintainMembers gives new nodes a vote when they have caught up, while this node leads.
func (n *Node) maintainMembers() {
	later := map[string]time.Duration{} // when to ask nodes with role replica again
	for range n.ticks(memberCheckEvery) {
		if !n.IsLeader() {
			continue
		}
		now := n.cfg.Monotonic()
		for _, m := range n.Members() {
			if !m.Voter && now >= later[m.ID] && n.promoteIfCaughtUp(m) {
				later[m.ID] = now + replicaCheckEvery
			}
		}
	}
}

const (
	memberCheckEvery  = 500 * time.Millisecond
	replicaCheckEvery = 5 * time.Second // between questions to a replica: each costs a handshake, and it may stay one forever
	maxPromoteLag     = 256             // entries that a node may lag to get a vote: it catches up within a moment
)

// promoteIfCaughtUp gives a node a vote if it has caught up. It reports whether the node is to remain a replica.
func (n *Node) promoteIfCaughtUp(m Member) (replica bool) {
	ctx, cancel := context.WithTimeout(n.ctx, time.Second)
	defer cancel()
	commit := n.raft.CommitIndex()
	r, err := n.ask(ctx, m.Address, m.ID, question{Ask: askHello})
	switch {
	case err != nil:
		return false
	case r.Replica:
		return true
	case r.Applied+maxPromoteLag < commit || r.Leader != n.cfg.NodeID:
		return false
	}
	if err := n.makeChange(ctx, question{Ask: askPromote, ID: m.ID}); err != nil {
		n.log.Warn("cannot promote a node that has caught up to voter", "node", m.ID, "err", err)
		return false
	}
	n.log.Info("node promoted to voter", "node", m.ID)
	return false
}

const (
	removalCheckEvery = 5 * time.Second // interval between checks while this node knows no leader
	removalChecks     = 2               // consecutive checks that must agree: a member that lags may not know of this node yet
)

// noticeRemoval stops a node that was removed from the cluster. The leader does not notify a removed node; it only ends
// the contact. So a node without a leader asks the other members for their view of the cluster.
func (n *Node) noticeRemoval() {
	found := 0
	for range n.ticks(removalCheckEvery) {
		if n.fresh.Load() || n.Leader() != "" || !n.isRemoved() {
			found = 0
			continue
		}
		if found++; found == removalChecks {
			_ = n.fail.report(ErrRemoved)
			return
		}
	}
}

// isRemoved reports whether another node knows a leader and its members do not include this node.
func (n *Node) isRemoved() bool {
	members := n.Members()
	if len(members) == 0 { // The node has got a heartbeat, but no entry.
		seen, _ := n.querySeeds(n.ctx)
		for _, r := range seen {
			members = append(members, Member{ID: r.ID, Address: r.Address})
		}
	}
	for _, m := range members {
		if m.ID == n.cfg.NodeID {
			continue
		}
		ctx, cancel := context.WithTimeout(n.ctx, time.Second)
		r, err := n.ask(ctx, m.Address, m.ID, question{Ask: askHello})
		cancel()
		if err != nil || r.Leader == "" || len(r.Members) == 0 {
			continue
		}
		for _, o := range r.Members {
			if o.ID == n.cfg.NodeID {
				return false
			}
		}
		return true
	}
	return false
}
