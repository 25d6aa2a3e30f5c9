package calls

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// withBucket runs f in simulated time with a node that stores new files in an S3 server in memory.
func withBucket(t *testing.T, f func(t *testing.T, c *filesClub, s *s3test.Server, log *process.Output)) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		s, log := s3test.Start(t), new(process.Output)
		f(t, openClub(t, testcluster.Start(t, testcluster.Options{Set: s.Settings(), Log: log})), s, log)
	})
}

func TestBucketHasFilesUntilTheirMessageIsDeleted(t *testing.T) {
	withBucket(t, func(t *testing.T, c *filesClub, s *s3test.Server, _ *process.Output) {
		var b bytes.Buffer
		if err := png.Encode(&b, image.NewGray(image.Rect(0, 0, 9, 9))); err != nil {
			t.Fatal(err)
		}
		id := c.upload("?name=a.png", b.String()).ID
		sent := decode[struct{ Seq int }](t, c.must(c.ann, "POST /rooms/club/messages", `{"files":["`+id+`"]}`))
		if len(s.Files()) != 2 {
			t.Fatalf("the bucket has %d objects, want the file and its thumbnail", len(s.Files()))
		}
		if got := c.must(c.bob, "GET /rooms/club/files/"+id, "", "Range: bytes=1-3"); got != "PNG" {
			t.Errorf("the range is %q", got)
		}
		c.must(c.bob, "GET /rooms/club/files/"+id+"/thumb", "")

		// A bucket that fails delays the deletion, but the file is gone for readers at once.
		s.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
			s3test.Fail(w, r, http.StatusServiceUnavailable, "SlowDown")
			return true
		})
		c.must(c.ann, fmt.Sprint("DELETE /rooms/club/messages/", sent.Seq), "")
		c.refused(c.ask(c.bob, "GET /rooms/club/files/"+id, ""), "not_found", "")
		sim.Sleep(t, 30*time.Second)
		s.Intercept(nil)
		sim.Eventually(t, "the bucket is empty", func() bool { return len(s.Files()) == 0 })
	})
}

func TestBucketThatRefusesTheKey(t *testing.T) {
	withBucket(t, func(t *testing.T, c *filesClub, s *s3test.Server, log *process.Output) {
		id := c.upload("?name=a.txt", "first").ID
		s.WriteKey(t, "AKIAWITHDRAWN")
		c.Restart()
		sim.Eventually(t, "the log names the cause", func() bool { return strings.Contains(log.String(), "does not know the access key") })
		c.refused(c.ask(c.ann, "POST /rooms/club/files?name=b.txt", "second"), "no_quorum", "bucket")
		c.refused(c.ask(c.ann, "GET /rooms/club/files/"+id, ""), "no_quorum", "bucket")
		c.must(c.ann, "POST /rooms/club/messages", `{"data":"messages need no bucket"}`)

		s.WriteKey(t, s3test.AccessKey)
		if err := c.Reload(); err != nil {
			t.Fatal(err)
		}
		c.upload("?name=b.txt", "second")
		if n := strings.Count(log.String(), `msg="the bucket for files cannot be used"`); n != 1 {
			t.Errorf("two refusals caused %d lines in the log, want 1", n)
		}
		if got := c.must(c.ann, "GET /rooms/club/files/"+id, ""); got != "first" {
			t.Errorf("the file is %q", got)
		}
		if strings.Contains(log.String(), "AKIA") || strings.Contains(log.String(), s3test.Secret) {
			t.Errorf("the log has a key:\n%s", log)
		}
	})
}
