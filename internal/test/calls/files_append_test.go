package calls

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const appendLine = "PUT /rooms/club/uploads?"

func (c *filesClub) appendBytes(query, body string) files.FileProgress {
	c.t.Helper()
	return decode[files.FileProgress](c.t, c.must(c.ann, appendLine+query, body))
}

// appendAndBreak sends bytes, and breaks the connection a second later.
func (c *filesClub) appendAndBreak(query, sent string) {
	c.t.Helper()
	body, w := io.Pipe()
	go func() {
		_, _ = io.WriteString(w, sent)
		sim.Sleep(c.t, time.Second)
		w.CloseWithError(io.ErrClosedPipe)
	}()
	address := "http://" + c.Addr("web") + "/api/v1/rooms/club/uploads?" + query
	req, _ := http.NewRequestWithContext(c.t.Context(), http.MethodPut, address, body)
	req.Header.Set("Authorization", "Bearer "+c.ann)
	if resp, err := webtest.Client.Do(req); err == nil {
		resp.Body.Close()
		c.t.Fatalf("the broken request has the status %d", resp.StatusCode)
	}
	sim.Sleep(c.t, time.Second)
}

func TestAppendContinuesAtAnyNode(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		cluster := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		c := openClub(t, cluster.Leader())
		second, third := c.on(cluster.Followers()[0]), c.on(cluster.Followers()[1])
		content, poster := strings.Repeat("0123456789", 50_000), chat.Picture(t, 4, 2)
		first := fmt.Sprintf("size=%d&thumb_size=%d", len(content), len(poster))
		upload := "upload=" + c.appendBytes(first, poster+content[:7]).Upload

		second.appendAndBreak(upload+"&offset=7", content[7:200_001])
		if got := third.appendBytes(upload, "").Offset; got != 200_001 {
			t.Fatalf("the offset is %d after the break", got)
		}
		c.refused(third.ask(c.ann, appendLine+upload+"&offset=200002", "x"), "conflict", "200001")
		file := third.appendBytes(upload+"&offset=199999", content[199_999:]).File
		if c.must(c.ann, "GET /rooms/club/files/"+file.ID, "") != content {
			t.Error("the file has other bytes")
		}
		c.must(c.ann, "GET /rooms/club/files/"+file.ID+"/thumb", "")
		if again := second.appendBytes(upload, "").File; again.ID != file.ID {
			t.Errorf("a repeat returns the file %s, want %s", again.ID, file.ID)
		}

		upload = "upload=" + c.beginParts(2)
		c.refused(second.ask(c.bob, appendLine+upload+"&cancel=true", ""), "not_found", "")
		second.appendBytes(upload+"&cancel=true", "")
		c.refused(c.ask(c.ann, appendLine+upload, ""), "not_found", "")
	})
}

func TestRefusedAppendFreesItsSlot(t *testing.T) {
	inClub(t, func(_ *testing.T, c *filesClub) {
		for query, says := range map[string]string{
			"size=2":               "after the 2 bytes",
			"size=-1":              "size of the whole file",
			"size=9&offset=1":      "no offset",
			"size=9&thumb_size=-1": "0 or more",
			"size=9&thumb_size=4":  "incomplete",
		} {
			c.refused(c.ask(c.ann, appendLine+query, "abc"), "bad_payload", says)
			c.must(c.ann, uploadLine, "x")
		}
	}, "limits.uploads_per_user=1")
}
