package app

import (
	"context"
	"encoding/json"
	"io"
	"net"

	"github.com/madang-chat/madang/internal/clock"
)

// rosterProtocol exchanges the roster entries of two nodes on one connection: each side sends its own, in JSON.
// The streams of package peer need connections in both directions, which a node that is behind may lack.
const rosterProtocol = "madang-roster/1"

const (
	rosterExchangeTime = 2 * rosterEvery
	maxRosterEntry     = 64 << 10
)

// pollRoster exchanges entries with the members that this node can dial, while it is behind.
func (a *App) pollRoster() {
	for clock.Sleep(a.ctx, rosterEvery) {
		if a.behind() == nil || a.notStarted() != nil {
			continue
		}
		for _, m := range a.node.Members() {
			if m.ID == a.nodeName() {
				continue
			}
			a.running.Go(func() {
				ctx, cancel := context.WithTimeout(a.ctx, rosterExchangeTime)
				defer cancel()
				if c, err := a.node.Dial(ctx, m.ID, rosterProtocol); err == nil {
					a.exchangeEntries(c, m.ID)
				}
			})
		}
	}
}

// serveRoster responds to pollRoster of other nodes.
func (a *App) serveRoster() {
	l := a.node.Listener(rosterProtocol)
	defer context.AfterFunc(a.ctx, func() { _ = l.Close() })()
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		a.running.Go(func() { a.exchangeEntries(c, c.RemoteAddr().String()) })
	}
}

// exchangeEntries closes the connection. After an error, the entry of the other node expires as usual.
func (a *App) exchangeEntries(c net.Conn, node string) {
	defer c.Close()
	_ = c.SetDeadline(clock.Deadline(rosterExchangeTime))
	_, own := a.roster.Own()
	if _, err := c.Write(own); err != nil {
		return
	}
	var entry json.RawMessage
	if json.NewDecoder(io.LimitReader(c, maxRosterEntry)).Decode(&entry) == nil {
		a.roster.update(node, entry)
	}
}
