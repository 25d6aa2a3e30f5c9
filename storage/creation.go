package storage

import (
	"cmp"
	"time"

	"github.com/madang-chat/madang/storage/since"
)

// The name of an account or a namespace can be used again: after a deletion, a restore or a recovery. From level 5 on,
// each use has its own Creation, and the broker's tokens name it.

// OldTokensSecretName is present in a cluster that has served clients below level 5. Its first secret may have signed
// tokens that name no creation.
const OldTokensSecretName = FirstSecretName + ".old"

// Creation distinguishes the accounts or namespaces that have had one name. It is the log time in ms, followed by three
// digits of the raft index. An index alone would repeat after a restore.
type Creation uint64

const creationsPerMs = 1000

// Time returns the log time of the creation, in ms.
func (c Creation) Time() int64 { return int64(c / creationsPerMs) }

// newCreation returns the creation of the current entry, or 0 below level 5.
func (t *tx) newCreation() Creation {
	if !t.has(since.Creations) {
		return 0
	}
	return Creation(uint64(max(t.now, 1))*creationsPerMs + t.index%creationsPerMs)
}

// creationAfter returns the creation of a namespace whose placement changes. A deletion begins the next use of the
// name. If the records went below level 5 or by a move, that use begins when the namespace is served again.
func (t *tx) creationAfter(was, next *Placement) Creation {
	beginsDeletion := next.IsDropping && !was.IsDropping
	if beginsDeletion || (was.IsDropped && next.IsServed() && was.Creation == 0) {
		return t.newCreation()
	}
	return was.Creation
}

// CreatedAt returns the log time, in ms, at which the namespace was last deleted, or 0.
func (p *Placement) CreatedAt() int64 { return cmp.Or(p.CorrectedAt, p.Creation.Time()) }

// TokenCreation returns the creation that the broker's own tokens name. Tokens of an issuer are judged by Creation
// alone, so that a recovery does not make iat necessary in new namespaces.
func (p *Placement) TokenCreation() Creation { return cmp.Or(p.Recovery, p.Creation) }

// EndLostNamespaces ends the broker's tokens for each namespace without records, except for the default one. A recovery
// keeps the keys of the cluster, but may have lost all entries of such a namespace. Nothing else may use the store
// meanwhile. Below level 5 it does nothing.
func (s *Store) EndLostNamespaces(now time.Time, defaultNamespace string) error {
	if !s.Has(since.ClusterIdentity) {
		return nil
	}
	kept, err := s.Namespaces()
	if err != nil {
		return err
	}
	return s.changeOffline(func(t *tx) {
		isKept := map[string]bool{}
		for _, ns := range append(kept, defaultNamespace) {
			isKept[ns] = true
			if _, isListed := (*t.placements)[ns]; !isListed && t.serves(ns) {
				t.setPlacement(ns, t.placement(ns))
			}
		}
		t.setPlacement(unlisted, t.placement(unlisted))
		recovery := Creation(max(now.UnixMilli(), t.now+1)) * creationsPerMs
		for ns, p := range *t.placements {
			switch {
			case p.Creation != 0 && (p.IsDropping || p.IsDropped): // the lost entries may have resumed it
				p.Creation, p.Recovery, p.CorrectedAt = recovery, 0, 0
			case !isKept[ns]:
				p.Recovery = recovery
			default:
				continue
			}
			t.setPlacement(ns, p)
		}
	})
}

// noteOldTokens sets OldTokensSecretName when the cluster reaches level 5. A new cluster comes from level 1, and has no
// entries yet.
func (t *tx) noteOldTokens(formerLevel int) {
	if t.get(secretKey(FirstSecretName)) == nil {
		return
	}
	t.changed.Secrets = true // the absence of the note also counts only from now on
	if formerLevel > since.First || t.meta.Pos > 0 {
		t.setSecret(OldTokensSecretName, []byte{1})
	}
}
