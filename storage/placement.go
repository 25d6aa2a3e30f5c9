package storage

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// Each namespace lives in one cluster. Its placement says whether that is this one. Apply refuses the writes of a namespace
// that is not served, so the log alone decides which of two clusters takes them.

// Placement is the state of a namespace in this cluster.
type Placement struct {
	State command.NamespaceState `cbor:"1,keyasint"`
	Move  string                 `cbor:"2,keyasint,omitempty"` // id of its last move
	Until int64                  `cbor:"3,keyasint,omitempty"` // log time at which the pause of that move ends
	URLs  []string               `cbor:"4,keyasint,omitempty"` // of the cluster to which it has moved

	IsDropping bool `cbor:"5,keyasint,omitempty"` // the leader deletes its records
	IsDropped  bool `cbor:"6,keyasint,omitempty"` // it has done so

	Creation  Creation `cbor:"7,keyasint,omitempty"` // since level 5: begins with each deletion; 0 = never deleted
	ResumedAt int64    `cbor:"8,keyasint,omitempty"` // since level 5: log time at which the name was used again

	// Recovery is set if the present use of the name began after a recovery, which may have lost an earlier one.
	Recovery Creation `cbor:"9,keyasint,omitempty"`

	// CorrectedAt replaces the time of a Creation that a wrong clock has put ahead. It exists since level 6.
	CorrectedAt int64 `cbor:"10,keyasint,omitempty"`
}

// unlisted is the name of the placement for all namespaces without one. A move or a recovery creates it.
const unlisted = ""

// placements has all placements, by namespace. A batch that changes one replaces the whole map.
type placements map[string]Placement

// at returns the placement of a namespace at a log time.
func (all placements) at(ns string, now int64) Placement {
	p, isListed := all[ns]
	if !isListed {
		p = all[unlisted]
	}
	if p.State == "" || p.State == command.NamespacePaused && now >= p.Until {
		p.State = command.NamespaceServed
	}
	return p
}

// IsServed reports whether clients may use the namespace here.
func (p *Placement) IsServed() bool { return p.State == command.NamespaceServed }

// IsGone reports whether the namespace has moved or was deleted.
func (p *Placement) IsGone() bool { return !p.IsServed() && p.State != command.NamespacePaused }

// Refusal returns the answer to a write. Its outcome is Done if the namespace is served.
func (p *Placement) Refusal(ns string) command.Result {
	switch {
	case p.IsServed():
		return command.Result{}
	case p.State == command.NamespacePaused:
		return command.Result{Outcome: command.Paused, Detail: fmt.Sprintf("namespace %q is moving to another cluster; try again in a few seconds", ns)}
	case p.State == command.NamespaceDeleted:
		return command.Result{Outcome: command.Forbidden, Detail: fmt.Sprintf("namespace %q was deleted", ns)}
	case len(p.URLs) == 0:
		return command.Result{Outcome: command.Moved, Detail: fmt.Sprintf("this cluster does not serve namespace %q; check the address", ns)}
	}
	return command.Result{Outcome: command.Moved, Detail: fmt.Sprintf("namespace %q has moved; use %s", ns, p.URLs[0])}
}

// Placement returns the present state of a namespace. It never reads the disk.
func (s *Store) Placement(ns string) Placement {
	all := *s.placements.Load()
	if len(all) == 0 {
		return Placement{State: command.NamespaceServed}
	}
	if p := all.at(ns, 0); p.State != command.NamespacePaused { // only a pause needs the clock, which takes a lock
		return p
	}
	return all.at(ns, s.Now())
}

// WasInterrupted reports whether a namespace is suspended or not served, or was ever deleted. It takes no lock, and
// so counts a pause that has run out.
func (s *Store) WasInterrupted(ns string) bool {
	p := s.placements.Load().at(ns, 0)
	return !p.IsServed() || p.Creation != 0 || s.IsSuspended(ns)
}

// PlacedNamespaces returns the namespaces whose state was ever changed, in byte order.
func (s *Store) PlacedNamespaces() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(*s.placements.Load())), func(ns string) bool { return ns == unlisted })
}

