package cluster

import (
	"context"

	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/cluster/peer"
)

// Peers returns the part of this node that exchanges messages with other nodes without the log. On a node without a
// cluster it reaches no node.
func (n *Node) Peers() *peer.Peers { return n.peers }

func (n *Node) newPeers() *peer.Peers {
	return peer.New(peer.Config{
		Node: n.cfg.NodeID, Logger: n.log,
		Members: func() (out []peer.Member) {
			for _, m := range n.Members() {
				out = append(out, peer.Member{ID: m.ID, Address: m.Address})
			}
			return out
		},
		Dial: func(ctx context.Context, m peer.Member) (*link.Conn, error) {
			return n.cfg.Port.Dial(ctx, m.Address, peer.Protocol, m.ID)
		},
	})
}
