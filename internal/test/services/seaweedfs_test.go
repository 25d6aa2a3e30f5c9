//go:build real

package services

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/madang-chat/madang/chat/files/s3"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const (
	weedKey    = "madang"
	weedSecret = "right/secret+1"
	weedBucket = "chat"
)

// seaweed is a SeaweedFS server with one bucket.
type seaweed struct {
	address string
	client  *minio.Client
	kill    func()
}

func startSeaweed(t *testing.T) *seaweed {
	t.Helper()
	s, dir := &seaweed{address: porttest.Free(t)}, t.TempDir()
	identities := fmt.Sprintf(`{"identities":[{"name":"madang","credentials":[{"accessKey":%q,"secretKey":%q}],
		"actions":["Admin","Read","Write","List"]}]}`, weedKey, weedSecret)
	portOf := func(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }
	args := []string{
		"server", "-s3", "-ip=127.0.0.1", "-dir=" + dir, "-s3.config=" + writeFile(t, "s3.json", []byte(identities)),
		"-master.telemetry=false", "-master.volumeSizeLimitMB=64", "-volume.max=32", "-volume.minFreeSpace=0",
		"-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock", "-s3.port.iceberg=0", "-s3.port=" + portOf(s.address),
	}
	for _, flag := range []string{"master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc", "s3.port.grpc"} {
		args = append(args, "-"+flag+"="+portOf(porttest.Free(t)))
	}
	var err error
	s.client, err = minio.New(s.address, &minio.Options{Creds: credentials.NewStaticV4(weedKey, weedSecret, ""), MaxRetries: 1})
	if err != nil {
		t.Fatal(err)
	}
	s.kill = startServer(t, func() bool { return s.client.MakeBucket(t.Context(), weedBucket, minio.MakeBucketOptions{}) == nil }, "weed", args...)
	return s
}

func (s *seaweed) url(bucket string) string { return "http://" + s.address + "/" + bucket + "/one" }

func keyFile(t *testing.T, id, secret string) string {
	return writeFile(t, "key", fmt.Appendf(nil, "aws_access_key_id=%s\naws_secret_access_key=%s\n", id, secret))
}

// flags returns the options of a node that uses the server.
func (s *seaweed) flags(t *testing.T, secret string) []string {
	return []string{"--set", "files.s3.url=" + s.url(weedBucket), "--set", "files.s3.credentials_file=" + keyFile(t, weedKey, secret)}
}

// sizes returns the sizes of the objects with the prefix of the node.
func (s *seaweed) sizes(t *testing.T) (sizes []int64) {
	t.Helper()
	for object := range s.client.ListObjectsIter(t.Context(), weedBucket, minio.ListObjectsOptions{Prefix: "one/", Recursive: true}) {
		if object.Err != nil {
			t.Fatal(object.Err)
		}
		if !isOwnerMarker(object) {
			sizes = append(sizes, object.Size)
		}
	}
	return sizes
}

func isOwnerMarker(o minio.ObjectInfo) bool {
	return o.Size == 0 && strings.Contains(o.Key, "/owners/")
}

// uploader is a user of the room lobby.
type uploader struct {
	webtest.Caller
	t *testing.T
}

func logIn(t *testing.T, n *process.Node) uploader {
	t.Helper()
	u := uploader{webtest.Login(t, n.Web, "ann", "x"), t}
	sim.Eventually(t, "the node accepts uploads", func() bool { return u.Must(t, "GET /me/files", nil)["enabled"] == true })
	return u
}

func (u uploader) expect(status int, line, body string, headers ...string) []byte {
	u.t.Helper()
	got, answer := u.Send(u.t, line, body, headers...)
	if got != status {
		u.t.Fatalf("%s: %d %.300s, want %d", line, got, answer, status)
	}
	return answer
}

// send uploads a file and attaches it to a message. It returns the paths of both.
func (u uploader) send(content []byte) (file, message string) {
	u.t.Helper()
	var uploaded struct{ ID string }
	answer := u.expect(http.StatusCreated, "POST /rooms/lobby/files?name=a", string(content), "Content-Type: application/octet-stream")
	if err := json.Unmarshal(answer, &uploaded); err != nil {
		u.t.Fatal(err)
	}
	sent := u.Must(u.t, "POST /rooms/{room}/messages", map[string]any{"room": "lobby", "files": []string{uploaded.ID}})
	return "/rooms/lobby/files/" + uploaded.ID, fmt.Sprint("/rooms/lobby/messages/", sent["seq"])
}