// loadPlacements reads all placements into memory.
func (s *Store) loadPlacements() error {
	all := placements{}
	err := kv.Scan(s.db, []byte{prefixPlacement}, nil, decodeEach(func(k []byte, p *Placement) bool {
		all[string(bytes.TrimSuffix(k[1:], []byte{separator}))] = *p
		return true
	}))
	s.placements.Store(&all)
	return err
}

func (t *tx) placement(ns string) Placement { return t.placements.at(ns, t.now) }

func (t *tx) serves(ns string) bool {
	return len(*t.placements) == 0 || t.placement(ns).State == command.NamespaceServed
}

// checkServed refuses a write to a namespace that is not served.
func (t *tx) checkServed(c command.Command) command.Result {
	if len(*t.placements) == 0 {
		return command.Result{}
	}
	ns := command.WrittenNamespace(c)
	if ns == "" {
		return command.Result{}
	}
	p := t.placement(ns)
	return p.Refusal(ns)
}

func (t *tx) setPlacement(ns string, p Placement) {
	t.setUncached(key(prefixPlacement, ns), encodeRecord(&p))
	all := maps.Clone(*t.placements)
	all[ns] = p
	t.placements, t.changed.Placed = &all, true
}

// place changes the state of a namespace. The result has the end of the pause in TS.
func (t *tx) place(c *command.Place) command.Result {
	was := t.placement(c.NS)
	next, why := nextPlacement(was, c, t.now)
	if why != "" {
		return refused("namespace %q %s", c.NS, why)
	}
	if next.State == command.NamespaceDeleted { // After a move, the new cluster has the holds.
		if r := t.checkNamespaceHolds(c.NS); r.Outcome != command.Done {
			return r
		}
	}
	next.Creation = t.creationAfter(&was, &next)
	if next.Creation == was.Creation {
		next.Recovery, next.CorrectedAt = was.Recovery, was.CorrectedAt
	} else if was.CorrectedAt != 0 { // A restore needs creations that rise.
		next.Creation, next.CorrectedAt = max(next.Creation, was.Creation+1), t.now
	}
	next.ResumedAt = was.ResumedAt
	if t.has(since.Creations) && was.IsDropped && next.IsServed() {
		next.ResumedAt = t.now
	}
	t.setPlacement(c.NS, next)
	t.changed.FilesDue = t.changed.FilesDue || next.IsDropping
	return command.Result{TS: next.Until}
}

// nextPlacement returns the placement after a command, or the end of a sentence that says why it is refused.
func nextPlacement(p Placement, c *command.Place, now int64) (next Placement, why string) {
	isPaused, isOfMove := p.State == command.NamespacePaused, c.Move != "" && c.Move == p.Move
	switch {
	case !c.State.Known():
		return p, "cannot have an unknown state"
	case isPaused && c.Move != "" && !isOfMove:
		return p, "is paused for another move; wait until that has ended"
	case c.State == command.NamespacePaused && p.IsGone():
		return p, fmt.Sprintf("is %s, so it cannot move from here", p.State)
	case c.State == command.NamespacePaused:
		return Placement{State: c.State, Move: c.Move, Until: now + c.For}, ""
	case c.State == command.NamespaceMoved && c.IsConfirmed && p.IsServed():
		return Placement{State: c.State, URLs: c.URLs}, ""
	case c.State == command.NamespaceMoved && c.IsConfirmed && p.State == c.State,
		c.State == command.NamespaceMoved && isOfMove && c.Until == p.Until && !p.IsServed():
		p.State, p.URLs = c.State, c.URLs
		return p, ""
	case c.State == command.NamespaceMoved:
		return p, "is not paused for this move, or no longer; it has not moved"
	case c.State == command.NamespaceServed && !p.IsGone():
		return Placement{State: c.State}, ""
	case !c.IsConfirmed:
		return p, fmt.Sprintf("is %s; confirm the change with its name", p.State)
	case c.State == command.NamespaceServed && p.IsDropping:
		return p, "is still being deleted; try again when that is done"
	case c.State == command.NamespaceServed:
		return Placement{State: c.State}, ""
	case isPaused:
		return p, "is paused for a move; wait until that has ended"
	case p.IsServed():
		p = Placement{}
	}
	p.State, p.IsDropping = cmp.Or(p.State, c.State), !p.IsDropped
	return p, ""
}
