package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk"
)

// A node with an empty disk joins a cluster as follows, whatever the order in which nodes start:
//
//	1  it asks every seed for its state
//	2  a seed belongs to a cluster   the node asks that cluster's leader to admit it as a replica; the leader gives it a
//	                                 vote when it has caught up
//	3  as many as Expect are fresh   the node with the lowest id asks the others to promise that they take part in the
//	                                 cluster it is about to found; when all have promised, it founds the cluster
//	4  otherwise                     it asks again
//
// A node promises only once, and the promise is durable. Two founders never both get all their promises: of two sets of
// Expect nodes among fewer than twice as many, one node is in both.
//
// A node with an empty disk answers no call of raft until a cluster has admitted it or it has given its promise. Its
// name may belong to a former member whose disk is lost, together with the record of its votes. That cluster would send
// its log to the node at once. The leader refuses such a node (ErrHadData).
//
// A node with data sends its address to the leader if the cluster knows another address; see seat.go.
const (
	joinFirst    = 50 * time.Millisecond
	joinMost     = time.Second
	joinLogEvery = 10 * time.Second // how often the log says why the node waits
	promiseFile  = "promise"
	promiseLimit = 64 << 10
)

// join brings the node into a cluster. It returns when the node is a member, or with an error that a retry cannot fix.
func (n *Node) join(ctx context.Context) error {
	retry, loggedAt := backoff.New(joinFirst, joinMost), time.Duration(0)
	for {
		if !n.fresh.Load() {
			if err := n.updateAddress(ctx); err != nil {
				return err
			}
			n.waits.Store(nil)
			select {
			case <-n.ready:
				return errors.Join(n.retirePromise(), n.checkBootNumber())
			case <-ctx.Done():
				return nil
			}
		}
		why, err := n.tryJoin(ctx)
		if err != nil {
			return err
		}
		n.waits.Store(&why)
		if now := n.cfg.Monotonic(); why != "" && (loggedAt == 0 || now-loggedAt > joinLogEvery) {
			n.log.Info("waiting for a cluster", "why", why)
			loggedAt = now
		}
		if !clock.Sleep(ctx, retry.Next()) {
			return nil
		}
	}
}

// Waiting returns why a node with an empty disk does not belong to a cluster yet, or "" if it does.
func (n *Node) Waiting() string {
	if why := n.waits.Load(); why != nil {
		return *why
	}
	return ""
}

// tryJoin makes one attempt to join. why says what is missing.
func (n *Node) tryJoin(ctx context.Context) (why string, err error) {
	seen, unreachable := n.querySeeds(ctx)
	w, err := n.cfg.readPromise()
	if err != nil {
		return "", err
	}
	if w != nil && !w.Kept {
		seen = slices.DeleteFunc(seen, func(r *reply) bool { return r.hasCluster() && n.isForeign(r) })
	}
	found, err := findLeader(seen)
	if err != nil {
		return err.Error(), nil
	}
	if found != nil {
		leader, address, members := found.Leader, found.LeaderAddress, found.Members
		if w.promises(members) { // the cluster is founded, with this node; send the current address, which may be new
			_ = n.sendAddress(ctx, found)
			return "the first entries of the log", nil
		}
		// If an earlier start recorded an admission, this is the disk that was admitted, though it has no entries of the log
		// yet.
		taken := w != nil && w.Taken && !w.Kept
		r, err := n.exchange(ctx, address, leader, question{
			Ask: askAdd, ID: n.cfg.NodeID, Address: n.cfg.Address, Replica: n.cfg.Replica, Fresh: !taken, Boot: n.boot,
			levels: n.levels(), Cluster: found.Cluster,
		})
		if err == nil {
			err = r.err()
		}
		n.mayBeAdmitted = n.mayBeAdmitted || errors.Is(err, ErrUnknown)
		// A new leader does not know which disk its predecessor has admitted. A member without a vote has none to forget.
		if errors.Is(err, ErrHadData) && n.mayBeAdmitted && slices.Contains(r.Members, Member{ID: n.cfg.NodeID, Address: n.cfg.Address}) {
			err = nil
		}
		if (errors.Is(err, ErrHadData) || errors.Is(err, ErrLevel)) && n.fresh.Load() {
			return "", err
		}
		if err == nil {
			err = n.skips.learn(skipReport{Decided: found.Skips.Decided}) // The log may still have those commands.
		}
		if err == nil {
			err = n.makePromise(foundingPromise{Taken: true, Cluster: found.Cluster})
		}
		if err != nil {
			return fmt.Sprintf("leader %s did not admit this node: %v", leader, err), nil
		}
		return "the first entries of the log", nil
	}
	for _, r := range seen {
		if len(r.Members) > 0 {
			return fmt.Sprintf("node %s belongs to a cluster that has no leader just now", r.ID), nil
		}
	}
	if n.cfg.Expect < 2 || n.cfg.Replica {
		return "none of " + strings.Join(n.seeds(), ", ") + " belongs to a cluster" + unreachable, nil
	}
	return n.tryFound(ctx, seen, unreachable)
}

