package app

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/chat/calls/callstest"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

func TestCopyHasNoKeyOfItsOriginal(t *testing.T) {
	log := callstest.NewLog(t, storage.Options{Dir: "store", FS: vfs.NewMem()})
	names := []string{vapidSecretName, backup.ClusterIDName}
	for _, name := range append(names, storage.FirstSecretName) {
		log.Apply(&command.Secret{Name: name, Value: make([]byte, 32)})
	}
	for _, next := range []successor{{}, {isCopy: true}} {
		if err := next.setIdentity(log.Store, nil); err != nil {
			t.Fatal(err)
		}
		for _, name := range append(names, "token.inherited") {
			if value, err := log.Store.Secret(name); (value == nil) != next.isCopy || err != nil {
				t.Errorf("%+v has %d bytes as the secret %s: %v", next, len(value), name, err)
			}
		}
	}
}
