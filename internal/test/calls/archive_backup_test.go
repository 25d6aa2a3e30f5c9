package calls

import (
	"bytes"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// backup returns the records of a new backup.
func (c *archiveClub) backup() archive.Records {
	c.t.Helper()
	_, content := webtest.Caller{Addr: c.Addr("web"), Token: c.admin}.Send(c.t, "GET /cluster/backup", "",
		"Madang-Files: omit")
	file, err := backup.OpenFile(io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content))), "", backup.Keys{})
	if err != nil {
		c.t.Fatal(err)
	}
	return file.Records
}

func newDir(t *testing.T) archive.BackupDir {
	return archive.BackupDir{Dir: archive.Dir(t.TempDir()), Cipher: backup.Keys{}}
}

func (c *archiveClub) fetch(keys []command.FileKey) (io.ReadCloser, error) {
	var b bytes.Buffer
	return io.NopCloser(&b), c.BackupFiles(c.t.Context(), &b, keys)
}

func TestBackupFailsOnlyForLostFiles(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		c := startClub(t)
		records := c.backup()
		c.must(c.ann, "POST /rooms/club/messages", `{"type":"delete","target":2,"data":{}}`)
		sim.Sleep(t, 2*time.Minute)
		dir := newDir(t)
		if r, err := dir.Fill(records, c.fetch); err != nil || r.Copied != 2 || r.Gone != 1 || r.Err("") != nil {
			t.Fatalf("with a deleted file: %+v, %v", r, err)
		}
		if r, err := archive.CheckSource(t.Context(), dir, records); err != nil || r.Gone != 1 || r.Err("") != nil {
			t.Errorf("its check: %+v, %v", r, err)
		}

		_, data := c.Disk()
		if err := c.disk.Remove(blob.Path(filepath.Join(data, "files"), blob.Name(command.FileKey{Room: chat.RoomKey("club"), ID: c.ids[1]}, false))); err != nil {
			t.Fatal(err)
		}
		records = c.backup()
		if r, err := dir.Fill(records, nil); err != nil || r.Files != 2 || r.Copied != 0 || r.Err("") != nil {
			t.Errorf("into the same directory: %+v, %v", r, err)
		}
		r, err := newDir(t).Fill(records, c.fetch)
		if err != nil || r.Copied != 1 || r.Missing != 1 || !strings.Contains(r.Err("").Error(), c.ids[1]) {
			t.Errorf("with a lost file: %+v, %v", r, err)
		}
		export := c.must(c.ann, "GET /rooms/club/export", "")
		if !strings.Contains(export, `"lost_files":1`) || strings.Contains(export, c.ids[1]) || c.importAs("rest", export).Status != 200 {
			t.Errorf("the export with a lost file: %s", export)
		}
	})
}

func TestBackupNeedsObjectsButNoUnfinishedUploads(t *testing.T) {
	records := func(f func(storage.File) error) error {
		if err := f(storage.File{Key: command.FileKey{ID: "object"}, Seq: 1, InBucket: true}); err != nil {
			return err
		}
		return f(storage.File{Key: command.FileKey{ID: "upload"}, Uploader: "ann"})
	}
	r, err := newDir(t).Fill(records, func(keys []command.FileKey) (io.ReadCloser, error) {
		if len(keys) != 2 {
			t.Errorf("the backup requests %v", keys)
		}
		return io.NopCloser(strings.NewReader("")), nil
	})
	if err != nil || r.Missing != 1 || r.Gone != 1 || r.Err("") == nil {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestBackupSucceedsAfterVoterDiedDuringUpload(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		cluster := testcluster.StartCluster(t, 3, 0, testcluster.Options{Memory: true})
		c := &archiveClub{Node: cluster.Leader(), t: t}
		c.admin = chat.Login(t, c.Node, "admin")
		chat.SendFile(t, c.Node, c.admin, "club", "bytes")
		cluster.Kill(cluster.Followers()[0])
		unfinished := &command.AddFile{
			Room: chat.RoomKey("club"), From: command.Actor{User: "admin"},
			File: command.FileInfo{ID: command.NewFileID(), Content: command.Content{Type: "text/plain", Size: 1}},
		}
		if r, err := command.Wait(t.Context(), command.NodeLog{Node: c.Node.Node(), Level: c.Store().Level}, unfinished); err != nil || r.Outcome != command.Done {
			t.Fatalf("%+v, %v", r, err)
		}
		r, err := newDir(t).Fill(c.backup(), c.fetch)
		if err != nil || r.Copied != 1 || r.Gone != 1 || r.Err("") != nil {
			t.Errorf("%+v, %v", r, err)
		}
	})
}
