package delivery

import (
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/storage"
)

// A visitor of a support desk gets an alias in place of each login. So a visitor shares no frame with other clients,
// and each payload passes through entryFor or encodeOnce.

func (c *Subscriber) isVisitor() bool { return c.ID.Load().Visitor }

func (w *worker) aliasesFor(c *Subscriber) access.Aliases { return w.p.cfg.Calls.Aliases(c.Session.NS) }

// entryFor returns an entry as the client of a cursor gets it. That is e itself if the client can share its frame.
func (w *worker) entryFor(cur *cursor, e *storage.Entry) *storage.Entry {
	e = e.SeenFrom(cur.room.key, cur.visibleFrom)
	if !cur.client.isVisitor() {
		return e
	}
	aliases, masked := w.aliasesFor(cur.client), *e
	masked.User, masked.JSON = aliases.Of(e.User), aliases.Mask(e.JSON)
	return &masked
}
