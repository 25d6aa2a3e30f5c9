package calls

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const uploadLine = "POST /rooms/club/files"

// unsized hides the length of a body, so that it is sent in chunks.
func unsized(body string) io.Reader { return io.MultiReader(strings.NewReader(body)) }

func answerOn(t *testing.T, conn net.Conn) chat.Reply {
	t.Helper()
	resp, err := http.ReadResponse(bufio.NewReaderSize(conn, 16), nil)
	if err != nil {
		t.Fatal(err)
	}
	return replyOf(t, resp)
}

func TestEveryClientCanUpload(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		const content = "a=1&b=\xb0\xa1\r\n--\r\n"
		check := func(how string, f files.UploadedFile, name, content string) {
			t.Helper()
			got := replyOf(t, c.open(c.ann, "GET /rooms/club/files/"+f.ID, nil))
			if got.Body != content || f.Name != name || f.Size != int64(len(content)) || f.SHA256 != fmt.Sprintf("%x", sha256.Sum256([]byte(content))) {
				t.Errorf("%s: %+v returns %v", how, f, got)
			}
		}
		for _, kind := range []string{"application/x-www-form-urlencoded", "application/json", "text/plain; charset=euc-kr", "image/png", "no type"} {
			check(kind, c.upload("?name=%EA%B0%80.txt", content, "Content-Type: "+kind), "가.txt", content)
		}
		check("empty", c.upload("", ""), "file", "")
		check("chunked", decode[files.UploadedFile](t, replyOf(t, c.open(c.ann, uploadLine, unsized(content))).Body), "file", content)

		var zipped bytes.Buffer
		z := gzip.NewWriter(&zipped)
		io.WriteString(z, content)
		z.Close()
		check("gzip", c.upload("", zipped.String(), "Content-Encoding: gzip"), "file", content)

		body, header := chat.Form(t, "relativePath", "null", `file:C:\사진\%22가%22.txt`, content)
		check("a form", c.upload("", body, header), `"가".txt`, content)
		for sent, want := range map[string]string{"%ED%9A%8C%EC%9D%98%20(1).pdf": "회의 (1).pdf", "100% a+b%20c.txt": "100% a+b%20c.txt", "%FF.txt": "%FF.txt", "..%2Fa": "a"} {
			body, header = chat.Form(t, "file:"+sent, content)
			check("a form of React Native", c.upload("", body, header), want, content)
		}
		parts := [][]string{{"file:clip.bin", content}, {"thumb:p.png", chat.Picture(t, 4, 2)}, {"name", "b.mp4"}, {"duration", "1.5"}}
		for range 2 {
			body, header := chat.Form(t, slices.Concat(parts...)...)
			f := c.upload("", body, header)
			if check("a form with a poster", f, "b.mp4", content); !f.Thumb || f.Width != 4 || f.Duration != 1.5 || f.Blurhash == "" {
				t.Errorf("%+v", f)
			}
			slices.Reverse(parts)
		}

		conn := c.begin(c.ann, len(content), "Expect: 100-continue\r\n")
		if r := answerOn(t, conn); r.Status != http.StatusContinue {
			t.Fatal(r)
		}
		io.WriteString(conn, content)
		check("100-continue", decode[files.UploadedFile](t, answerOn(t, conn).Body), "file", content)

		// The first message to a direct room creates it.
		id, _ := chat.SendFile(t, c.Node, c.ann, "dm~ann~bob", "hello")
		if got := c.must(c.bob, "GET /rooms/dm~ann~bob/files/"+id, ""); got != "hello" {
			t.Error(got)
		}
	})
}

