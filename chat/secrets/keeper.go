package secrets

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	maxTokenSecrets = 1000

	// signingDelay is the age at which a new secret begins to sign. A node that lags by less refuses no valid token.
	signingDelay = time.Minute
)

// Keeper gives the logins of a node the secrets of its store, and commits new ones. Set all fields and call Load before
// any other method. It is safe for concurrent use.
type Keeper struct {
	Store    *storage.Store
	Auth     *auth.Chain
	Calls    *calls.Calls
	Barrier  func(context.Context) error // waits until this node has all acknowledged writes
	OnRetire func()                      // must close the connections whose tokens are no longer valid

	loading sync.Mutex // held by Load
	loaded  atomic.Pointer[clusterSecrets]
}

// HashKey returns the key for the stored hashes of a namespace, or nil until the first secret is committed.
func (k *Keeper) HashKey(ns string) []byte { return k.loaded.Load().hashKey(ns) }

// LineageID returns the name under which clients keep the cluster's data, or "" until the first secret is committed.
func (k *Keeper) LineageID() string {
	if secrets := k.loaded.Load(); secrets != nil {
		return secrets.lineageID
	}
	return ""
}

// StartCommands returns the command that gives a new cluster its first secret. The first one in the log wins.
func (k *Keeper) StartCommands() []command.Command {
	if len(k.loaded.Load().own) > 0 {
		return nil
	}
	return []command.Command{&command.Secret{Name: firstName, Value: newTokenSecret()}}
}

// Load passes the secrets of the store to the logins, and closes the connections of retired ones.
func (k *Keeper) Load() error {
	k.loading.Lock()
	secrets, err := read(k.Store)
	hasRetired := false
	if err == nil {
		k.loaded.Store(secrets)
		hasRetired = k.Auth.SetTokenSecrets(secrets.forTokens())
	}
	k.loading.Unlock()
	if err != nil {
		return fmt.Errorf("read the secrets of tokens: %w", err)
	}
	if hasRetired {
		k.OnRetire()
	}
	return nil
}

// Follow loads the secrets after each change, until ctx ends. After an error the node must exit, because it might
// accept retired secrets.
func (k *Keeper) Follow(ctx context.Context) error {
	watch := k.Store.WatchFor(func(ch *storage.Changes) bool { return ch.Secrets || ch.Reset })
	defer watch.Close()
	for {
		if err := k.Load(); err != nil {
			return err
		}
		select {
		case <-watch.Wake():
			watch.Take()
		case <-ctx.Done():
			return nil
		}
	}
}

// Rotate adds a secret, which signs the broker's tokens after signingDelay. The earlier ones stay valid.
func (k *Keeper) Rotate(ctx context.Context) error {
	secrets, err := k.committed(ctx)
	if err != nil {
		return err
	}
	if len(secrets.own) >= maxTokenSecrets {
		return problem.New(problem.Conflict,
			"A cluster can have at most %d secrets for tokens. The cluster was not changed.", maxTokenSecrets)
	}
	value := newLaterSecret(clock.Now().Add(signingDelay))
	return k.commit(ctx, laterName(len(secrets.own)+1), value)
}

// Retire revokes the tokens and links of all secrets but the newest, which then signs at once.
func (k *Keeper) Retire(ctx context.Context) error {
	secrets, err := k.committed(ctx)
	if err != nil {
		return err
	}
	if len(secrets.forTokens()) <= 1 {
		return problem.New(problem.Conflict,
			"The cluster has only one secret for tokens; run `madang token rotate` first. The cluster was not changed.")
	}
	return k.commit(ctx, onlyName(len(secrets.own)), []byte{1})
}

// committed returns the secrets of the whole log.
func (k *Keeper) committed(ctx context.Context) (*clusterSecrets, error) {
	if err := k.Barrier(ctx); err != nil {
		return nil, err
	}
	return read(k.Store)
}

// commit sets a secret. If two admins set the same one at once, the first value wins and serves both.
func (k *Keeper) commit(ctx context.Context, name string, value []byte) error {
	if _, err := k.Calls.Write(ctx, &command.Secret{Name: name, Value: value}); err != nil {
		return err
	}
	err := k.Calls.Settle(ctx, func() (bool, error) {
		v, err := k.Store.Secret(name)
		return v != nil, err
	})
	if err != nil {
		return err
	}
	return k.Load()
}
