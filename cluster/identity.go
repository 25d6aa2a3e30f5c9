package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// A restored cluster has the secret, the names and often the addresses of its original. Its id keeps the two apart.
// Refound stores the id in the promise of the first node, and other nodes store it when they are admitted. A cluster
// that began empty has the id "", as in releases without ids.
//
// The port refuses the connections of another cluster. Only protoMembers is open to all, so that a node with an empty
// disk can learn the id. Its questions and replies name their cluster instead.

var errOtherCluster = errors.New("the two nodes belong to different clusters, since a restore or a move begins " +
	"a new one; correct cluster.join, or let the node join with an empty disk")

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
	if err == nil && r.Cluster != q.Cluster {
		return nil, errOtherCluster
	}
	return r, err
}

// checkCluster refuses the question of another cluster's node, unless it only leads to a join.
func (n *Node) checkCluster(q question) error {
	if q.Ask != askHello && q.Ask != askInvite && q.Cluster != n.clusterID() {
		return errOtherCluster
	}
	return nil
}

// withoutOtherClusters removes the replies of other clusters.
func (n *Node) withoutOtherClusters(seen []*reply) []*reply {
	return slices.DeleteFunc(seen, func(r *reply) bool { return r.Cluster != n.clusterID() })
}

// findLeader returns a reply that names a leader, or nil. It fails if two clusters have one.
func findLeader(seen []*reply) (found *reply, err error) {
	for _, r := range seen {
		if len(r.Members) == 0 || r.Leader == "" {
			continue
		}
		if found != nil && found.Cluster != r.Cluster {
			return nil, fmt.Errorf("nodes %s and %s belong to different clusters; name only one of them in cluster.join",
				found.ID, r.ID)
		}
		found = r
	}
	return found, nil
}
