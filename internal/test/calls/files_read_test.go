package calls

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestOnlyHarmlessTypesAreInline(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		const saved = "application/octet-stream"
		for content, want := range map[string]string{
			chat.Picture(t, 2, 2): "image/png",
			`<svg xmlns="http://www.w3.org/2000/svg"><script>alert(1)</script></svg>`: saved,
			"<!DOCTYPE html><script>alert(1)</script>":                                saved,
			"%PDF-1.7\n": saved,
			"alert(1)":   saved,
		} {
			f := c.upload("?name=%EA%B0%80%20%22a%22.png", content, "Content-Type: image/png")
			link := chat.Link(t, c.Node, c.ann, "club", f.ID)
			h := c.open("", link, nil).Header
			disposition := map[bool]string{true: "attachment", false: "inline"}[want == saved]
			for name, value := range map[string]string{
				"Content-Type": want, "X-Content-Type-Options": "nosniff", "Content-Security-Policy": "sandbox; default-src 'none';",
				"Content-Disposition":          disposition + `; filename="_ _a_.png"; filename*=UTF-8''%EA%B0%80%20%22a%22.png`,
				"Cross-Origin-Resource-Policy": "cross-origin", "Cache-Control": "private, no-store", "ETag": `"` + f.SHA256,
				"Referrer-Policy": "no-referrer",
			} {
				if !strings.HasPrefix(h.Get(name), value) {
					t.Errorf("%s: %s is %q, want %q", f.Type, name, h.Get(name), value)
				}
			}
			if got := c.open("", link+"&download=true", nil).Header.Get("Content-Disposition"); !strings.HasPrefix(got, "attachment;") {
				t.Errorf("download=true: %s", got)
			}
		}
		if got := c.open(c.ann, "POST /auth/logout", nil).Header.Get("Clear-Site-Data"); got != `"cache"` {
			t.Errorf("a logout clears %q", got)
		}
	})
}

func TestRanges(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		f := c.upload("", "0123456789")
		line := "GET /rooms/club/files/" + f.ID
		for header, want := range map[string]string{
			"Range: bytes=0-1": "206 01", "Range: bytes=7-": "206 789", "Range: bytes=-2": "206 89", "Range: bytes=0-0,5-5": "200 0123456789",
			`If-None-Match: "` + f.SHA256 + `"`: "304 ",
		} {
			if got := c.ask(c.ann, line, "", header).String(); got != want {
				t.Errorf("%s: %s", header, got)
			}
		}
		resp := c.open(c.ann, line, nil, "Range: bytes=10-")
		if c.refused(replyOf(t, resp), "bad_payload", "10 bytes"); resp.StatusCode != 416 || resp.Header.Get("Content-Range") != "bytes */10" {
			t.Errorf("%d %v", resp.StatusCode, resp.Header)
		}
		c.refused(c.ask(c.ann, line, "", `If-Match: "other"`), "conflict", "If-Match")
		resp = c.open(c.ann, "HEAD /rooms/club/files/"+f.ID, nil)
		if resp.ContentLength != 10 || resp.Header.Get("Accept-Ranges") != "bytes" ||
			resp.Header.Get("Cache-Control") != "private, no-store" {
			t.Error(resp.Header)
		}
	})
}

// lockedLog is the log of a node.
type lockedLog struct {
	sync.Mutex
	text strings.Builder
}

func (l *lockedLog) Write(p []byte) (int, error) {
	l.Lock()
	defer l.Unlock()
	return l.text.Write(p)
}

