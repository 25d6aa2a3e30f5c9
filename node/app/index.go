package app

import (
	"errors"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
)

// Chat has priority over indexing. A search scans the messages that are not indexed yet.
const (
	indexShare  = 2           // pause after a step, in multiples of its duration: indexing uses a third of a core at most
	indexGather = time.Second // wait after a wake-up, so that one step covers several new messages of a room
)

// keepIndex updates the search index as messages arrive. If search is off, it deletes the index.
func (a *App) keepIndex() {
	x := a.store.Indexer(!a.cfg.Search.Enabled)
	defer x.Close()
	for {
		began := clock.Now()
		more, err := x.Step()
		if errors.Is(err, storage.ErrClosed) {
			return
		}
		rest := indexShare * clock.Since(began)
		if err != nil {
			a.log.Error("cannot update the search index", "err", err)
			rest = time.Minute
		}
		if !more && err == nil {
			select {
			case <-x.Wake():
			case <-a.ctx.Done():
				return
			}
			rest = indexGather
		}
		t := time.NewTimer(rest)
		select {
		case <-t.C:
		case <-a.ctx.Done():
			t.Stop()
			return
		}
	}
}