// tryFound founds a cluster if enough fresh nodes are up and this node has the lowest id.
func (n *Node) tryFound(ctx context.Context, seen []*reply, unreachable string) (why string, err error) {
	voters := []Member{{ID: n.cfg.NodeID, Address: n.cfg.Address, Voter: true}}
	for _, r := range seen {
		if r.Replica {
			continue
		}
		if r.Expect != n.cfg.Expect {
			return fmt.Sprintf("node %s has cluster.bootstrap_expect %d and this one %d: they must be equal", r.ID, r.Expect,
				n.cfg.Expect), nil
		}
		voters = append(voters, Member{ID: r.ID, Address: r.Address, Voter: true})
	}
	if len(voters) < n.cfg.Expect {
		return fmt.Sprintf("%d of cluster.bootstrap_expect %d nodes are reachable%s", len(voters), n.cfg.Expect, unreachable), nil
	}
	slices.SortFunc(voters, func(a, b Member) int { return strings.Compare(a.ID, b.ID) })
	voters = voters[:n.cfg.Expect]
	if voters[0].ID != n.cfg.NodeID {
		return fmt.Sprintf("node %s founds the cluster", voters[0].ID), nil
	}
	id, err := n.foundingID(seen)
	if err != nil {
		return "", err
	}
	if err := n.promise(n.cfg.NodeID, question{Founder: n.cfg.NodeID, Voters: voters, Cluster: id}); err != nil {
		return err.Error(), nil
	}
	for _, v := range voters[1:] {
		r, err := n.ask(ctx, v.Address, v.ID, question{Ask: askPromise, Founder: n.cfg.NodeID, Voters: voters})
		if err == nil {
			err = r.err()
		}
		if err != nil {
			return fmt.Sprintf("node %s did not agree to found the cluster: %v", v.ID, err), nil
		}
	}
	var c raft.Configuration
	for _, v := range voters {
		c.Servers = append(c.Servers, raft.Server{
			Suffrage: raft.Voter, ID: raft.ServerID(v.ID), Address: raft.ServerAddress(v.Address),
		})
	}
	if err := n.raft.BootstrapCluster(c).Error(); err != nil && !errors.Is(err, raft.ErrCantBootstrap) {
		return "", fmt.Errorf("found the cluster: %w", err)
	}
	n.log.Info("cluster founded", "voters", len(voters))
	return "", nil
}

// foundingPromise is the content of the file promise: the cluster that this node joins.
type foundingPromise struct {
	Founder string   `json:"founder,omitempty"`
	Voters  []string `json:"voters,omitempty"`
	Taken   bool     `json:"taken,omitempty"` // a leader has admitted the node
	// Kept means that the node has had data since. If the disk is empty again, the promise is void: the disk was replaced or
	// wiped.
	Kept bool `json:"kept,omitempty"`

	Cluster string `json:"cluster,omitempty"` // see identity.go
	Sum     uint32 `json:"sum,omitempty"`     // of Cluster, since a node with a damaged id would be refused as a stranger
}

