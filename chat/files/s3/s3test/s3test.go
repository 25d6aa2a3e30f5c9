// Package s3test is an S3 server in memory, with one bucket. It also runs in simulated time.
//
// It checks the access key, but no signature; internal/test/services tests those against a real server.
package s3test

import (
	"bufio"
	"bytes"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/sim"
)

// The bucket of a Server, and the key that it accepts.
const (
	Bucket    = "chat"
	AccessKey = "AKIAEXAMPLE"
	Secret    = "c2VjcmV0/b2Yg+dGVzdHM="
)

// Server is a running server.
type Server struct {
	URL             string // of the prefix "files" in the bucket
	CredentialsFile string
	Stop            func() // closes the port and all connections

	mu        sync.Mutex
	objects   map[string][]byte
	modified  map[string]time.Time
	intercept func(http.ResponseWriter, *http.Request) bool
}

// Start runs a server until the test ends.
func Start(t testing.TB) *Server {
	t.Helper()
	listener, err := sim.Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{
		URL:             fmt.Sprintf("http://%s/%s/files", listener.Addr(), Bucket),
		CredentialsFile: filepath.Join(t.TempDir(), "credentials"), objects: map[string][]byte{}, modified: map[string]time.Time{},
	}
	s.WriteKey(t, AccessKey)
	server := &http.Server{Handler: s}
	go func() { _ = server.Serve(listener) }()
	s.Stop = func() { _, _ = listener.Close(), server.Close() }
	t.Cleanup(s.Stop)
	return s
}

// WriteKey replaces the access key in CredentialsFile. Its secret is Secret followed by id.
func (s *Server) WriteKey(t testing.TB, id string) {
	t.Helper()
	text := "[default]\naws_access_key_id = " + id + "\naws_secret_access_key = " + Secret + id + "\n"
	if err := os.WriteFile(s.CredentialsFile, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// Settings returns the configuration of a node that uses the server.
func (s *Server) Settings() []string {
	return []string{"files.s3.url=" + s.URL, "files.s3.credentials_file=" + s.CredentialsFile}
}

// Objects returns the objects by their keys.
func (s *Server) Objects() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.objects)
}

// Files is Objects without the markers of package owner.
func (s *Server) Files() map[string][]byte {
	all := s.Objects()
	maps.DeleteFunc(all, func(key string, _ []byte) bool { return strings.Contains(key, "/owners/") })
	return all
}

// Intercept gives each request to f first, which returns whether it has answered. nil ends this.
func (s *Server) Intercept(f func(http.ResponseWriter, *http.Request) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.intercept = f
}

// Fail answers with an error of S3. Like AWS, it repeats a part of the request.
func Fail(w http.ResponseWriter, r *http.Request, status int, code string) {
	w.WriteHeader(status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>%s</Message></Error>", code, r.Header.Get("Authorization"))
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	bucket, key, _ := strings.Cut(r.URL.Path[1:], "/")
	if strings.HasPrefix(r.Host, Bucket+".") {
		bucket, key = Bucket, r.URL.Path[1:]
	}
	s.mu.Lock()
	intercept := s.intercept
	object, exists := s.objects[key]
	s.mu.Unlock()
	switch {
	case intercept != nil && intercept(w, r):
	case !strings.Contains(r.Header.Get("Authorization"), "Credential="+AccessKey+"/"):
		Fail(w, r, http.StatusForbidden, "InvalidAccessKeyId")
	case bucket != Bucket:
		Fail(w, r, http.StatusNotFound, "NoSuchBucket")
	case key == "" && r.URL.Query().Has("location"):
		fmt.Fprint(w, "<LocationConstraint/>")
	case key == "" && r.URL.Query().Has("list-type"):
		var page bytes.Buffer
		s.list(&page, r.URL.Query())
		_, _ = page.WriteTo(w)
	case r.Method == http.MethodPut:
		s.put(w, r, key)
	case r.Method == http.MethodDelete:
		s.mu.Lock()
		delete(s.objects, key)
		s.mu.Unlock()
		w.WriteHeader(http.StatusNoContent)
	case !exists:
		Fail(w, r, http.StatusNotFound, "NoSuchKey")
	default:
		w.Header().Set("Content-Type", "application/octet-stream")
		http.ServeContent(w, r, "", time.Unix(1e9, 0), bytes.NewReader(object))
	}
}

func (s *Server) put(w http.ResponseWriter, r *http.Request, key string) {
	read := io.ReadAll
	if strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING-") {
		read = readChunks
	}
	object, err := read(r.Body)
	if err != nil {
		Fail(w, r, http.StatusBadRequest, "IncompleteBody")
		return
	}
	// A bucket with Object Lock demands the checksum.
	if sum := md5.Sum(object); r.Header.Get("Content-Md5") != base64.StdEncoding.EncodeToString(sum[:]) {
		Fail(w, r, http.StatusBadRequest, "BadDigest")
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.objects[key], s.modified[key] = object, clock.Now()
}

// listPage is far below the 1,000 of S3, so that tests need several pages.
const listPage = 20

// list answers ListObjectsV2 with the delimiter "/".
func (s *Server) list(w io.Writer, query url.Values) {
	s.mu.Lock()
	defer s.mu.Unlock()
	prefix, items := query.Get("prefix"), map[string]string{}
	for key, object := range s.objects {
		rest, matches := strings.CutPrefix(key, prefix)
		if dir, _, isBelow := strings.Cut(rest, "/"); matches && isBelow {
			items[dir+"/"] = fmt.Sprintf("<CommonPrefixes><Prefix>%s%s/</Prefix></CommonPrefixes>", prefix, dir)
		} else if matches {
			items[rest] = fmt.Sprintf("<Contents><Key>%s</Key><Size>%d</Size><LastModified>%s</LastModified></Contents>",
				key, len(object), s.modified[key].UTC().Format(time.RFC3339))
		}
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(items)), func(name string) bool { return name < query.Get("continuation-token") })
	fmt.Fprint(w, "<ListBucketResult>")
	if len(names) > listPage {
		fmt.Fprintf(w, "<IsTruncated>true</IsTruncated><NextContinuationToken>%s</NextContinuationToken>", names[listPage])
	}
	for _, name := range names[:min(len(names), listPage)] {
		fmt.Fprint(w, items[name])
	}
	fmt.Fprint(w, "</ListBucketResult>")
}

// readChunks reads a body in the encoding aws-chunked.
func readChunks(body io.Reader) ([]byte, error) {
	var object bytes.Buffer
	for r := bufio.NewReader(body); ; {
		var (
			size      int64
			signature string
		)
		if _, err := fmt.Fscanf(r, "%x;%s\n", &size, &signature); err != nil || size == 0 {
			return object.Bytes(), err
		}
		if _, err := io.CopyN(&object, r, size); err != nil {
			return nil, err
		}
		if _, err := r.Discard(len("\r\n")); err != nil {
			return nil, err
		}
	}
}