func TestBadUploadsAreRefused(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		for query, says := range map[string]string{
			"?nam=x": "query.nam", "?width=-1": "width", "?duration=NaN": "duration", "?blurhash=a%20b%20cde": "blurhash", "?original=yes": "original",
		} {
			c.refused(c.ask(c.ann, uploadLine+query, "x"), "bad_payload", says)
		}
		for says, parts := range map[string][]string{
			"must have a part named file": {"name", "x"},
			`not "image"`:                 {"image:a.png", "x"},
			"two parts":                   {"file:a", "x", "file:b", "y"},
			"width":                       {"file:a", "x", "width", "wide"},
			"more than":                   {"data", strings.Repeat("x", 20<<10)},
			"at most 32":                  slices.Repeat([]string{"a", "b"}, 40),
			"headers of a part":           {"file:" + strings.Repeat("x", 40<<10), "x"},
		} {
			body, header := chat.Form(t, parts...)
			c.refused(c.ask(c.ann, uploadLine, body, header), "bad_payload", says)
		}
		body, header := chat.Form(t, "file:a", "content")
		c.refused(c.ask(c.ann, uploadLine, body[:len(body)-20], header), "bad_payload", "incomplete")
		c.refused(c.ask(c.ann, uploadLine, body, "Content-Type: multipart/form-data"), "bad_payload", "boundary")

		large := strings.Repeat("x", 100_001)
		c.refused(replyOf(t, c.open(c.ann, uploadLine, unsized(large))), "too_large", "limits.file")
		body, header = chat.Form(t, "file:a", large)
		c.refused(c.ask(c.ann, uploadLine, body, header), "too_large", "limits.file")
		resp := c.open(c.ann, uploadLine, strings.NewReader(large), "Origin: https://chat.example")
		if c.refused(replyOf(t, resp), "too_large", "100000 bytes"); resp.Header.Get("Access-Control-Allow-Origin") == "" {
			t.Error("a page cannot read the refusal")
		}
		if used := c.quota().Used; used != 0 {
			t.Errorf("refused files count for %d bytes", used)
		}
		c.upload("", large[1:])
	}, "limits.file=100000", "listeners.web.origins=https://chat.example")
}

func TestRefusalsPrecedeTheBody(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		disk := new(chat.Disk)
		disk.Free.Store(50 << 30)
		c := openClub(t, testcluster.Start(t, testcluster.Options{Usage: disk.Usage, Set: []string{
			"limits.file=1MB", "limits.file_bytes_per_user=100KiB", "limits.uploads_per_user=1", "files.disk_free=10GiB",
		}}))
		expect := func(token string, length int, code, says string) {
			t.Helper()
			for _, header := range []string{"", "Expect: 100-continue\r\n"} {
				c.refused(answerOn(t, c.begin(token, length, header)), code, says)
			}
		}
		expect("wrong", 1, "unauthenticated", "")
		expect(chat.Login(t, c.Node, "eve"), 1, "not_member", "")
		expect(c.ann, 2<<20, "too_large", "limits.file")
		c.upload("", "x")
		expect(c.ann, 1, "limit", "limits.file_bytes_per_user")
		if q := c.quota(); q != (files.FileQuota{Enabled: true, MaxSize: 1e6, Used: 64 << 10, Quota: 100 << 10}) {
			t.Errorf("%+v", q)
		}

		running := c.begin(c.bob, 1, "Expect: 100-continue\r\n")
		answerOn(t, running)
		expect(c.bob, 1, "rate_limited", "limits.uploads_per_user")
		c.must(c.ann, "POST /rooms/club/mute", `{"user":"bob"}`)
		io.WriteString(running, "x")
		c.refused(answerOn(t, running), "muted", "")
		c.must(c.ann, "POST /rooms/club/unmute", `{"user":"bob"}`)

		disk.Free.Store(9 << 30)
		sim.Sleep(t, 2*time.Second)
		expect(c.bob, 1, "storage_full", "files.disk_free")
		c.must(c.bob, "POST /rooms/club/messages", `{"data":"messages go on"}`)
	})
}

func TestStalledUploadIsEnded(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		sim.Only(t)
		conn, began := c.begin(c.ann, 2, ""), time.Now()
		io.WriteString(conn, "x")
		c.refused(answerOn(t, conn), "bad_payload", "stalled")
		sim.ExpectTime(t, "the upload ends", began, time.Minute, time.Minute+time.Second)
		c.upload("", "the slot is free")
	}, "limits.uploads_per_user=1")
}

func TestUploadsCanBeOff(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"files.enabled=false"}})
		c := &filesClub{Node: n, t: t, ann: chat.Login(t, n, "ann")}
		for _, line := range []string{"POST /rooms/lobby/files", "PUT /users/ann/avatar", "POST /rooms/lobby/uploads"} {
			c.refused(c.ask(c.ann, line, "{}"), "unsupported", "files.enabled")
		}
		if c.quota().Enabled {
			t.Error("files.quota offers uploads")
		}
	})
}

// withChunk returns a PNG with one more chunk after its header.
func withChunk(picture, chunk string) string {
	const header = 33
	b := binary.BigEndian.AppendUint32([]byte(picture[:header]), uint32(len(chunk)-4))
	return string(binary.BigEndian.AppendUint32(append(b, chunk...), crc32.ChecksumIEEE([]byte(chunk)))) + picture[header:]
}

