package beforesend

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// File finds the file "late" of ann from the time filesAt on.
func (f *fakeRooms) File(k command.FileKey) (storage.File, bool, error) {
	file := storage.File{Key: k, FileInfo: command.FileInfo{ID: k.ID, Name: "cat.jpg"}, Uploader: "ann"}
	return file, k.ID == "late" && !time.Now().Before(f.filesAt), nil
}

func TestHookIsNeverAskedWithoutTheFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		to := &fakePost{answer: func(context.Context, string) (webhook.Answer, error) {
			return says(`{"action":"replace","data":{"text":"new","files":[]}}`)
		}}
		rooms := &fakeRooms{filesAt: time.Now().Add(time.Second)}
		a := newClient(Hook{}, rooms, to)
		defer a.Close()

		m := message("r", "x")
		m.Files = []string{"late"}
		if bad := a.Wait(t.Context(), m); bad != nil || !strings.Contains(to.asked[0], `"files":[{"id":"late","name":"cat.jpg"`) {
			t.Fatalf("%v, asked %q", bad, to.asked)
		}
		if want := `,"cid":"c1","data":{"text":"new","files":[]}`; string(m.Tail) != want || len(m.Files) != 1 {
			t.Errorf("after the hook: %s with %q", m.Tail, m.Files)
		}

		m.Files = []string{"unknown"}
		start := time.Now()
		if bad := a.Wait(t.Context(), m); bad == nil || bad.Code != problem.NotFound || time.Since(start) != filesWait {
			t.Errorf("an unknown file: %v after %v", bad, time.Since(start))
		}
		rooms.cids = []string{m.CID}
		if bad := a.Wait(t.Context(), m); bad != nil || to.count() != 1 {
			t.Errorf("the repeat of a deleted message: %v, %d questions", bad, to.count())
		}
	})
}
