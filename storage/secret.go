package storage

import (
	"fmt"

	"github.com/madang-chat/madang/storage/command"
)

const secretVersion = 1

// secret stores a secret if it has no value yet: version, the value.
func (t *tx) secret(c *command.Secret) command.Result {
	k := appendName(key(prefixSecret), c.Name)
	if t.get(k) != nil {
		return command.Result{Present: true}
	}
	t.set(k, append(append(make([]byte, 0, len(c.Value)+1), secretVersion), c.Value...))
	t.changed.Secrets = true
	return command.Result{}
}

// Secret returns a secret of the cluster, nil if it has not been set yet.
func (s *Store) Secret(name string) ([]byte, error) {
	b, err := s.read(appendName(key(prefixSecret), name))
	if b == nil || err != nil {
		return nil, err
	}
	r := readRecord(b, secretVersion)
	if r.Bad {
		return nil, fmt.Errorf("%w: secret %q", r.Fault(ErrEntry), name)
	}
	return r.Rest, nil
}
