package app

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/calls"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// The secrets that sign the broker's own tokens are secrets of the store, which never change once they are set:
//
//	token          the first secret
//	token.N        secret number N, from 2 on: the time from which it signs (ms, 8 bytes, big endian), and the secret
//	token.N.only   present if all secrets before N are retired
const (
	tokenSecretName  = storage.FirstSecretName
	tokenSecretBytes = 32
	maxTokenSecrets  = 1000

	// signingDelay is the age at which a new secret begins to sign. A node that lags by less refuses no valid token.
	signingDelay = time.Minute
)

func laterSecretName(number int) string { return fmt.Sprintf("%s.%d", tokenSecretName, number) }

func onlySecretName(number int) string { return laterSecretName(number) + ".only" }

// tokenSecret returns the cluster's first secret for tokens, or nil until the log has one.
func (a *App) tokenSecret() []byte {
	if v := a.secret.Load(); v != nil {
		return *v
	}
	v, err := a.store.Secret(tokenSecretName)
	if err != nil || v == nil {
		return nil
	}
	a.secret.Store(&v)
	return v
}

// laterTokenSecrets reads the secrets from number 2 on.
func (a *App) laterTokenSecrets() (all []auth.TokenSecret, err error) {
	for number := 2; ; number++ {
		v, err := a.store.Secret(laterSecretName(number))
		if v == nil || err != nil {
			return all, err
		}
		if len(v) != 8+tokenSecretBytes {
			return nil, fmt.Errorf("the secret %s has %d bytes", laterSecretName(number), len(v))
		}
		only, err := a.store.Secret(onlySecretName(number))
		if err != nil {
			return nil, err
		}
		all = append(all, auth.TokenSecret{Value: v[8:], SignsFrom: time.UnixMilli(int64(binary.BigEndian.Uint64(v))), IsOnly: only != nil})
	}
}

// loadTokenSecrets passes the secrets of the store to the logins, and closes the connections of retired ones.
func (a *App) loadTokenSecrets() error {
	a.loadingSecrets.Lock()
	all, err := a.laterTokenSecrets()
	hasRetired := err == nil && a.auth.SetTokenSecrets(all)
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
	newest, err := a.newestTokenSecret(ctx)
	if err != nil {
		return err
	}
	if newest >= maxTokenSecrets {
		return asItWas("A cluster can have at most %d secrets for tokens.", maxTokenSecrets)
	}
	value := make([]byte, 8+tokenSecretBytes)
	binary.BigEndian.PutUint64(value, uint64(clock.Now().Add(signingDelay).UnixMilli()))
	_, _ = rand.Read(value[8:]) // never fails (crypto/rand)
	return a.commitTokenSecret(ctx, laterSecretName(newest+1), value)
}

// RetireTokenSecrets ends the tokens and links of all secrets but the newest, which then signs at once.
func (a *App) RetireTokenSecrets(ctx context.Context) error {
	newest, err := a.newestTokenSecret(ctx)
	if err != nil {
		return err
	}
	if newest == 1 {
		return asItWas("The cluster has only one secret for tokens; run `madang token rotate` first.")
	}
	return a.commitTokenSecret(ctx, onlySecretName(newest), []byte{1})
}

// newestTokenSecret returns the number of the newest secret. It fails below level 3, where nodes may know only the first.
func (a *App) newestTokenSecret(ctx context.Context) (int, error) {
	if err := a.awaitLog(ctx); err != nil {
		return 0, err
	}
	if a.store.Level() < 3 {
		return 0, calls.Refused(command.ErrLevel)
	}
	later, err := a.laterTokenSecrets()
	return len(later) + 1, err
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
