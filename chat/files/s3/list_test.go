package s3

import (
	"context"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/sim"
)

// openAt reaches s under any URL.
func openAt(t *testing.T, s *s3test.Server, address, region string) *Bucket {
	t.Helper()
	server, _ := url.Parse(s.URL)
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return sim.Dial(ctx, network, server.Host)
	}
	b, err := New(Config{URL: address, Region: region, CredentialsFile: s.CredentialsFile, Dial: dial})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	return b
}

func expectNames(t *testing.T, b *Bucket, dir string, want ...string) {
	t.Helper()
	var got []string
	err := b.List(t.Context(), dir, func(name string, _ int64, _ time.Time) { got = append(got, name) })
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%s lists %q, %v; want %q", dir, got, err, want)
	}
}

func TestBucketInTheHost(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		const address = "http://chat.fra1.example.test:9000/team/files"
		s := s3test.Start(t)
		b := openAt(t, s, address, "fra1")
		expectNames(t, b, "dir")
		for _, name := range []string{"dir/a", "dir/sub/b"} {
			if err := b.Put(t.Context(), name, strings.NewReader("x"), 1); err != nil {
				t.Fatal(err)
			}
		}
		if s.Objects()["team/files/dir/a"] == nil {
			t.Errorf("the object is not where release 0.6.0 has put it: %q", s.Objects())
		}
		expectNames(t, b, "dir", "a", "sub")
		expectNames(t, b, "empty")
		expectNames(t, openAt(t, s, address, "fra1"), "dir", "a", "sub")
		expectNames(t, openAt(t, s, "http://fra1.example.test/chat/team/files", ""), "dir", "a", "sub")

		err := openAt(t, s, address, "").Put(t.Context(), "a", strings.NewReader("x"), 1)
		if err == nil || !strings.Contains(err.Error(), "set files.s3.region") {
			t.Errorf("a write without a region: %v", err)
		}
		s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			s3test.Fail(w, r, http.StatusForbidden, "AccessDenied")
			return true
		})
		if b.List(t.Context(), "dir", nil) == nil {
			t.Error("a refused listing counts as empty")
		}
	})
}

func TestNoSuchKeyOfAHostWithoutABucketIsAnEmptyList(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		s := s3test.Start(t)
		s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == "/" {
				s3test.Fail(w, r, http.StatusForbidden, "AccessDenied")
			} else {
				s3test.Fail(w, r, http.StatusNotFound, "NoSuchKey")
			}
			return true
		})
		expectNames(t, openAt(t, s, "http://fra1.example.test/chat/files", "fra1"), "owners")
	})
}
