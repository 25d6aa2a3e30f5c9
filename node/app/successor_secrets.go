package app

import (
	"encoding/json"
	"log/slog"
	"slices"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// replaceSecrets returns the changes of the store's secrets, with nil for a deletion. The successor gets a new first
// secret. Of its predecessor's secrets it keeps only derived keys, and a copy keeps nothing. log may be nil.
func (n successor) replaceSecrets(s *storage.Store, log *slog.Logger) (map[string][]byte, error) {
	old, err := readClusterSecrets(s)
	if err != nil {
		return nil, err
	}
	changes := map[string][]byte{tokenSecretName: newTokenSecret(), storage.OldTokensSecretName: nil}
	for i := range old.own {
		changes[laterSecretName(i+1)], changes[onlySecretName(i+1)] = nil, nil
	}
	if n.isCopy {
		changes[inheritedSecretName], changes[vapidSecretName], changes[backup.ClusterIDName] = nil, nil, nil
		return changes, nil
	}
	inherited, err := n.inherit(s, old)
	if err != nil {
		return nil, err
	}
	if n.namespace != "" && inherited.opensAllNamespaces() && log != nil {
		log.Warn("this cluster keeps a secret of release 0.4.0 or older, so that its users stay logged in; " +
			"that secret also signs for the other namespaces of the old cluster. If other people operate this cluster, " +
			"run `madang token rotate` and then `madang token retire` in the old one")
	}
	changes[inheritedSecretName], err = json.Marshal(inherited)
	return changes, err
}

// inherit returns the keys of the namespaces that the successor begins with. A namespace that it creates later is
// new, even if the predecessor has a namespace with that name.
func (n successor) inherit(s *storage.Store, old *clusterSecrets) (*inheritedSecrets, error) {
	namespaces := []string{n.namespace}
	if n.namespace == "" {
		stored, err := s.Namespaces()
		if err != nil {
			return nil, err
		}
		namespaces = append(stored, topic.DefaultNamespace)
	}
	inherited := &inheritedSecrets{HashKeys: map[string][]byte{}}
	secrets := n.laterSecrets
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
