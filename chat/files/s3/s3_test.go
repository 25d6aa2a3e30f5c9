package s3

import (
	"bytes"
	"encoding/pem"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/sim"
)

func open(t *testing.T, s *s3test.Server) *Bucket {
	t.Helper()
	b, err := New(Config{URL: s.URL, CredentialsFile: s.CredentialsFile, Dial: sim.Dial})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	return b
}

// put stores random bytes under the name "a".
func put(t *testing.T, b *Bucket, size int) []byte {
	t.Helper()
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	if err := b.Put(t.Context(), "a", bytes.NewReader(content), int64(size)); err != nil {
		t.Fatal(err)
	}
	return content
}

func openObject(t *testing.T, b *Bucket, size int) io.ReadSeeker {
	t.Helper()
	r, err := b.Open(t.Context(), "a", int64(size))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	return r
}

func TestPutOpenDelete(t *testing.T) {
	s := s3test.Start(t)
	b := open(t, s)
	if err := b.Check(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{0, 1, 100} {
		content := put(t, b, size)
		if got, ok := s.Objects()["files/a"]; !ok || !bytes.Equal(got, content) {
			t.Fatalf("the bucket has %q", s.Objects())
		}
		if err := iotest.TestReader(openObject(t, b, size), content); err != nil {
			t.Error(err)
		}
	}
	for _, size := range []int64{99, 101, 1 << 20} {
		if _, err := b.Open(t.Context(), "a", size); !errors.Is(err, ErrFailed) {
			t.Errorf("an object of 100 bytes in place of %d: %v", size, err)
		}
	}
	if err := errors.Join(b.Delete(t.Context(), "a"), b.Delete(t.Context(), "a")); err != nil || len(s.Objects()) > 0 {
		t.Errorf("%v, and %d objects", err, len(s.Objects()))
	}
	if _, err := b.Open(t.Context(), "a", 100); !errors.Is(err, fs.ErrNotExist) || errors.Is(err, ErrFailed) {
		t.Errorf("a missing object: %v", err)
	}
}

func TestRangesReadOnlyTheirWindows(t *testing.T) {
	s := s3test.Start(t)
	b := open(t, s)
	content := put(t, b, 2<<20)
	ranges := make(chan string, 100)
	s.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		ranges <- strings.TrimPrefix(r.Header.Get("Range"), "bytes=")
		return false
	})
	for _, c := range []struct {
		header   string
		from, to int
		want     []string
	}{
		{"bytes=0-1", 0, 2, []string{"0-262143"}},
		{"bytes=1000000-1000009", 1000000, 1000010, []string{"0-262143", "1000000-1262143"}},
		{"bytes=-5", 2<<20 - 5, 2 << 20, []string{"0-262143", "2097147-2097151"}},
		{"", 0, 2 << 20, []string{"0-262143", "262144-1310719", "1310720-2097151"}},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil)
		r.Header.Set("Range", c.header)
		w.Header().Set("Content-Type", "video/mp4")
		http.ServeContent(w, r, "", time.Time{}, openObject(t, b, len(content)))
		var got []string
		for len(ranges) > 0 {
			got = append(got, <-ranges)
		}
		if !bytes.Equal(w.Body.Bytes(), content[c.from:c.to]) || !slices.Equal(got, c.want) {
			t.Errorf("%q: %d bytes from the ranges %q, want %q", c.header, w.Body.Len(), got, c.want)
		}
	}
}

func TestErrorsSayWhatToDo(t *testing.T) {
	answer := func(f http.HandlerFunc) func(*testing.T, *s3test.Server) {
		return func(_ *testing.T, s *s3test.Server) {
			s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
				f(w, r)
				return true
			})
		}
	}
	for want, breakIt := range map[string]func(*testing.T, *s3test.Server){
		"does not know the access key": func(t *testing.T, s *s3test.Server) { s.WriteKey(t, "AKIAOTHER") },
		"the bucket does not exist":    func(_ *testing.T, s *s3test.Server) { s.URL = strings.Replace(s.URL, "chat", "other", 1) },
		"that the server runs":         func(_ *testing.T, s *s3test.Server) { s.Stop() },
		"the secret does not belong":   answer(func(w http.ResponseWriter, r *http.Request) { s3test.Fail(w, r, 403, "SignatureDoesNotMatch") }),
		"(SlowDown)":                   answer(func(w http.ResponseWriter, r *http.Request) { s3test.Fail(w, r, 503, "SlowDown") }),
		"502 Bad Gateway": answer(func(w http.ResponseWriter, r *http.Request) {
			http.Error(w, r.Header.Get("Authorization"), http.StatusBadGateway)
		}),
	} {
		t.Run(want, func(t *testing.T) {
			sim.Test(t, func(t *testing.T) {
				s := s3test.Start(t)
				breakIt(t, s)
				b := open(t, s)
				_, openErr := b.Open(t.Context(), "a", 1)
				for _, err := range []error{openErr, b.Check(t.Context()), b.Put(t.Context(), "a", strings.NewReader("x"), 1), b.Delete(t.Context(), "a")} {
					if !errors.Is(err, ErrFailed) || errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "AKIA") {
						t.Error(err)
					}
				}
			})
		})
	}
}

