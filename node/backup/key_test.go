package backup_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/backup"
)

// newKey gives restores a new key, and returns its setting for a node.
func (w *world) newKey() string {
	text, err := backup.NewKey()
	w.must(err)
	file := filepath.Join(w.t.TempDir(), "key")
	w.must(os.WriteFile(file, []byte(text), 0o600))
	w.target, err = backup.Encrypt(backup.Unwrap(w.target), []byte(text))
	w.must(err)
	return "backup.key_file=" + file
}

func (w *world) expectAllEncrypted() {
	w.t.Helper()
	for name, data := range w.server.Objects() {
		if !bytes.HasPrefix(data, []byte("madangc2\nage-encryption.org/v1\n")) || bytes.Contains(data, []byte("secret")) {
			w.t.Errorf("%s is not encrypted", name)
		}
	}
}

func TestEncryptedObjectsOfAllSizes(t *testing.T) {
	t.Parallel()
	classic, _ := backup.NewKey()
	hybrid, _ := age.GenerateHybridIdentity()
	w, dir := &world{t: t}, backup.Dir(t.TempDir())
	for _, key := range []string{strings.ReplaceAll(classic, "\n", "\r\n"), hybrid.String()} {
		encrypted, err := backup.Encrypt(dir, []byte(key))
		w.must(err)
		for _, size := range []int64{0, 1, 65535, 65536, 65537, 131072} {
			content := bytes.Repeat([]byte("madangc2\n"), 20000)[:size]
			for _, writer := range []backup.Target{dir, encrypted} {
				w.must(writer.Put(t.Context(), "objects/a", bytes.NewReader(content), size))
				r, err := encrypted.Open(t.Context(), "objects/a", size)
				w.must(err)
				got, err := io.ReadAll(r)
				if err = errors.Join(err, r.Close()); err != nil || !bytes.Equal(got, content) {
					t.Errorf("%d bytes of %T: got %d, %v", size, writer, len(got), err)
				}
			}
		}
	}
	for _, text := range []string{"", "a password", classic[:len(classic)-2], hybrid.Recipient().String()} {
		if _, err := backup.Encrypt(dir, []byte(text)); err == nil || !strings.Contains(err.Error(), "--new-key") {
			t.Errorf("a file without a key: %v", err)
		}
	}
}

func TestEncryptedBackupRestoresOnlyWithItsKey(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("", w.newKey())
		ofBase, a := w.names("/objects/"), adminOf(t, n)
		a.say("a secret")
		content := strings.Repeat("a secret file ", 30_000)
		file := a.attach("r", content)
		sim.Sleep(t, 1100*time.Millisecond)
		w.refuseWrites("") // the disk is lost
		n.Stop()
		w.server.Intercept(nil)
		w.expectAllEncrypted()
		w.expectAt(latest, "a secret").expectFile(file, content)

		upload := slices.DeleteFunc(w.names("/objects/"), func(name string) bool { return slices.Contains(ofBase, name) })
		w.flip(upload[0])
		w.expectRefusal(latest, "all else is restored")
		w.flip(w.newest("/log/"))
		w.expectRefusal(latest, "the last moment before the damage")
		w.newKey()
		w.expectRefusal(latest, "a key that backup.key_file does not have")
		w.target = backup.Unwrap(w.target)
		w.expectRefusal(latest, "set backup.key_file")
	})
}

func TestLeaderWithoutTheKeyWritesNothing(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, dir := newWorld(t), t.TempDir()
		wrong, right := w.newKey(), w.newKey()
		w.start(dir, right).Stop()
		for _, isNameLost := range []bool{false, true} {
			if isNameLost {
				w.must(w.target.Delete(t.Context(), w.newest("/keys/")))
			}
			for _, set := range [][]string{nil, {wrong}} {
				before := w.names("")
				n := w.start(dir, set...)
				adminOf(t, n).say("secret")
				expectAlert(t, n, "backup.key_file")
				n.Stop()
				if after := w.names(""); !slices.Equal(before, after) {
					t.Errorf("with %q the backup has changed from %q to %q", set, before, after)
				}
			}
		}
		w.start(dir, right).Stop()
		w.expectAllEncrypted()
		w.expectAt(latest, "secret", "secret", "secret", "secret")
	})
}

func TestNewKeyKeepsEarlierMoments(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, dir := newWorld(t), t.TempDir()
		n := w.start(dir, "backup.retention=1h")
		a := adminOf(t, n)
		a.say("one")
		kept, deleted := a.attach("r", "a secret file"), a.attach("gone", "a deleted secret")
		before := w.settle()
		a.Must(t, "DELETE /rooms/gone", nil)
		n.Stop()
		key := w.newKey()
		n = w.start(dir, key, "backup.retention=1h")
		adminOf(t, n).say("two")
		w.settle()
		n.Stop()
		restoredDir, err := w.restore(before, "")
		w.must(err)
		restored := testcluster.Start(t, testcluster.Options{Dir: restoredDir})
		adminOf(t, restored).expectFile(kept, "a secret file")
		adminOf(t, restored).expectFile(deleted, "a deleted secret")
		restored.Stop()

		sim.Sleep(t, 3*time.Hour)
		n.Begin()
		sim.Sleep(t, 69*time.Minute)
		n.Stop()
		w.expectAllEncrypted()
		w.expectAt(latest, "one", "two").expectFile(kept, "a secret file")
	})
}

func TestCopyDoesNotEncryptTheBackupOfItsOriginal(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		w.start("")
		dir, err := w.restore(latest, "")
		w.must(err)
		staging := w.start(dir, w.newKey())
		sim.Sleep(t, 4*time.Minute)
		expectAlert(t, staging, "another cluster still writes")
		w.must(backup.CheckKey(t.Context(), backup.Unwrap(w.target)))
	})
}