func TestPictures(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		plain := chat.Picture(t, 40, 30)
		located := withChunk(plain, "tEXtGPS\x0037.5N 127.0E")
		content := func(f files.UploadedFile) string {
			return replyOf(t, c.open(c.ann, "GET /rooms/club/files/"+f.ID, nil)).Body
		}
		f := c.upload("?width=1", located)
		if content(f) != plain || f.Type != "image/png" || f.Width != 40 || f.Height != 30 || !f.Thumb || f.Warnings != nil {
			t.Errorf("%+v", f)
		}
		if kind := c.open(c.ann, "GET /rooms/club/files/"+f.ID+"/thumb", nil).Header.Get("Content-Type"); kind != "image/jpeg" {
			t.Errorf("the preview is %s", kind)
		}
		if f := c.upload("?original=true", located); content(f) != located || !f.Thumb {
			t.Errorf("the original: %+v", f)
		}

		damaged := located[:45]
		c.refused(c.ask(c.ann, uploadLine, damaged), "bad_payload", "original=true")
		huge := withChunk(plain[:8]+strings.Repeat("x", 25)+plain[33:], "IHDR\x00\x0f\x00\x00\x00\x0f\x00\x00\x08\x00\x00\x00\x00")
		warned := map[string][2]string{damaged: {"?original=true", "no_preview"}, huge[:8] + huge[33:]: {"", "no_preview"}}
		warned[`<svg xmlns="http://www.w3.org/2000/svg"/>`] = [2]string{"", "metadata_kept"}
		for body, want := range warned {
			f := c.upload(want[0], body)
			if !slices.Equal(f.Warnings, want[1:]) || f.Thumb {
				t.Errorf("%+v, want %s", f, want[1])
			}
			c.refused(c.ask(c.ann, "GET /rooms/club/files/"+f.ID+"/thumb", ""), "not_found", "no preview")
		}
	})
}

func TestFileWithALocationThatStaysNeedsOriginal(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		const location = "+37.5665+126.9780/"
		for kind, body := range map[string]string{
			"video/x-msvideo": "RIFF\x00\x01\x00\x00AVI LIST" + location,
			"video/mp4":       "\x00\x00\x00\x10ftypmp42\x00\x00\x00\x00" + location,
			"image/heic":      "\x00\x00\x00\x18ftypheic\x00\x00\x00\x00mif1heic" + location,
		} {
			c.refused(c.ask(c.ann, uploadLine, body), "bad_payload", kind+") is damaged or has an unsupported format")
			f := c.upload("?original=true", body)
			if got := replyOf(t, c.open(c.ann, "GET /rooms/club/files/"+f.ID, nil)).Body; got != body {
				t.Errorf("the original of %s is %q", kind, got)
			}
		}
	})
}

func TestAvatars(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		for path, attribute := range map[string]string{"/users/ann": "avatar", "/rooms/club": "picture"} {
			set := func(body string, headers ...string) string {
				return decode[map[string]string](t, c.must(c.ann, "PUT "+path+"/avatar", body, headers...))[attribute]
			}
			stored := func() string {
				return decode[struct{ Attributes map[string]string }](t, c.must(c.bob, "GET "+path, "")).Attributes[attribute]
			}
			get := func(address string) chat.Reply { return c.ask("", "GET "+strings.TrimPrefix(address, "/api/v1"), "") }
			first := set(withChunk(chat.Picture(t, 400, 300), "tEXtGPS\x0037.5N"))
			if r := get(first); stored() != first || r.Status != http.StatusOK || strings.Contains(r.Body, "GPS") {
				t.Errorf("%s returns %d; the attribute is %s", first, r.Status, stored())
			}
			c.refused(c.ask(c.ann, "PUT "+path+"/avatar", `<svg xmlns="http://www.w3.org/2000/svg"/>`), "bad_payload", "JPEG")
			body, header := chat.Form(t, "file:me.png", chat.Picture(t, 3, 3))
			second := set(body, header)
			if c.refused(get(first), "not_found", ""); get(second).Status != http.StatusOK {
				t.Error("the new avatar is missing")
			}
			c.must(c.ann, "DELETE "+path+"/avatar", "")
			if c.refused(get(second), "not_found", ""); stored() != "" {
				t.Errorf("the attribute is still %s", stored())
			}
		}
		id, _ := chat.SendFile(t, c.Node, c.ann, "club", "no avatar")
		for _, owner := range []string{"chat/club", "chat/a%00b", "%00/club", "chat/inbox~"} {
			c.refused(c.ask("", "GET /avatars/"+owner+"/"+id, ""), "not_found", "")
		}
	}, "auth.guest=off")
}