func TestPutIsRepeated(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		s := s3test.Start(t)
		var puts atomic.Int32
		s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			fails := r.Method == http.MethodPut && puts.Add(1) < attempts
			if fails {
				s3test.Fail(w, r, 500, "InternalError")
			}
			return fails
		})
		if content := put(t, open(t, s), 100_000); !bytes.Equal(s.Objects()["files/a"], content) {
			t.Error("the object differs")
		}
	})
}

func TestServerThatHangs(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		s := s3test.Start(t)
		b := open(t, s)
		put(t, b, 100)
		s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodGet {
				w.Header().Set("Content-Length", "100")
				w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
				w.(http.Flusher).Flush()
			}
			<-t.Context().Done()
			return true
		})
		for name, c := range map[string]struct {
			do   func() error
			want time.Duration
		}{
			"no answer": {func() error { return b.Delete(t.Context(), "a") }, attempts * stallTimeout},
			"no reading": {
				func() error { return b.Put(t.Context(), "a", bytes.NewReader(make([]byte, 32<<20)), 32<<20) }, attempts * stallTimeout,
			},
			"no body": {func() error { _, err := io.ReadAll(openObject(t, b, 100)); return err }, stallTimeout},
		} {
			began := time.Now()
			if err := c.do(); !errors.Is(err, ErrFailed) || time.Since(began) < c.want || time.Since(began) > c.want+2*time.Second {
				t.Errorf("%s: after %v: %v", name, time.Since(began), err)
			}
		}
	})
}

// cutWriter drops the connection after 1,000 bytes of the body.
type cutWriter struct{ http.ResponseWriter }

func (w cutWriter) Write(p []byte) (int, error) {
	if len(p) <= 1000 {
		return w.ResponseWriter.Write(p)
	}
	_, _ = w.ResponseWriter.Write(p[:1000])
	w.ResponseWriter.(http.Flusher).Flush()
	panic(http.ErrAbortHandler)
}

func TestReadContinuesAfterALostConnection(t *testing.T) {
	s := s3test.Start(t)
	b := open(t, s)
	content := put(t, b, 3500)
	s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		w.Header().Set("Content-Type", "video/mp4")
		http.ServeContent(cutWriter{w}, r, "", time.Now(), bytes.NewReader(content))
		return true
	})
	if got, err := io.ReadAll(openObject(t, b, len(content))); err != nil || !bytes.Equal(got, content) {
		t.Errorf("%d bytes: %v", len(got), err)
	}
}

func TestReloadTakesOnlyAValidFile(t *testing.T) {
	s := s3test.Start(t)
	s.WriteKey(t, "AKIAOLD")
	b := open(t, s)
	s.WriteKey(t, s3test.AccessKey)
	if b.Check(t.Context()) == nil {
		t.Fatal("the old key is accepted")
	}
	if err := errors.Join(b.Reload(), b.Check(t.Context())); err != nil {
		t.Fatal(err)
	}
	s.WriteKey(t, "")
	if reloadErr, err := b.Reload(), b.Check(t.Context()); reloadErr == nil || err != nil {
		t.Errorf("reload: %v; check: %v", reloadErr, err)
	}
}

func TestOwnAuthority(t *testing.T) {
	s := s3test.Start(t)
	server := httptest.NewUnstartedServer(s)
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	defer server.Close()
	s.URL = server.URL + "/" + s3test.Bucket
	if err := open(t, s).Check(t.Context()); err == nil || !strings.Contains(err.Error(), "files.s3.ca_file") {
		t.Errorf("an unknown authority: %v", err)
	}
	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	b, err := New(Config{URL: s.URL, CredentialsFile: s.CredentialsFile, CAFile: ca})
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	if content := put(t, b, 100); !bytes.Equal(s.Objects()["a"], content) {
		t.Error("the object differs")
	}
}
