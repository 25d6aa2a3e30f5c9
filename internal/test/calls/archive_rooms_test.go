package calls

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// archiveClub is a node with the room club. Its first message has a picture and a text of several
// lines, the second an empty file.
type archiveClub struct {
	*testcluster.Node
	t          *testing.T
	disk       vfs.FS
	ann, admin string            // tokens
	ids        []string          // of the files, in that order
	contents   map[string]string // by id
}

func picture(t *testing.T) string {
	var b bytes.Buffer
	if err := png.Encode(&b, image.NewGray(image.Rect(0, 0, 8, 8))); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func startClub(t *testing.T) *archiveClub {
	var disk vfs.FS
	n := testcluster.Start(t, testcluster.Options{Memory: true, Faults: func(fs vfs.FS) vfs.FS {
		disk = fs
		return fs
	}})
	c := &archiveClub{
		Node: n, disk: disk, t: t, ann: chat.Login(t, n, "ann"), admin: chat.Login(t, n, "admin"),
		contents: map[string]string{},
	}
	c.must(c.ann, "POST /rooms/club/messages", fmt.Sprintf(`{"data":"look","files":[%q,%q]}`, c.upload(picture(t)), c.upload(strings.Repeat("plum ", 50_000)+"end")))
	sender := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", ClientID: "phone"})
	sender.Say("club", fmt.Sprintf(`{"files":[%q]}`, c.upload("")))
	sender.Disconnect()
	return c
}

func (c *archiveClub) must(token, line, body string, headers ...string) string {
	c.t.Helper()
	return chat.MustRequest(c.t, c.Node, token, line, body, headers...)
}

func (c *archiveClub) upload(content string) string {
	c.t.Helper()
	var f struct{ ID string }
	r := chat.Request(c.t, c.Node, c.ann, "POST /rooms/club/files?name=a.bin&original=true", content, "Content-Type: application/octet-stream")
	if err := json.Unmarshal([]byte(r.Body), &f); err != nil || r.Status != http.StatusCreated {
		c.t.Fatalf("upload: %s", r)
	}
	c.ids, c.contents[f.ID] = append(c.ids, f.ID), content
	return f.ID
}

func (c *archiveClub) importAs(room, export string) chat.Reply {
	return chat.Request(c.t, c.Node, c.admin, "POST /rooms/"+room+"/import", export, "Content-Type: application/x-ndjson")
}

func TestRoomMovesWithItsFiles(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		c := startClub(t)
		c.must(c.ann, "PUT /rooms/club/avatar", picture(t), "Content-Type: image/png")
		export := c.must(c.ann, "GET /rooms/club/export", "")
		used, _ := c.Store().FileBytesOf("chat", "ann")

		// Each try gets one line more, so the import resumes at every place.
		lines := strings.SplitAfter(export, "\n")
		for n := 1; n < len(lines); n++ {
			if r := c.importAs("copy", strings.Join(lines[:n], "")); !strings.Contains(r.String(), "last line") {
				t.Fatalf("%d lines: %s", n, r)
			}
		}
		if r := c.importAs("copy", export); r.Status != http.StatusOK {
			t.Fatal(r)
		}
		want := strings.ReplaceAll(c.must(c.ann, "GET /rooms/club/messages", ""), `"club"`, `"copy"`)
		if got := c.must(c.ann, "GET /rooms/copy/messages", ""); got != want || strings.Count(got, `"sha256"`) != 3 {
			t.Errorf("got %s\nwant %s", got, want)
		}
		if now, _ := c.Store().FileBytesOf("chat", "ann"); now != 2*used {
			t.Errorf("%d bytes count after the import, %d before", now, used)
		}
		if own := c.must(c.ann, "GET /users/ann/export", ""); strings.Count(own, `{"file":`) != 6 || strings.Contains(own, `{"bytes":`) {
			t.Errorf("the export of the user: %s", own)
		}

		c.must(c.ann, "DELETE /rooms/club", "")
		for id, content := range c.contents {
			if got := c.must(c.ann, "GET /rooms/copy/files/"+id, ""); got != content {
				t.Errorf("file %s has %d other bytes", id, len(got))
			}
		}
		c.must(c.ann, "GET /rooms/copy/files/"+c.ids[0]+"/thumb", "")
		c.must("", "GET "+regexp.MustCompile(`/avatars/chat/copy/\w+`).FindString(c.must(c.ann, "GET /rooms/copy", "")), "")

		c.must(c.ann, "DELETE /rooms/copy/avatar", "")
		for _, seq := range []string{"1", "2"} {
			c.must(c.ann, "POST /rooms/copy/messages", `{"type":"delete","target":`+seq+`,"data":{}}`)
		}
		if export := c.must(c.ann, "GET /rooms/copy/export", ""); !strings.Contains(export, `"version":1`) || strings.Contains(export, `"file`) {
			t.Errorf("without files: %s", export)
		}
	})
}

func TestImportCannotForgeFiles(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		c := startClub(t)
		export := c.must(c.ann, "GET /rooms/club/export", "")
		first := func(pattern, with string) string {
			return strings.Replace(export, regexp.MustCompile(pattern).FindString(export), with, 1)
		}
		for i, bad := range []struct{ export, refusal string }{
			{strings.Replace(export, "cGx1bSBw", "cGx1bSBx", 1), "do not have its sha256"},
			{first(`\{"bytes".*\n`, ""), "are missing"},
			{first(`\{"file".*\n`, ""), "belong to no file"},
			{regexp.MustCompile(`\{"(file|bytes)".*\n`).ReplaceAllString(export, ""), "must be those of the lines"},
			{strings.Replace(export, `"files":[{"id":"`+c.ids[0], `"files":[{"id":"`+c.ids[2], 1), "must be those of the lines"},
			{strings.Replace(export, `"type":"text",`, `"type":"edit",`, 1), "only a new message"},
			{first(`"size":\d+`, `"size":999999999999`), "limits.file"},
			{strings.Replace(export, c.ids[0], "../x", 1), "26 characters"},
		} {
			if r := c.importAs(fmt.Sprint("bad", i), bad.export); !strings.Contains(r.String(), bad.refusal) {
				t.Errorf("want %q: %s", bad.refusal, r)
			}
		}
		claimed := strings.ReplaceAll(export, `"type":"text/plain"`, `"type":"image/png"`)
		if r := c.importAs("typed", claimed); r.Status != http.StatusOK || claimed == export {
			t.Fatal(r)
		}
		if got := c.must(c.ann, "GET /rooms/typed/messages", ""); strings.Count(got, "image/png") != 1 {
			t.Errorf("the import believes a type: %s", got)
		}

		off := testcluster.Start(t, testcluster.Options{Set: []string{"files.enabled=false"}})
		r := chat.Request(t, off, chat.Login(t, off, "admin"), "POST /rooms/club/import", export, "Content-Type: application/x-ndjson")
		if room, _ := off.Store().Room(chat.RoomKey("club")); room != nil || !strings.Contains(r.String(), "files.enabled") {
			t.Errorf("a node without files: %s", r)
		}
	})
}