func (w *foundingPromise) sum() uint32 { return crc32.Checksum([]byte(w.Cluster), crcTable) }

// promises reports whether this is a promise to found a cluster of these members, and not kept yet.
func (w *foundingPromise) promises(members []Member) bool {
	return w != nil && !w.Kept && w.Founder != "" && !slices.ContainsFunc(w.Voters, func(id string) bool {
		return !slices.ContainsFunc(members, func(m Member) bool { return m.ID == id })
	})
}

// promise makes this node promise to take part in the cluster that a node founds. It is final.
func (n *Node) promise(from string, q question) error {
	w := foundingPromise{Founder: q.Founder, Cluster: q.Cluster}
	for _, v := range q.Voters {
		w.Voters = append(w.Voters, v.ID)
	}
	if from != q.Founder || !slices.Contains(w.Voters, n.cfg.NodeID) || len(w.Voters) != n.cfg.Expect {
		return errors.New("the founder or voters of the proposed cluster do not match this node's configuration")
	}
	if !n.fresh.Load() {
		return errors.New("this node belongs to a cluster already")
	}
	return n.makePromise(w)
}

// makePromise makes the promise durable and opens raft's transport to other nodes. An earlier promise stays in force.
func (n *Node) makePromise(w foundingPromise) error {
	n.admitMu.Lock()
	defer n.admitMu.Unlock()
	old, err := n.cfg.readPromise()
	if err != nil {
		return err
	}
	switch {
	case old == nil || old.Kept:
		if err := n.cfg.writePromise(w); err != nil {
			return err
		}
		if w.Founder != "" {
			n.founded()
		}
	case old.Taken != w.Taken || old.Founder != w.Founder || old.Cluster != w.Cluster ||
		!slices.Equal(old.Voters, w.Voters):
		return fmt.Errorf("it has promised to join node %s, for a cluster of %s; if that node is lost, remove %s", old.Founder,
			strings.Join(old.Voters, ", "), n.cfg.promisePath())
	}
	n.cfg.Port.SetCluster(w.Cluster, protoMembers)
	n.openTransport()
	return nil
}

// recallPromise opens raft's transport to other nodes if this node has data or made a promise before.
func (n *Node) recallPromise() error {
	w, err := n.cfg.readPromise()
	if w != nil && !w.Kept || !n.fresh.Load() {
		if w != nil {
			n.cfg.Port.SetCluster(w.Cluster, protoMembers)
		}
		n.openTransport()
	}
	if w != nil && !w.Kept && w.Founder != "" {
		n.founded()
	}
	return err
}

// retirePromise records that the promise has been kept.
func (n *Node) retirePromise() error {
	n.admitMu.Lock()
	defer n.admitMu.Unlock()
	w, err := n.cfg.readPromise()
	if err != nil || w == nil || w.Kept {
		return err
	}
	w.Kept = true
	return n.cfg.writePromise(*w)
}

func (c *Config) writePromise(w foundingPromise) error {
	w.Sum = w.sum()
	data, err := json.Marshal(w)
	if err != nil {
		return err
	}
	return disk.WriteFile(c.Disk, c.promisePath(), data)
}

func (c *Config) promisePath() string { return filepath.Join(c.Dir, promiseFile) }

func (c *Config) readPromise() (*foundingPromise, error) {
	data, err := disk.ReadFile(c.Disk, c.promisePath(), promiseLimit)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var w foundingPromise
	if err := json.Unmarshal(data, &w); err != nil || w.Sum != w.sum() {
		return nil, fmt.Errorf("%w: %s", ErrDamaged, c.promisePath())
	}
	return &w, nil
}

