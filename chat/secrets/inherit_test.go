package secrets

import (
	"bytes"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// closedStore is the store of a cluster with a desk in the namespaces shop and other.
type closedStore struct {
	t       *testing.T
	options storage.Options
	log     strings.Builder
}

func newClosedStore(t *testing.T, level int, more ...command.Command) *closedStore {
	c := &closedStore{t: t}
	c.options = storage.Options{Dir: "store", FS: vfs.NewMem(), Logger: slog.New(slog.NewTextHandler(&c.log, nil))}
	all := append([]command.Command{
		&command.Secret{Name: firstName, Value: newTokenSecret()},
		&command.RaiseLevel{Level: level},
		&command.RoomCreate{Room: storage.RoomKey{NS: "shop", Room: access.DeskRoom}, Kind: command.Public},
		&command.RoomCreate{Room: storage.RoomKey{NS: "other", Room: access.DeskRoom}, Kind: command.Public},
	}, more...)
	c.use(func(s *storage.Store) {
		for i, cmd := range all {
			index := uint64(i + 1)
			group := logentry.Group{Node: "n", Boot: 1, First: index, Commands: [][]byte{command.Encode(cmd)}}
			_, err := s.Apply([]logentry.Entry{{Index: index, Time: 1, Groups: []logentry.Group{group}}})
			c.must(err)
		}
	})
	return c
}

func (c *closedStore) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *closedStore) use(f func(*storage.Store)) {
	s, err := storage.Open(c.options)
	c.must(err)
	f(s)
	c.must(s.Close())
}

// passTo makes the store that of a new cluster.
func (c *closedStore) passTo(n Successor) {
	c.use(func(s *storage.Store) {
		old, err := s.ClusterIdentity()
		c.must(err)
		changes, err := n.Changes(s, c.options.Logger)
		c.must(err)
		next := storage.ClusterIdentity{ID: old.ID + "0", Predecessors: append(old.Predecessors, old.ID)}
		c.must(s.SetClusterIdentity(next, changes))
	})
}

func (c *closedStore) secrets() (all *clusterSecrets) {
	c.use(func(s *storage.Store) {
		var err error
		all, err = read(s)
		c.must(err)
	})
	return all
}

func TestMoveTakesOnlyTheKeysOfItsNamespace(t *testing.T) {
	raise := &command.RaiseLevel{Level: 5}
	rotate := &command.Secret{Name: laterName(2), Value: newLaterSecret(time.Now())}
	retire := &command.Secret{Name: onlyName(2), Value: []byte{1}}
	for name, tt := range map[string]struct {
		level    int
		commands []command.Command
		warns    bool
	}{
		"new":      {5, []command.Command{rotate}, false},
		"level 4":  {4, nil, true},
		"upgraded": {4, []command.Command{raise, rotate}, true},
		"retired":  {4, []command.Command{raise, rotate, retire}, false},
	} {
		c := newClosedStore(t, tt.level, tt.commands...)
		old := c.secrets()
		for _, next := range []Successor{{Namespace: "shop"}, {}, {Namespace: "shop"}} {
			c.log.Reset()
			c.passTo(next)
			if got := strings.Contains(c.log.String(), "token retire"); got != (tt.warns && next.Namespace != "") {
				t.Errorf("%s, %+v: the log has %q", name, next, c.log.String())
			}
			now := c.secrets()
			if len(now.own) != 1 || now.own[0].OldKey != nil || bytes.Equal(now.own[0].Value, old.own[0].Value) {
				t.Errorf("%s: the successor has not exactly one new secret", name)
			}
			for i, secret := range now.inherited.Tokens[:len(old.own)] {
				namespaces, hasOldKey := slices.Collect(maps.Keys(secret.Keys)), secret.OldKey != nil
				if !slices.Equal(namespaces, []string{"shop"}) || hasOldKey != (tt.level == 4 && i == 0) {
					t.Errorf("%s: secret %d has keys for %v; with the old key: %t", name, i+1, namespaces, hasOldKey)
				}
			}
			for ns, isKept := range map[string]bool{"shop": true, "other": false} {
				if bytes.Equal(now.hashKey(ns), old.hashKey(ns)) != isKept {
					t.Errorf("%s: the hash key of %s is kept: %t", name, ns, !isKept)
				}
			}
		}
	}
}

func TestCopyHasOnlyItsOwnSecrets(t *testing.T) {
	c := newClosedStore(t, 4)
	c.passTo(Successor{})
	old := c.secrets()
	c.passTo(Successor{IsCopy: true})
	now := c.secrets()
	if all := now.forTokens(); len(all) != 1 || bytes.Equal(all[0].Value, old.own[0].Value) {
		t.Error("the copy has a secret for the tokens of its original")
	}
	c.use(func(s *storage.Store) {
		if value, err := s.Secret(inheritedName); value != nil || err != nil {
			t.Errorf("the copy has inherited secrets: %v", err)
		}
	})
}
