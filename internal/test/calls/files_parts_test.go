package calls

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const partSize = 128 << 10

// part sends a part by HTTP.
func (c *filesClub) part(token string, in map[string]any) chat.Reply {
	c.t.Helper()
	body, _ := json.Marshal(in)
	return c.ask(token, "POST /rooms/club/uploads", string(body))
}

func (c *filesClub) beginParts(size int) string {
	c.t.Helper()
	return decode[files.FileProgress](c.t, c.must(c.ann, "POST /rooms/club/uploads", fmt.Sprintf(`{"size":%d}`, size))).Upload
}

func TestPartsOverMQTT(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		content := bytes.Repeat([]byte("0123456789"), 30_000)
		ann := chat.Caller(t, c.Node, mqtttest.Flavours[0], "ann")
		upload := ""
		put := func(from, to int) chat.Answer {
			in := files.FilePutInput{Room: "club", Size: int64(len(content)), Upload: upload, Offset: int64(from), Data: content[from:to]}
			in.Name = "digits.txt"
			params, _ := json.Marshal(in)
			return chat.TryCall(t, ann, "files.put", string(params))
		}
		var progress files.FileProgress
		for _, step := range []struct{ from, to, want int }{
			{0, partSize, partSize},
			{0, partSize, partSize},
			{0, 0, partSize},
			{partSize - 5, partSize + 5, partSize + 5},
			{partSize + 5, 2 * partSize, 2 * partSize},
		} {
			progress = decode[files.FileProgress](t, string(put(step.from, step.to).Result))
			if upload = progress.Upload; progress.Offset != int64(step.want) || progress.File != nil {
				t.Errorf("%v: %+v", step, progress)
			}
		}
		if a := put(len(content)-1, len(content)); a.Error.Code != "conflict" || !strings.Contains(a.Error.Detail, fmt.Sprint(2*partSize)) {
			t.Errorf("a gap: %+v", a)
		}
		if a := put(0, partSize+1); a.Error.Code != "bad_payload" {
			t.Errorf("a large part: %+v", a)
		}
		c.refused(c.part(c.ann, map[string]any{"upload": upload, "offset": 2 * partSize, "data": content[:partSize]}), "bad_payload", "size")
		c.refused(c.part(c.bob, map[string]any{"upload": upload}), "not_found", "Start again")

		last := put(2*partSize, len(content))
		if again := put(2*partSize, len(content)); !bytes.Equal(again.Result, last.Result) {
			t.Errorf("the last part returns %s, its repeat %+v", last.Result, again)
		}
		file := decode[files.FileProgress](t, string(last.Result)).File
		var got []byte
		for more := true; more; {
			params := fmt.Sprintf(`{"room":"club","id":%q,"offset":%d}`, file.ID, len(got))
			p := decode[files.FilePart](t, string(chat.Call(t, ann, "files.get", params)))
			got, more = append(got, p.Data...), p.More
		}
		if !bytes.Equal(got, content) || file.Name != "digits.txt" || c.quota().Used != int64(len(content)) {
			t.Errorf("%+v returns %d bytes", file, len(got))
		}
		small := decode[files.FilePart](t, string(chat.Call(t, ann, "files.get", fmt.Sprintf(`{"room":"club","id":%q,"offset":3,"limit":2}`, file.ID))))
		if string(small.Data) != "34" {
			t.Errorf("%+v", small)
		}
	})
}

func TestIdleUploadGivesWay(t *testing.T) {
	inClub(t, func(t *testing.T, c *filesClub) {
		sim.Only(t)
		upload := c.beginParts(2)
		sim.Sleep(t, 59*time.Second)
		c.refused(c.ask(c.ann, uploadLine, "x"), "rate_limited", "limits.uploads_per_user")
		sim.Sleep(t, 2*time.Second)
		c.upload("", "x")
		c.refused(c.part(c.ann, map[string]any{"upload": upload}), "not_found", "Start again")
	}, "limits.uploads_per_user=1")
}

func TestIdleUploadGivesUpItsSpace(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		disk := new(chat.Disk)
		disk.Free.Store(10<<30 + 1e6)
		c := openClub(t, testcluster.Start(t, testcluster.Options{Usage: disk.Usage, Set: []string{"files.disk_free=10GiB"}}))
		upload := c.beginParts(1e6)
		c.refused(c.ask(c.bob, uploadLine, "x"), "storage_full", "files.disk_free")
		sim.Sleep(t, 61*time.Second)
		c.must(c.bob, uploadLine, "x")
		c.refused(c.part(c.ann, map[string]any{"upload": upload}), "not_found", "Start again")
	})
}

// TestUploadsInACluster moves one upload between nodes, and loses the majority during another.
func TestUploadsInACluster(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		cluster := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		c := openClub(t, cluster.Leader())
		others := cluster.Followers()
		upload := c.beginParts(2)
		c.refused(c.on(others[0]).part(c.ann, map[string]any{"upload": upload, "offset": 1}), "conflict", "0 bytes")
		c.refused(c.on(others[0]).part(c.bob, map[string]any{"upload": upload}), "not_found", "")
		c.refused(c.part(c.ann, map[string]any{"upload": "nobody~x"}), "no_quorum", "start again")
		var progress files.FileProgress
		for i, n := range others {
			progress = decode[files.FileProgress](t, c.on(n).part(c.ann, map[string]any{"upload": upload, "offset": i, "data": []byte("hi")[i : i+1]}).Body)
		}
		for _, n := range cluster.Nodes {
			if got := c.on(n).must(c.ann, "GET /rooms/club/files/"+progress.File.ID, ""); got != "hi" {
				t.Error(got)
			}
		}

		used := c.quota().Used
		for _, n := range others {
			n.Stop()
		}
		c.refused(c.ask(c.ann, uploadLine, "its outcome is unknown"), "no_quorum", "send it again")
		c.refused(c.ask(c.ann, uploadLine, "it is refused"), "no_quorum", "")
		if got := c.must(c.ann, "GET /rooms/club/files/"+progress.File.ID, ""); got != "hi" {
			t.Errorf("without a quorum: %s", got)
		}
		for _, n := range others {
			n.Begin()
		}
		sim.Sleep(t, 15*time.Second)
		if got := decode[files.FileQuota](t, c.must(c.ann, "GET /me/files?consistency=strong", "")).Used; got != used {
			t.Errorf("the quota is %d after failed uploads, and was %d", got, used)
		}
	})
}