func (u uploader) expectFile(path string, want []byte) {
	u.t.Helper()
	if got := u.expect(http.StatusOK, "GET "+path, ""); !bytes.Equal(got, want) {
		u.t.Errorf("%s has %d bytes that differ from the %d of the upload", path, len(got), len(want))
	}
}

// copiesIn counts the files with a content in a directory of files.
func copiesIn(t *testing.T, dir string, content []byte) (n int) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && bytes.Equal(readFile(t, path), content) {
			n++
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestSeaweedFS(t *testing.T) {
	binary, s := process.Build(t), startSeaweed(t)
	older, video := []byte("from before the bucket"), make([]byte, 20<<20) // more than minio-go sends in one part by default
	_, _ = rand.NewChaCha8([32]byte{}).Read(video[8:])

	t.Run("files move to the bucket", func(t *testing.T) {
		data := t.TempDir()
		n := process.Start(t, binary, data)
		olderFile, _ := logIn(t, n).send(older)
		n.Stop()

		ann := logIn(t, process.Start(t, binary, data, s.flags(t, weedSecret)...))
		file, message := ann.send(video)
		ann.expectFile(file, video)
		ann.expectFile(olderFile, older)
		if got := ann.expect(http.StatusPartialContent, "GET "+file, "", "Range: bytes=15000000-15999999"); !bytes.Equal(got, video[15e6:16e6]) {
			t.Error("the range differs")
		}
		if got := s.sizes(t); len(got) != 1 || got[0] != int64(len(video)) {
			t.Errorf("the bucket has objects of %v bytes, want only the new file", got)
		}
		if dir := filepath.Join(data, "files"); copiesIn(t, dir, older) != 1 || copiesIn(t, dir, video) != 0 {
			t.Error("the disk should have only the older file")
		}
		ann.Must(t, "DELETE "+message, nil)
		deleted := time.Now()
		sim.Eventually(t, "the bucket is empty", func() bool { return len(s.sizes(t)) == 0 })
		t.Logf("the object left the bucket %v after the deletion of its message", time.Since(deleted).Round(time.Second))
		ann.expect(http.StatusNotFound, "GET "+file, "")
	})

	t.Run("errors name their cause", func(t *testing.T) {
		for want, c := range map[string]s3.Config{
			"the secret does not belong":   {URL: s.url(weedBucket), CredentialsFile: keyFile(t, weedKey, "wrong")},
			"does not know the access key": {URL: s.url(weedBucket), CredentialsFile: keyFile(t, "other", weedSecret)},
			"the bucket does not exist":    {URL: s.url("other"), CredentialsFile: keyFile(t, weedKey, weedSecret)},
		} {
			b, err := s3.New(c)
			if err != nil {
				t.Fatal(err)
			}
			if err := b.Check(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%v, want %q", err, want)
			}
			b.Close()
		}
	})

	expectRefusal := func(t *testing.T, ann uploader) {
		t.Helper()
		answer := ann.expect(http.StatusServiceUnavailable, "POST /rooms/lobby/files?name=a", "lost", "Content-Type: text/plain")
		if !bytes.Contains(answer, []byte("bucket")) || bytes.Contains(answer, []byte(s.address)) {
			t.Errorf("the refusal is %s", answer)
		}
		ann.Must(t, "POST /rooms/{room}/messages", map[string]any{"room": "lobby", "data": "messages need no bucket"})
	}
	t.Run("wrong secret", func(t *testing.T) {
		expectRefusal(t, logIn(t, process.Start(t, binary, t.TempDir(), s.flags(t, "wrong")...)))
		if got := s.sizes(t); len(got) > 0 {
			t.Errorf("the bucket has objects of %v bytes", got)
		}
	})

	t.Run("dead server", func(t *testing.T) {
		ann := logIn(t, process.Start(t, binary, t.TempDir(), s.flags(t, weedSecret)...))
		file, _ := ann.send(older)
		s.kill()
		ann.expect(http.StatusServiceUnavailable, "GET "+file, "")
		expectRefusal(t, ann)
	})
}
