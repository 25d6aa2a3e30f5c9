package broker

import (
	"maps"
	"slices"
	"strings"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// The log publishes the wills of a node that counts as lost, although the node may only be cut off. The node
// then ends these connections. Their clients connect again, store a new will, and can announce that they are back.

// trackWill records which session in the log has the will of a new connection.
func (c *client) trackWill() {
	if w := c.will; w != nil && (w.plain != nil || w.action.Append != nil && c.Stored) {
		c.willOwner.Store(c.plain.owner)
		c.disconnectIfWillPublished()
	}
}

// disconnectIfWillPublished ends the connection if the log no longer has its will. It is safe for concurrent use.
func (c *client) disconnectIfWillPublished() {
	o := c.willOwner.Load()
	if o == nil || c.Context.Err() != nil {
		return
	}
	if s, err := c.b.cfg.Store.Session(o.Session); err == nil && (s == nil || s.Epoch == o.Epoch && !s.HasWill) {
		c.DisconnectWith(frame.ReasonServerBusy, "", "the will was published while this node was cut off; connect again")
	}
}

// checkWill checks the will of the connection that uses a session.
func (b *Broker) checkWill(id storage.SessionID) {
	if id.User != command.PlainUser { // see client.device
		id.User = strings.TrimPrefix(id.User, command.PlainUser)
	}
	if c := b.connectionOf(id); c != nil {
		c.disconnectIfWillPublished()
	}
}

// rejoin commits that this node is up, and then checks all wills. It is for a snapshot, which does not say what happened
// while the node was cut off.
func (b *Broker) rejoin(isLost bool) {
	if isLost {
		b.cfg.Log.Propose(&command.NodeUp{Node: b.cfg.Node, Boot: b.cfg.Boot}, command.Ignore)
	}
	b.mu.Lock()
	all := slices.Collect(maps.Values(b.sessions))
	b.mu.Unlock()
	b.goIfRunning(func() {
		for _, c := range all {
			c.disconnectIfWillPublished()
		}
	})
}
