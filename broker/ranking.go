package broker

import (
	"cmp"
	"slices"
	"strings"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/storage/command"
)

// RankedClient is a connection with its figures.
type RankedClient struct {
	calls.Connected
	User, Listener string
	Counts         ClientCounts
	Filters        func() []command.Subscription // waits for the client's worker
}

// ClientCounts has the figures of one connection since its CONNECT.
type ClientCounts = clientCounts

// TopClients returns the connections of a namespace on this node with the highest score, at most limit. Equal scores are
// ordered by user and device. With a part, user, device or address must contain it, in any case.
func (b *Broker) TopClients(ns, part string, score func(ClientCounts) uint64, limit int) []RankedClient {
	type scored struct {
		*client
		score   uint64
		figures clientCounts
	}
	compare := func(x, y scored) int {
		if x.score != y.score {
			return cmp.Compare(y.score, x.score)
		}
		return cmp.Or(strings.Compare(x.Session.User, y.Session.User), strings.Compare(x.Session.Client, y.Session.Client))
	}
	b.mu.Lock()
	all := make([]*client, 0, len(b.clients))
	for c := range b.clients {
		all = append(all, c)
	}
	b.mu.Unlock()
	part = strings.ToLower(part)
	top := make([]scored, 0, limit+1)
	for _, c := range all {
		if c.Session.NS != ns || part != "" && !c.hasInName(part) {
			continue
		}
		x := scored{client: c, figures: c.counts()}
		x.score = score(x.figures)
		if len(top) == limit && compare(x, top[limit-1]) >= 0 {
			continue
		}
		at, _ := slices.BinarySearchFunc(top, x, compare)
		top = slices.Insert(top, at, x)
		top = top[:min(len(top), limit)]
	}
	out := make([]RankedClient, len(top))
	for i, x := range top {
		out[i] = RankedClient{x.describe(), x.Session.User, x.Conn.Listener(), x.figures, x.Filters}
	}
	return out
}

// hasInName reports whether user, device or address of the client contains a text in lower case.
func (c *client) hasInName(part string) bool {
	return strings.Contains(strings.ToLower(c.Session.User), part) || strings.Contains(strings.ToLower(c.Session.Client), part) ||
		strings.Contains(c.Conn.RemoteAddr().Addr().String(), part)
}
