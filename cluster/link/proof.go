package link

import (
	"errors"
	"fmt"
	"maps"
)

// Disks is what a node knows about the disks of its cluster.
type Disks struct {
	// Cluster is the id of the cluster to which the node's data belong, or "" if that is unknown.
	Cluster string `json:"cluster"`
	// IDs has the id of each node's newest disk. A disk that joins later has a higher id.
	IDs map[string]uint64 `json:"ids"`
}

// Proof is the part of Disks that a node shows to one peer. A zero field is unknown, and causes no refusal.
type Proof struct {
	Cluster  string `json:"cluster,omitempty"`
	Disk     uint64 `json:"disk,omitempty"`
	PeerDisk uint64 `json:"peer_disk,omitempty"`
}

// proofFormat is a further ALPN name in the client's hello. No server selects it.
const proofFormat = "madang-proof/1 %d %d %s"

// proofKey is the key of the context value in which a handshake stores the client's Proof.
type proofKey struct{}

// ErrReplaced means that the peer knows a newer disk under this node's name.
var ErrReplaced = errors.New("another disk has joined the cluster under this node's name")

var (
	errPeerReplaced = errors.New("the node runs on a disk that the cluster has replaced; stop that node")
	errForeignDisk  = errors.New("the node has the data of another cluster; check its data directory and cluster.join")
)

// IsOtherCluster reports whether both clusters are known and differ.
func (p Proof) IsOtherCluster(o Proof) bool {
	return p.Cluster != "" && o.Cluster != "" && p.Cluster != o.Cluster
}

// Check returns an error if a node with this proof must not work with a peer.
func (p Proof) Check(peer Proof) error {
	switch {
	case p.IsOtherCluster(peer):
		return errForeignDisk
	case p.Disk != 0 && p.Disk < peer.PeerDisk:
		return ErrReplaced
	case peer.Disk != 0 && peer.Disk < p.PeerDisk:
		return errPeerReplaced
	}
	return nil
}

func (p Proof) encode() string { return fmt.Sprintf(proofFormat, p.Disk, p.PeerDisk, p.Cluster) }

// findProof returns the proof among the ALPN names of a client, or the zero value.
func findProof(names []string) Proof {
	for _, name := range names {
		var p Proof
		if _, err := fmt.Sscanf(name, proofFormat, &p.Disk, &p.PeerDisk, &p.Cluster); err == nil {
			return p
		}
	}
	return Proof{}
}

// ProofFor returns what this node shows to a peer.
func (p *Port) ProofFor(peer string) Proof {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Proof{Cluster: p.disks.Cluster, Disk: p.disks.IDs[p.ID()], PeerDisk: p.disks.IDs[peer]}
}

// AddDisks adds to what the port knows. The port keeps its first cluster, and the highest id of each node.
func (p *Port) AddDisks(d Disks) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.disks.Cluster == "" {
		p.disks = Disks{Cluster: d.Cluster, IDs: map[string]uint64{}}
	}
	for node, id := range d.IDs {
		p.disks.IDs[node] = max(p.disks.IDs[node], id)
	}
}

// Disks returns a copy of what the port knows.
func (p *Port) Disks() Disks {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Disks{Cluster: p.disks.Cluster, IDs: maps.Clone(p.disks.IDs)}
}
