package app

import (
	"context"
	"fmt"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	maxTokenSecrets = 1000

	// signingDelay is the age at which a new secret begins to sign. A node that lags by less refuses no valid token.
	signingDelay = time.Minute
)

// hashKey is clusterSecrets.hashKey with the secrets that this node has loaded.
func (a *App) hashKey(ns string) []byte { return a.secrets.Load().hashKey(ns) }

// loadTokenSecrets passes the secrets of the store to the logins, and closes the connections of retired ones.
func (a *App) loadTokenSecrets() error {
	a.loadingSecrets.Lock()
	secrets, err := readClusterSecrets(a.store)
	hasRetired := false
	if err == nil {
		a.secrets.Store(secrets)
		hasRetired = a.auth.SetTokenSecrets(secrets.forTokens())
	}
	a.loadingSecrets.Unlock()
	if err != nil {
		return fmt.Errorf("read the secrets of tokens: %w", err)
	}
	if hasRetired {
		a.broker.Recheck()
	}
	return nil
}

// followTokenSecrets loads the secrets after each change, until the node stops. A node that cannot read them ends, because it
// might accept retired ones.
func (a *App) followTokenSecrets() {
	watch := a.store.WatchFor(func(ch *storage.Changes) bool { return ch.Secrets || ch.Reset })
	defer watch.Close()
	for {
		if err := a.loadTokenSecrets(); err != nil {
			a.fail(err)
			return
		}
		select {
		case <-watch.Wake():
			watch.Take()
		case <-a.ctx.Done():
			return
		}
	}
}

// RotateTokenSecret adds a secret, which signs the broker's tokens after signingDelay. The earlier ones stay valid.
func (a *App) RotateTokenSecret(ctx context.Context) error {
	secrets, err := a.committedSecrets(ctx)
	if err != nil {
		return err
	}
	if len(secrets.own) >= maxTokenSecrets {
		return asItWas("A cluster can have at most %d secrets for tokens.", maxTokenSecrets)
	}
	value := newLaterSecret(clock.Now().Add(signingDelay))
	return a.commitTokenSecret(ctx, laterSecretName(len(secrets.own)+1), value)
}

// RetireTokenSecrets ends the tokens and links of all secrets but the newest, which then signs at once.
func (a *App) RetireTokenSecrets(ctx context.Context) error {
	secrets, err := a.committedSecrets(ctx)
	if err != nil {
		return err
	}
	if len(secrets.forTokens()) <= 1 {
		return asItWas("The cluster has only one secret for tokens; run `madang token rotate` first.")
	}
	return a.commitTokenSecret(ctx, onlySecretName(len(secrets.own)), []byte{1})
}

// committedSecrets returns the secrets of the whole log.
func (a *App) committedSecrets(ctx context.Context) (*clusterSecrets, error) {
	if err := a.awaitLog(ctx); err != nil {
		return nil, err
	}
	return readClusterSecrets(a.store)
}

// commitTokenSecret sets a secret. If two admins set the same one at once, the first value wins and serves both.
func (a *App) commitTokenSecret(ctx context.Context, name string, value []byte) error {
	if _, err := a.calls.Write(ctx, &command.Secret{Name: name, Value: value}); err != nil {
		return err
	}
	err := a.calls.Settle(ctx, func() (bool, error) {
		v, err := a.store.Secret(name)
		return v != nil, err
	})
	if err != nil {
		return err
	}
	return a.loadTokenSecrets()
}
