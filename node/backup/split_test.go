package backup_test

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/backup"
)

func TestSplitBackupsShareIntactTables(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, n := newWorld(t), testcluster.Start(t, testcluster.Options{})
		adminOf(t, n).say("one")
		var whole, manifest bytes.Buffer
		w.must(n.Backup(&whole))
		split := func(earlier ...archive.Dir) (archive.Dir, int64) {
			manifest.Reset()
			dir := archive.Dir(t.TempDir())
			written, err := backup.WriteSplit(&manifest, bytes.NewReader(whole.Bytes()), dir, earlier, backup.Keys{})
			w.must(err)
			return dir, written - int64(manifest.Len())
		}
		first, _ := split()
		if _, written := split(first); written != 0 {
			t.Errorf("the same backup has written %d bytes again", written)
		}
		tables, _ := filepath.Glob(backup.StoreDir(first) + "/*.sst")
		table, err := os.ReadFile(tables[0])
		w.must(errors.Join(err, os.WriteFile(tables[0], make([]byte, len(table)), 0o600)))
		stored := io.NewSectionReader(bytes.NewReader(manifest.Bytes()), 0, int64(manifest.Len()))
		file, err := backup.OpenFile(stored, first, backup.Keys{})
		w.must(err)
		if _, err := file.Check(); !errors.Is(err, backup.ErrDamaged) {
			t.Errorf("a damaged table: %v", err)
		}
		second, written := split(first)
		if written != int64(len(table)) {
			t.Errorf("%d bytes were written for a damaged table of %d", written, len(table))
		}
		w.must(os.RemoveAll(string(first)))
		w.config.Node.DataDir = t.TempDir()
		_, err = app.Restore(&w.config, &manifest, second, slog.New(slog.DiscardHandler), w.must)
		w.must(err)
		adminOf(t, testcluster.Start(t, testcluster.Options{Dir: w.config.Node.DataDir})).expectTexts("GET /rooms/r/messages", "one")

		whole.Truncate(whole.Len() - 1)
		_, err = backup.WriteSplit(io.Discard, &whole, archive.Dir(t.TempDir()), nil, backup.Keys{})
		if !errors.Is(err, cluster.ErrBackup) {
			t.Errorf("a truncated backup: %v", err)
		}
	})
}
