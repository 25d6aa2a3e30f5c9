package secrets

import (
	"encoding/json"
	"errors"
	"log/slog"
	"slices"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// Successor describes a cluster that begins with the data of its predecessor. The zero value is a restore.
type Successor struct {
	IsCopy    bool               // for a drill or for staging
	Namespace string             // the only one, after a move
	Later     []auth.TokenSecret // replace those of the store; see WithLaterChanges
}

// Changes returns the changes of the store's secrets, with nil for a deletion. The successor gets a new first
// secret. Of its predecessor's secrets it keeps only derived keys, and a copy keeps nothing. log may be nil.
func (n Successor) Changes(s *storage.Store, log *slog.Logger) (map[string][]byte, error) {
	old, err := read(s)
	if err != nil {
		return nil, err
	}
	changes := map[string][]byte{firstName: newTokenSecret(), storage.OldTokensSecretName: nil}
	for i := range old.own {
		changes[laterName(i+1)], changes[onlyName(i+1)] = nil, nil
	}
	if n.IsCopy {
		changes[inheritedName] = nil
		return changes, nil
	}
	inherited, err := n.inherit(s, old)
	if err != nil {
		return nil, err
	}
	if n.Namespace != "" && inherited.opensAllNamespaces() && log != nil {
		log.Warn("this cluster keeps a secret of release 0.4.0 or older, so that its users stay logged in; " +
			"that secret also signs for the other namespaces of the old cluster. If other people operate this cluster, " +
			"run `madang token rotate` and then `madang token retire` in the old one")
	}
	changes[inheritedName], err = json.Marshal(inherited)
	return changes, err
}

// inherit returns the keys of the namespaces that the successor begins with. A namespace that it creates later is
// new, even if the predecessor has a namespace with that name.
func (n Successor) inherit(s *storage.Store, old *clusterSecrets) (*inheritedSecrets, error) {
	namespaces := []string{n.Namespace}
	if n.Namespace == "" {
		stored, err := s.Namespaces()
		if err != nil {
			return nil, err
		}
		namespaces = append(stored, topic.DefaultNamespace)
	}
	inherited := &inheritedSecrets{HashKeys: map[string][]byte{}}
	secrets := n.Later
	if secrets == nil {
		secrets = old.forTokens()
	}
	for _, secret := range secrets {
		if secret.Value != nil && !old.hasOldTokens {
			secret.OldKey = nil
		}
		inherited.Tokens = append(inherited.Tokens, secret.Inherit(namespaces))
	}
	for _, ns := range namespaces {
		desk, err := s.Room(storage.RoomKey{NS: ns, Room: access.DeskRoom})
		if err != nil {
			return nil, err
		}
		if desk != nil {
			inherited.HashKeys[ns] = old.hashKey(ns)
		}
	}
	return inherited, nil
}

// opensAllNamespaces reports whether a secret that is not retired has a key for tokens of the old form.
func (i *inheritedSecrets) opensAllNamespaces() bool {
	for _, secret := range slices.Backward(i.Tokens) {
		if secret.OldKey != nil || secret.IsOnly {
			return secret.OldKey != nil
		}
	}
	return false
}

// WithLaterChanges returns the secrets of a store with the rotations and retirements of a later one. Of another
// cluster's secrets it takes only the retirements, since that cluster may have been a drill.
func WithLaterChanges(s, later *storage.Store) ([]auth.TokenSecret, error) {
	own, ownErr := read(s)
	next, nextErr := read(later)
	identity, err := s.ClusterIdentity()
	if err := errors.Join(ownErr, nextErr, err); err != nil {
		return nil, err
	}
	secrets := own.forTokens()
	for i, secret := range next.forTokens() {
		switch {
		case i < len(secrets):
			secrets[i].IsOnly = secrets[i].IsOnly || secret.IsOnly
		case secret.Cluster == identity.ID:
			secrets = append(secrets, secret)
		default:
			secrets = append(secrets, auth.TokenSecret{Cluster: secret.Cluster, IsOnly: secret.IsOnly})
		}
	}
	return secrets, nil
}