func TestFilesFollowTheirMessage(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		log := new(lockedLog)
		c := openClub(t, testcluster.Start(t, testcluster.Options{Log: log}))
		admin := chat.Login(t, c.Node, "admin")
		reads := func(when, token, id string, want bool, links ...string) {
			t.Helper()
			got := []bool{
				c.ask(token, "GET /rooms/club/files/"+id, "").Status == http.StatusOK,
				chat.Link(t, c.Node, token, "club", id) != "",
			}
			for _, link := range links {
				got = append(got, c.ask("", link, "").Status == http.StatusOK)
			}
			if strings.Contains(fmt.Sprint(got), fmt.Sprint(!want)) || !want && strings.Contains(c.ask(token, "GET /rooms/club/files", "").Body, id) {
				t.Errorf("%s: %v, want %v", when, got, want)
			}
		}
		unsent := c.upload("", "unsent").ID
		reads("the uploader, without a message", c.ann, unsent, true)
		reads("a member, without a message", c.bob, unsent, false)
		reads("an admin, without a message", admin, unsent, false)

		id, seq := chat.SendFile(t, c.Node, c.ann, "club", "sent")
		link := func(token string) string { return chat.Link(t, c.Node, token, "club", id) }
		anns, bobs := link(c.ann), link(c.bob)
		reads("a member", c.bob, id, true, bobs)
		reads("an admin", admin, id, true, link(admin))
		other := chat.Login(t, c.Node, "other/ann")
		c.must(other, "POST /rooms", `{"room":"club"}`)
		reads("another namespace", other, id, false)

		c.must(c.ann, "PATCH /rooms/club", `{"history":"joined"}`)
		c.must(c.ann, "POST /rooms/club/invite", `{"user":"eve"}`)
		reads("hidden history", chat.Login(t, c.Node, "eve"), id, false)
		c.must(c.bob, "POST /rooms/club/clear", "")
		reads("cleared history", c.bob, id, false, bobs)
		reads("before the deletion", c.ann, id, true, anns)
		c.must(c.ann, fmt.Sprint("DELETE /rooms/club/messages/", seq), "")
		reads("a deleted message", c.ann, id, false, anns)

		log.Lock()
		defer log.Unlock()
		if _, secret, _ := strings.Cut(anns, "."); strings.Contains(log.text.String(), secret) || log.text.Len() == 0 {
			t.Errorf("the log is empty, or has a link: %s", &log.text)
		}
	})
}

func TestBanEndsADownload(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		sim.Only(t)
		id, _ := chat.SendFile(t, c.Node, c.ann, "club", strings.Repeat("x", 8<<20))
		resp := c.open(c.bob, "GET /rooms/club/files/"+id, nil)
		c.must(c.ann, "POST /rooms/club/ban", `{"user":"bob"}`)
		sim.Sleep(t, time.Second)
		if n, err := io.Copy(io.Discard, resp.Body); err == nil {
			t.Errorf("the download went on to %d bytes", n)
		}
	})
}

func TestLogoutEndsADownloadByLink(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		sim.Only(t)
		id, _ := chat.SendFile(t, c.Node, c.ann, "club", strings.Repeat("x", 8<<20))
		anns := c.open("", chat.Link(t, c.Node, c.ann, "club", id), nil)
		bobs := c.open("", chat.Link(t, c.Node, c.bob, "club", id), nil)
		c.must(c.bob, "POST /auth/logout", "")
		sim.Sleep(t, time.Second)
		if n, err := io.Copy(io.Discard, bobs.Body); err == nil {
			t.Errorf("the download went on to %d bytes", n)
		}
		if _, err := io.Copy(io.Discard, anns.Body); err != nil {
			t.Errorf("the download of another user: %v", err)
		}
	})
}

func TestPagesHaveWholeMessages(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		for range 3 {
			c.must(c.ann, "POST /rooms/club/messages", fmt.Sprintf(`{"files":[%q,%q]}`, c.upload("", "a").ID, c.upload("", "b").ID))
		}
		first := decode[files.FilePage](t, c.must(c.bob, "GET /rooms/club/files?limit=3", ""))
		if len(first.Files) != 4 || !first.More || first.Files[0].Seq != first.Next+1 || first.Files[0].From.User != "ann" {
			t.Fatalf("%+v", first)
		}
		last := decode[files.FilePage](t, c.must(c.bob, fmt.Sprint("GET /rooms/club/files?limit=2&before=", first.Next), ""))
		if len(last.Files) != 2 || last.More || last.Files[0].Seq != first.Next-1 {
			t.Errorf("%+v", last)
		}
	})
}

func TestOneReaderGetsAShareOfTheDownloads(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		sim.Only(t)
		id, _ := chat.SendFile(t, c.Node, c.ann, "club", strings.Repeat("x", 8<<20))
		line := "GET /rooms/club/files/" + id
		const firstByte = "Range: bytes=0-0"
		var stalled []net.Conn
		for range 32 {
			conn := c.sendHead(c.bob, line, "")
			if _, err := io.ReadFull(conn, make([]byte, 1)); err != nil {
				t.Fatal(err)
			}
			stalled = append(stalled, conn)
		}
		began := time.Now()
		if got := c.ask(c.ann, line, "", firstByte).String(); got != "206 x" {
			t.Errorf("another reader: %s", got)
		}
		c.refused(answerOn(t, c.sendHead(c.bob, line, firstByte+"\r\n")), "rate_limited", "32 running downloads")
		sim.ExpectTime(t, "the refusal arrives", began, 30*time.Second, 31*time.Second)

		waiting := c.sendHead(c.bob, line, firstByte+"\r\n")
		sim.Sleep(t, time.Second)
		stalled[0].Close()
		if got := answerOn(t, waiting).String(); got != "206 x" {
			t.Errorf("after a download has ended: %s", got)
		}
	})
}
