package support

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/storage"
)

// lastState has one value for all keys.
type lastState struct {
	DeskState
	data []byte
}

func (s *lastState) State(storage.RoomKey, string) (*storage.StateValue, error) {
	return &storage.StateValue{Ver: 1, JSON: fmt.Appendf(nil, `{"room":"r","data":%s}`, s.data)}, nil
}

func TestMailIsCountedOnceAndForOneDay(t *testing.T) {
	store := &lastState{data: []byte("null")}
	for i, try := range []struct {
		id        string
		at        int64
		isAllowed bool
	}{{"first mail", 0, true}, {"first mail", 1, true}, {"second mail", dayMS - 1, false}, {"second mail", dayMS, true}} {
		count, err := planCount(store, "shop", "mailbox", try.id, 1, try.at)
		if err != nil || (count != nil) != try.isAllowed {
			t.Fatalf("try %d: %+v, %v", i, count, err)
		}
		if count != nil {
			store.data = count.Data
		}
	}
}