// updateAddress sends this node's address to the leader if the cluster has an old one.
func (n *Node) updateAddress(ctx context.Context) error {
	for retry := backoff.New(joinFirst, joinMost); ; {
		if m, found := n.member(n.cfg.NodeID); !found || m.Address == n.cfg.Address {
			return nil
		}
		if err := n.checkOriginal(ctx); err != nil {
			return err
		}
		if n.IsLeader() {
			err := n.admit(question{ID: n.cfg.NodeID, Address: n.cfg.Address, Boot: n.boot, levels: n.levels()})
			if err == nil || errors.Is(err, ErrClone) {
				return err
			}
		}
		seen, _ := n.querySeeds(ctx)
		for _, r := range n.withoutOtherClusters(seen) {
			if r.Leader == "" || r.Leader == n.cfg.NodeID {
				continue
			}
			if err := n.sendAddress(ctx, r); err == nil || errors.Is(err, ErrLevel) || errors.Is(err, ErrClone) {
				return err
			}
		}
		if !clock.Sleep(ctx, retry.Next()) {
			return nil
		}
	}
}

// querySeeds asks every seed for its state. unreachable names the seeds that did not answer.
func (n *Node) querySeeds(ctx context.Context) (seen []*reply, unreachable string) {
	all, unreachable := n.askSeeds(ctx)
	for _, r := range all {
		isThisNode := r.ID == n.cfg.NodeID && (n.fresh.Load() || !n.isForeign(r))
		if !isThisNode && !slices.ContainsFunc(seen, func(o *reply) bool { return o.ID == r.ID && !o.isOtherCluster(r) }) {
			seen = append(seen, r)
		}
	}
	return seen, unreachable
}

// askSeeds is querySeeds with a reply for each address, so that it can list this node, or another one twice.
func (n *Node) askSeeds(ctx context.Context) (seen []*reply, unreachable string) {
	addresses, missing := n.resolve(ctx)
	type answer struct {
		address string
		r       *reply
		err     error
	}
	answers := make(chan answer, len(addresses))
	for _, a := range addresses {
		go func() {
			ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
			defer cancel()
			r, err := n.exchange(ctx, a, "", question{Ask: askHello})
			answers <- answer{a, r, err}
		}()
	}
	for range addresses {
		a := <-answers
		if a.err != nil {
			missing = append(missing, fmt.Sprintf("%s (%v)", a.address, a.err))
		} else {
			seen = append(seen, a.r)
		}
	}
	if len(missing) > 0 {
		slices.Sort(missing)
		unreachable = "; no answer from " + strings.Join(missing, ", ")
	}
	return seen, unreachable
}

// resolve returns the addresses of the seeds. host:port is an address, dns:host:port stands for all addresses of the
// name, and dns+srv:name for the targets of its SRV records.
func (n *Node) resolve(ctx context.Context) (addresses, missing []string) {
	for _, seed := range n.seeds() {
		var found []string
		var err error
		if name, ok := strings.CutPrefix(seed, "dns+srv:"); ok {
			found, err = n.lookupSRV(ctx, name)
		} else if name, ok := strings.CutPrefix(seed, "dns:"); ok {
			found, err = n.lookupHost(ctx, name)
		} else {
			found = []string{seed}
		}
		if err != nil {
			missing = append(missing, fmt.Sprintf("%s (%v)", seed, err))
		}
		for _, a := range found {
			if a != n.cfg.Address && !slices.Contains(addresses, a) {
				addresses = append(addresses, a)
			}
		}
	}
	return addresses, missing
}

func (n *Node) lookupSRV(ctx context.Context, name string) ([]string, error) {
	_, records, err := n.cfg.DNS.LookupSRV(ctx, "", "", name)
	var out []string
	for _, r := range records {
		out = append(out, net.JoinHostPort(strings.TrimSuffix(r.Target, "."), strconv.Itoa(int(r.Port))))
	}
	return out, err
}

func (n *Node) lookupHost(ctx context.Context, seed string) ([]string, error) {
	host, port, err := net.SplitHostPort(seed)
	if err != nil {
		return nil, err
	}
	all, err := n.cfg.DNS.LookupHost(ctx, host)
	var out []string
	for _, a := range all {
		out = append(out, net.JoinHostPort(a, port))
	}
	return out, err
}
