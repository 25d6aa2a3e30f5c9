//go:build real

package services

import (
	"bytes"
	"image"
	"image/png"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// startMinIO returns the URL of a bucket, the file with its key, and a client.
func startMinIO(t *testing.T) (url, key string, client *minio.Client) {
	t.Helper()
	address := porttest.Free(t)
	client, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(weedKey, weedSecret, ""), MaxRetries: 1})
	if err != nil {
		t.Fatal(err)
	}
	startServer(t, func() bool { return client.MakeBucket(t.Context(), "backups", minio.MakeBucketOptions{}) == nil },
		"env", "MINIO_ROOT_USER="+weedKey, "MINIO_ROOT_PASSWORD="+weedSecret, "MINIO_UPDATE=off", "MINIO_BROWSER=off",
		find(t, "minio"), "server", "--address", address, "--certs-dir", t.TempDir(), t.TempDir())
	return "http://" + address + "/backups", keyFile(t, weedKey, weedSecret), client
}

// restoreAt runs a node with a moment of a backup.
func restoreAt(t *testing.T, at string, flags []string) *process.Node {
	t.Helper()
	data := t.TempDir()
	t.Log(run(t, process.Build(t), append([]string{"restore", "--at", at, "--dev", "--data-dir", data, "--set", "node.name=n1"}, flags...)...))
	return process.Start(t, process.Build(t), data)
}

// sendFor sends messages to the room load as fast as they are acknowledged. It returns the time of each acknowledgement.
func sendFor(t *testing.T, n *process.Node, d time.Duration) (acked []time.Time) {
	t.Helper()
	c := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "ann", ClientID: "load"})
	for began := time.Now(); time.Since(began) < d; acked = append(acked, time.Now()) {
		c.Say("load", "hello")
	}
	return acked
}

func awaitBase(t *testing.T, n *process.Node) {
	t.Helper()
	sim.Eventually(t, "the first base", func() bool { return webtest.Metric(t, "http://"+n.Ops, "madang_backup_timestamp_seconds") > 0 })
}

func expectSmallLoss(t *testing.T, flags []string, acked []time.Time) {
	t.Helper()
	admin := webtest.Login(t, restoreAt(t, "latest", flags).Web, "admin", "x")
	_, export := admin.Send(t, "GET /rooms/load/export", "")
	kept, last := bytes.Count(export, []byte("hello")), len(acked)-1
	lost := acked[last].Sub(acked[min(kept, last)])
	t.Logf("%d of %d messages are restored; the last %v are lost", kept, len(acked), lost)
	if lost > 5*time.Second || kept > len(acked) {
		t.Error("want each message once, except those of the last 5 s")
	}
}

// makeLockedBucket creates a bucket with Object Lock and a default retention.
func makeLockedBucket(t *testing.T, client *minio.Client, name string) {
	t.Helper()
	err := client.MakeBucket(t.Context(), name, minio.MakeBucketOptions{ObjectLocking: true})
	if err == nil {
		err = client.SetObjectLockConfig(t.Context(), name, new(minio.Compliance), new(uint(1)), new(minio.Days))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestContinuousBackupInMinIO(t *testing.T) {
	url, key, client := startMinIO(t)
	flagsOf := func(prefix string) []string {
		return []string{"--set", "backup.url=" + url + prefix, "--set", "backup.credentials_file=" + key}
	}
	t.Run("with a key and Object Lock", func(t *testing.T) {
		makeLockedBucket(t, client, "backups-locked")
		ageKey := filepath.Join(t.TempDir(), "backup.age")
		run(t, process.Build(t), "backup", "--new-key", ageKey)
		flags := append(flagsOf("-locked/backup"), "--set", "backup.key_file="+ageKey)
		files := []string{"--set", "files.s3.url=" + url + "-locked/files", "--set", "files.s3.credentials_file=" + key}
		n := process.Start(t, process.Build(t), t.TempDir(), slices.Concat(flags, files)...)
		awaitBase(t, n)
		logIn(t, n).send(bytes.Repeat([]byte("a large file "), 1<<20)) // above the buffer of an upload
		acked := sendFor(t, n, 6500*time.Millisecond)
		n.Kill()
		expectSmallLoss(t, flags, acked)
		out := run(t, process.Build(t), append([]string{"verify", "--at", "latest"}, flags...)...)
		if !strings.Contains(out, "files  1\n") {
			t.Errorf("verify: %s", out)
		}
	})
	t.Run("one node loses its disk", func(t *testing.T) {
		flags := flagsOf("/one")
		n := process.Start(t, process.Build(t), t.TempDir(), flags...)
		awaitBase(t, n)
		var picture bytes.Buffer
		if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 2000, 1000))); err != nil {
			t.Fatal(err)
		}
		ann := logIn(t, n)
		file, _ := ann.send(picture.Bytes())
		thumb := ann.expect(http.StatusOK, "GET "+file+"/thumb", "")
		acked := sendFor(t, n, 5*time.Second)
		justBefore := time.Now().Add(-10 * time.Millisecond)
		webtest.Login(t, n.Web, "admin", "x").Must(t, "DELETE /rooms/lobby", nil)
		acked = append(acked, sendFor(t, n, 6500*time.Millisecond)...)
		n.Kill()
		expectSmallLoss(t, flags, acked)
		ann = logIn(t, restoreAt(t, justBefore.Format(time.RFC3339Nano), flags))
		ann.expectFile(file, picture.Bytes())
		ann.expectFile(file+"/thumb", thumb)
	})
	t.Run("three nodes lose their disks after an election", func(t *testing.T) {
		flags := flagsOf("/three")
		nodes := process.StartCluster(t, process.Build(t), 3, flags...)
		awaitBase(t, nodes[0])
		acked := sendFor(t, nodes[0], 2*time.Second)
		leader := -1
		sim.Eventually(t, "a leader", func() bool {
			leader = slices.IndexFunc(nodes, func(n *process.Node) bool { return webtest.Metric(t, "http://"+n.Ops, "madang_raft_leader") == 1 })
			return leader >= 0
		})
		nodes[leader].Kill()
		nodes = slices.Delete(nodes, leader, leader+1)
		acked = append(acked, sendFor(t, nodes[0], 9*time.Second)...)
		nodes[0].Kill()
		nodes[1].Kill()
		expectSmallLoss(t, flags, acked)
	})
}

func TestDeletedFileLeavesNoVersionInMinIO(t *testing.T) {
	url, key, client := startMinIO(t)
	if err := client.EnableVersioning(t.Context(), "backups"); err != nil {
		t.Fatal(err)
	}
	versions := func() (n int) {
		for o := range client.ListObjectsIter(t.Context(), "backups", minio.ListObjectsOptions{Recursive: true, WithVersions: true}) {
			if o.Err != nil {
				t.Fatal(o.Err)
			}
			if !isOwnerMarker(o) {
				n++
			}
		}
		return n
	}
	ann := logIn(t, process.Start(t, process.Build(t), t.TempDir(), "--set", "files.s3.url="+url+"/files", "--set", "files.s3.credentials_file="+key))
	kept, _ := ann.send([]byte("kept"))
	_, message := ann.send([]byte("deleted"))
	if n := versions(); n != 2 {
		t.Fatalf("two files have %d versions", n)
	}
	ann.expect(http.StatusOK, "DELETE "+message, "")
	sim.Eventually(t, "the bucket has neither the version nor a delete marker", func() bool { return versions() == 1 })
	ann.expectFile(kept, []byte("kept"))
}
