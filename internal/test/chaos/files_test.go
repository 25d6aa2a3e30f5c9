//go:build real && linux

package chaos

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage/command"
)

// uploads has the hash of each acknowledged file, by its id.
type uploads struct {
	mu   sync.Mutex
	sums map[string][32]byte
	most atomic.Int64 // uploads pause at this count; else each slow round would make the next one longer
}

func (u *uploads) count() int {
	u.mu.Lock()
	defer u.mu.Unlock()
	return len(u.sums)
}

// run uploads random files to a host until ctx ends. A failed upload promises nothing.
func (u *uploads) run(ctx context.Context, h *host, token string) {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for content := make([]byte, 200<<10); ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		if int64(u.count()) >= u.most.Load() {
			continue
		}
		_, _ = rand.Read(content[8:]) // never fails (crypto/rand); the zeros keep it from looking like a picture
		request, _ := http.NewRequest(http.MethodPost, "http://"+h.at().Web+"/api/v1/rooms/lobby/files", bytes.NewReader(bytes.Clone(content)))
		request.Header.Set("Authorization", "Bearer "+token)
		answer, err := webtest.Client.Do(request)
		if err != nil {
			continue
		}
		var file struct{ ID string }
		body, _ := io.ReadAll(answer.Body)
		if _ = answer.Body.Close(); answer.StatusCode == http.StatusCreated && json.Unmarshal(body, &file) == nil {
			u.mu.Lock()
			u.sums[file.ID] = sha256.Sum256(content)
			u.mu.Unlock()
		}
	}
}

// TestChaosUploadsWhileNodesAreKilled kills one node after the other during uploads to all of them. Every second victim
// also loses its files. In the end each disk has every acknowledged file, and no temporary one.
func TestChaosUploadsWhileNodesAreKilled(t *testing.T) {
	w := founded(t)
	hosts := w.hosts[:founders]
	sim.Eventually(t, "the leader is ready", func() bool { return w.leader().Digest("lobby") != "" })
	token := webtest.Login(t, w.leader().at().Web, "ann", "x").Token
	u := &uploads{sums: map[string][32]byte{}}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	for _, h := range hosts {
		running.Go(func() { u.run(ctx, h, token) })
	}
	awaitUploads := func() {
		before := u.count()
		u.most.Store(int64(before) + 50)
		sim.Eventually(t, "uploads are acknowledged", func() bool { return u.count() >= before+8 })
	}
	checked := map[string]bool{} // paths of good copies
	hasAll := func(h *host) bool {
		u.mu.Lock()
		defer u.mu.Unlock()
		for id, sum := range u.sums {
			key := command.FileKey{Room: command.RoomKey{NS: "chat", Room: "lobby"}, ID: id}
			path := blob.Path(filepath.Join(h.dir, "data", "files"), blob.Name(key, false))
			if checked[path] {
				continue
			}
			content, err := os.ReadFile(path)
			if err != nil {
				return false
			}
			if checked[path] = true; sha256.Sum256(content) != sum {
				t.Fatalf("%s has other bytes", path)
			}
		}
		return true
	}
	for round := range rounds {
		awaitUploads()
		victim := hosts[round%founders]
		victim.kill()
		if round%2 == 1 {
			w.must(os.RemoveAll(filepath.Join(victim.dir, "data", "files")))
		}
		clear(checked)
		awaitUploads()
		victim.start()
		for _, h := range hosts {
			sim.Eventually(t, h.name+" has all files", func() bool { return hasAll(h) })
		}
	}
	stop()
	running.Wait()
	for _, h := range hosts {
		sim.Eventually(t, h.name+" has all files, and no temporary one", func() bool {
			left, _ := os.ReadDir(filepath.Join(h.dir, "data", "files", "incoming"))
			return hasAll(h) && len(left) == 0
		})
	}
	t.Logf("%d files were acknowledged", u.count())
}
