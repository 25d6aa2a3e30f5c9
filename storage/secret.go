package storage

import (
	"fmt"

	"github.com/madang-chat/madang/storage/command"
)

const secretVersion = 1

func secretKey(name string) []byte { return appendName(key(prefixSecret), name) }

// secret stores a secret if it has no value yet: version, the value.
func (t *tx) secret(c *command.Secret) command.Result {
	if t.get(secretKey(c.Name)) != nil {
		return command.Result{Present: true}
	}
	t.setSecret(c.Name, c.Value)
	return command.Result{}
}

func (t *tx) setSecret(name string, value []byte) {
	t.set(secretKey(name), append([]byte{secretVersion}, value...))
	t.changed.Secrets = true
}

// Secret returns a secret of the cluster, nil if it has not been set yet.
func (s *Store) Secret(name string) ([]byte, error) {
	b, err := s.read(secretKey(name))
	if b == nil || err != nil {
		return nil, err
	}
	r := readRecord(b, secretVersion)
	if r.Bad {
		return nil, fmt.Errorf("%w: secret %q", r.Fault(ErrEntry), name)
	}
	return r.Rest, nil
}
