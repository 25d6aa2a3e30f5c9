package cluster

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/cluster/link"
)

// Two clusters can have the same secret, names and addresses: a restored cluster and its original, or the nodes that
// have founded a cluster again after they lost their disks. Their ids keep them apart. The founder chooses the id, or
// Refound does, and each node stores it in its promise before it takes part in raft.
//
// Clusters that older releases have founded have the id "". Config.Identity keeps those apart, but only where both
// nodes know it; see disks.go. That cannot protect a young cluster, because the identity arrives through the log.
//
// The port refuses the connections of another cluster. Only protoMembers is open to all, so that a node with an empty
// disk can learn the id. Its questions and replies name their cluster instead.

var errOtherCluster = errors.New("the two nodes belong to different clusters, since empty nodes, a restore or a " +
	"move begin a new one; correct cluster.join, or let the node join with an empty disk")

func (c *Config) newClusterID() string {
	if c.NewID != nil {
		return c.NewID()
	}
	return rand.Text()
}

// foundingID returns the id of the cluster that this node founds with the fresh nodes in seen. A promise is final, so
// the id of an earlier attempt stays, also if only the other nodes remember it.
func (n *Node) foundingID(seen []*reply) (string, error) {
	if w, err := n.cfg.readPromise(); err != nil || (w != nil && !w.Kept) {
		return n.clusterID(), err
	}
	if i := slices.IndexFunc(seen, (*reply).hasCluster); i >= 0 {
		return seen[i].Cluster, nil
	}
	return n.cfg.newClusterID(), nil
}

// hasCluster reports whether the node belongs to a cluster, or has promised itself to one with an id.
func (r *reply) hasCluster() bool { return len(r.Members) > 0 || r.Cluster != "" }

func (n *Node) clusterID() string {
	if n.cfg.Port == nil {
		return ""
	}
	return n.cfg.Port.Cluster()
}

// ask is exchange with a node of this node's cluster.
func (n *Node) ask(ctx context.Context, address, want string, q question) (*reply, error) {
	q.Cluster = n.clusterID()
	r, err := n.exchange(ctx, address, want, q)
	if err != nil {
		return nil, err
	}
	if r.Cluster != q.Cluster {
		return nil, errOtherCluster
	}
	if err := n.proofFor(r.ID).Check(r.Proof); err != nil {
		return nil, err
	}
	n.learnDisk(address, r)
	return r, nil
}

func (n *Node) proofFor(peer string) link.Proof { return n.cfg.Port.ProofFor(peer) }

// checkCaller refuses the question of another cluster's node or of a replaced disk, unless it only leads to a join.
func (n *Node) checkCaller(c *link.Conn, q question) error {
	own := n.proofFor(c.Peer)
	if c.Proof.Cluster == own.Cluster && c.Proof.Disk > own.PeerDisk {
		n.hasNewDisk.Store(true)
	}
	switch {
	case q.Ask == askHello || q.Ask == askInvite || q.Ask == askPromise:
		return nil
	case q.Cluster != n.clusterID():
		return errOtherCluster
	}
	return own.Check(c.Proof)
}

func (r *reply) isOtherCluster(o *reply) bool {
	return r.Cluster != o.Cluster || r.Proof.IsOtherCluster(o.Proof)
}

func (n *Node) isForeign(r *reply) bool {
	return r.isOtherCluster(&reply{Cluster: n.clusterID(), Proof: n.proofFor("")})
}

// withoutOtherClusters removes the replies of other clusters.
func (n *Node) withoutOtherClusters(seen []*reply) []*reply {
	return slices.DeleteFunc(seen, n.isForeign)
}

// ForeignSeeds returns the seeds that belong to another cluster, each as "NAME at ADDRESS". A node looks for them while
// it has no leader or no other member, and then until they are gone.
func (n *Node) ForeignSeeds() []string {
	if found := n.foreignSeeds.Load(); found != nil {
		return *found
	}
	return nil
}

func (n *Node) findForeignSeeds() {
	var found []string
	seen, _ := n.querySeeds(n.ctx)
	for _, r := range seen {
		if len(r.Members) > 0 && n.isForeign(r) {
			found = append(found, r.ID+" at "+r.Address)
		}
	}
	slices.Sort(found)
	if len(found) > 0 && !slices.Equal(found, n.ForeignSeeds()) {
		n.log.Error("cluster.join names nodes of another cluster; keep one cluster, and let the other nodes join it "+
			"with empty disks", "nodes", found, "alert", "other_cluster")
	}
	n.foreignSeeds.Store(&found)
}

// findLeader returns a reply that names a leader, or nil. It fails if two clusters have one.
func findLeader(seen []*reply) (found *reply, err error) {
	for _, r := range seen {
		if len(r.Members) == 0 || r.Leader == "" {
			continue
		}
		if found != nil && found.isOtherCluster(r) {
			return nil, fmt.Errorf("nodes %s and %s belong to different clusters; name only one of them in cluster.join",
				found.ID, r.ID)
		}
		found = r
	}
	return found, nil
}
