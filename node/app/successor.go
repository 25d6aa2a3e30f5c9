package app

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"log/slog"

	"github.com/madang-chat/madang/chat/secrets"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/owner"
)

// successor describes a cluster that begins with the data of its predecessor. The zero value is a restore.
type successor struct {
	isCopy    bool   // for a drill or for staging
	namespace string // the only one, after a move

	laterSecrets []auth.TokenSecret // replace those of the store; see secrets.WithLaterChanges
}

// begin gives a closed store its own identity and secrets. It can be repeated after an interruption.
func (n successor) begin(o storage.Options) error {
	return changeStore(o, func(s *storage.Store) error { return n.setIdentity(s, o.Logger) })
}

// setIdentity is begin for an open store. log may be nil.
func (n successor) setIdentity(s *storage.Store, log *slog.Logger) error {
	old, err := s.ClusterIdentity()
	if err != nil {
		return err
	}
	id := make([]byte, 8)
	_, _ = rand.Read(id) // never fails (crypto/rand)
	next := storage.ClusterIdentity{ID: hex.EncodeToString(id), Predecessors: old.Predecessors, IsCopy: n.isCopy}
	next.Lineage = owner.NextLineage(s, old, n.namespace)
	next.LastCopy = old.LastCopy
	if n.isCopy {
		next.LastCopy = next.ID
	}
	if old.ID != "" {
		next.Predecessors = append(next.Predecessors, old.ID)
	}
	changes, err := secrets.Successor{IsCopy: n.isCopy, Namespace: n.namespace, Later: n.laterSecrets}.Changes(s, log)
	if err != nil {
		return fmt.Errorf("give the cluster its own secrets: %w", err)
	}
	if n.isCopy {
		changes[vapidSecretName], changes[backup.ClusterIDName] = nil, nil
	}
	if err := s.SetClusterIdentity(next, changes); err != nil {
		return fmt.Errorf("give the cluster its own identity: %w", err)
	}
	if n.namespace != "" { // the old cluster has given up its own uploads
		return nil
	}
	return s.InheritFiles()
}
