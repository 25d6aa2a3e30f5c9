package cluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/internal/disk"
)

// The id of a disk is the commit index at which its node was first ready with a Config.Identity. A replacement under
// the same name therefore has a higher id. Each node remembers the highest id of each member, and refuses a lower one.
// With random ids, a node that has missed a replacement could not know which of the two disks is the old one.
//
// The file disks has link.Disks as JSON with a checksum. A node without the file gets a new id.
const (
	disksFile  = "disks"
	disksMagic = "madangd1"
	disksLimit = 1 << 20
)

var errReplaced = wrapped{link.ErrReplaced.Error() + ", so these data are outdated: start the node with the newer " +
	"disk, or remove it (madang cluster remove NAME) and let it join with an empty data directory", ErrRemoved}

// recallDisks gives the port the ids from the file disks. It fails if the store belongs to another cluster.
func (n *Node) recallDisks() error {
	n.cfg.Port.SetCluster("", protoMembers)
	if n.fresh.Load() {
		return n.cfg.removeFile(disksFile) // The ids have described data that are gone.
	}
	name := filepath.Join(n.cfg.Dir, disksFile)
	data, err := disk.ReadFile(n.cfg.Disk, name, disksLimit)
	if err == nil {
		data, err = unseal(disksMagic, data)
	}
	if err == nil {
		err = json.Unmarshal(data, &n.savedDisks)
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		n.log.Warn("cannot read the id of this disk, so it gets a new one", "file", name, "err", err)
	}
	ofStore := n.cfg.Identity()
	ofLog := cmp.Or(n.savedDisks.Cluster, ofStore)
	if ofStore != "" && ofStore != ofLog {
		return fmt.Errorf("%w: the log is of cluster %s and the store of cluster %s; use the whole data directory of "+
			"one node", ErrOtherNode, ofLog, ofStore)
	}
	n.cfg.Port.AddDisks(link.Disks{Cluster: ofLog, IDs: n.savedDisks.IDs})
	return nil
}

// identifyDisk gives this disk its id, unless it has one. The node must be ready.
func (n *Node) identifyDisk() {
	if n.proofFor("").Disk != 0 {
		return
	}
	if cluster := n.cfg.Identity(); cluster != "" {
		n.cfg.Port.AddDisks(link.Disks{Cluster: cluster, IDs: map[string]uint64{n.cfg.NodeID: n.raft.CommitIndex()}})
		n.hasNewDisk.Store(true)
	}
}

// learnDisk records the disk of the node that has replied at an address, if each node has the other as a member. A
// recovered copy of a node has the cluster's id and a high index, and must not displace its original.
func (n *Node) learnDisk(address string, r *reply) {
	own := n.proofFor(r.ID)
	if r.Proof.Cluster != own.Cluster || r.Proof.Disk <= own.PeerDisk {
		return
	}
	if hasSeat(n.Members(), r.ID, address) && hasSeat(r.Members, n.cfg.NodeID, n.cfg.Address) {
		n.cfg.Port.AddDisks(link.Disks{Cluster: own.Cluster, IDs: map[string]uint64{r.ID: r.Proof.Disk}})
	}
}

func hasSeat(members []Member, id, address string) bool {
	return slices.ContainsFunc(members, func(m Member) bool { return m.ID == id && m.Address == address })
}

// saveDisks writes the file disks if the port knows newer ids.
func (n *Node) saveDisks() error {
	known := n.cfg.Port.Disks()
	if maps.Equal(known.IDs, n.savedDisks.IDs) || n.fail.get() != nil {
		return nil
	}
	data, err := json.Marshal(known)
	if err != nil {
		return err
	}
	if err := disk.WriteFile(n.cfg.Disk, filepath.Join(n.cfg.Dir, disksFile), seal(disksMagic, data)); err != nil {
		return err
	}
	n.savedDisks = known
	return nil
}

// removeFile durably removes a file of the node's directory, if it exists.
func (c *Config) removeFile(name string) error {
	switch err := c.Disk.Remove(filepath.Join(c.Dir, name)); {
	case errors.Is(err, os.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	return c.Disk.SyncDir(c.Dir)
}
