package s3

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"slices"
	"testing"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/sim"
)

func TestPlain404IsNoMissingObject(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		s := s3test.Start(t)
		b := open(t, s)
		put(t, b, 1)
		for _, page := range []string{"", "404 page not found\n", "<html><body>404</body></html>"} {
			s.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
				w.WriteHeader(http.StatusNotFound)
				fmt.Fprint(w, page)
				return true
			})
			_, err := b.Open(t.Context(), "a", 1)
			listErr := b.List(t.Context(), "dir", nil)
			for _, err := range []error{err, listErr, b.Delete(t.Context(), "a"), b.Check(t.Context())} {
				if !errors.Is(err, ErrFailed) || errors.Is(err, fs.ErrNotExist) {
					t.Errorf("%q: %v", page, err)
				}
			}
		}
	})
}

func TestNoSuchKeyIsAnEmptyList(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		s := s3test.Start(t)
		s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			s3test.Fail(w, r, http.StatusNotFound, "NoSuchKey")
			return true
		})
		if err := open(t, s).List(t.Context(), "owners", nil); err != nil {
			t.Error(err)
		}
	})
}

func TestDeleteOfVersions(t *testing.T) {
	const versions = `<ListVersionsResult>
		<DeleteMarker><Key>files/a</Key><VersionId>marker</VersionId></DeleteMarker>
		<Version><Key>files/a</Key><VersionId>first</VersionId></Version>
		<Version><Key>files/a.thumb</Key><VersionId>other</VersionId></Version></ListVersionsResult>`
	for _, tt := range []struct {
		status, warnings int
		deleted          []string
		fails            bool
	}{
		{status: http.StatusOK, deleted: []string{"marker", "first", "marker", "first"}},
		{status: http.StatusForbidden, warnings: 1},
		{status: http.StatusServiceUnavailable, fails: true},
	} {
		t.Run(http.StatusText(tt.status), func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				s := s3test.Start(t)
				b, warnings, deleted := open(t, s), 0, []string(nil)
				b.config.KeptVersions = func(error) { warnings++ }
				s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
					switch query := r.URL.Query(); {
					case query.Has("versions") && tt.status != http.StatusOK:
						s3test.Fail(w, r, tt.status, "Refused")
					case query.Has("versions"):
						fmt.Fprint(w, versions)
					case query.Has("versionId"):
						deleted = append(deleted, query.Get("versionId"))
						w.WriteHeader(http.StatusNoContent)
					default:
						w.Header().Set("X-Amz-Delete-Marker", "true")
						return false
					}
					return true
				})
				err := errors.Join(b.Delete(t.Context(), "a"), b.Delete(t.Context(), "a"))
				if (err != nil) != tt.fails || warnings != tt.warnings || !slices.Equal(deleted, tt.deleted) {
					t.Errorf("%v, %d warnings, deleted %q", err, warnings, deleted)
				}
			})
		})
	}
}
