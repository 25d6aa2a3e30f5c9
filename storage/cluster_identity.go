package storage

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

const (
	// FirstSecretName is the secret that each cluster commits before it serves clients.
	FirstSecretName = "token"

	identitySecretName = "cluster"
)

// ClusterIdentity distinguishes a cluster from the clusters that began with its data, by a restore or a move.
type ClusterIdentity struct {
	ID           string   `cbor:"1,keyasint"`           // 16 hex digits; not secret
	Predecessors []string `cbor:"2,keyasint,omitempty"` // ids of the clusters that had these data, the oldest first
	IsCopy       bool     `cbor:"3,keyasint,omitempty"` // made by `madang restore --copy`

	Lineage Lineage `cbor:"4,keyasint"`

	LastCopy string `cbor:"5,keyasint,omitempty"` // id of the newest copy among this cluster and its predecessors
}

// LineageID names the data for clients, which keep their saved messages and positions under it. A restore and a move
// keep it, and a copy gets its own.
func (c ClusterIdentity) LineageID() string {
	return cmp.Or(c.LastCopy, c.Origin())
}

// Origin returns the id of the first cluster from which this one descends, or its own.
func (c ClusterIdentity) Origin() string {
	if len(c.Predecessors) == 0 {
		return c.ID
	}
	return c.Predecessors[0]
}

// Lineage is what package owner needs to know about the restores and moves that have led to a cluster.
type Lineage struct {
	BeganAt  int64    `cbor:"1,keyasint,omitempty"` // time of the last one, in ms
	Subjects []string `cbor:"2,keyasint,omitempty"` // of the markers of files, one for each move

	// Move is the id of the move that has made this cluster, and MovedFrom the id of the old cluster.
	Move      string `cbor:"3,keyasint,omitempty"`
	MovedFrom string `cbor:"4,keyasint,omitempty"`

	// HasOldOrigin means that the first predecessor was below since.ClusterIdentity, so it may run without writing
	// markers.
	HasOldOrigin bool `cbor:"5,keyasint,omitempty"`
}

// ClusterIdentity returns the identity of this cluster. A cluster that began empty has no record, and derives its id
// from its first secret. The id is "" until the store has that secret.
func (s *Store) ClusterIdentity() (identity ClusterIdentity, err error) {
	record, err := s.Secret(identitySecretName)
	if err != nil {
		return identity, err
	}
	if record != nil {
		if err := decodeRecord(record, &identity); err != nil {
			return identity, fmt.Errorf("identity of the cluster: %w", err)
		}
		return identity, nil
	}
	first, err := s.Secret(FirstSecretName)
	if first != nil {
		sum := sha256.Sum256(append([]byte("madang cluster id"), first...))
		identity.ID = hex.EncodeToString(sum[:8])
	}
	return identity, err
}

// SetClusterIdentity makes the store that of another cluster, and raises it to since.ClusterIdentity. In the same batch
// it replaces the given secrets, and deletes those with a nil value. No cluster may use the store.
func (s *Store) SetClusterIdentity(identity ClusterIdentity, secrets map[string][]byte) error {
	return s.changeOffline(func(t *tx) {
		t.raiseLevel(&command.RaiseLevel{Level: since.ClusterIdentity})
		t.setSecret(identitySecretName, encodeRecord(&identity))
		for name, value := range secrets {
			if value == nil {
				t.del(secretKey(name))
			} else {
				t.setSecret(name, value)
			}
		}
	})
}
