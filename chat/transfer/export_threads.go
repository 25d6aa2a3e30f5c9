package transfer

import (
	"fmt"
	"slices"

	"github.com/madang-chat/madang/hooks/current"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
)

// ExportThreadMark is the read mark of a member in a thread.
type ExportThreadMark struct {
	Room   string `json:"room,omitempty"`   // only in the export of a user
	User   string `json:"user,omitempty"`   // only in the export of a room
	Thread uint64 `json:"thread,omitempty"` // absent = all threads of the room
	Seq    uint64 `json:"seq"`
}

// threadMarks writes a member's marks in the threads of a room. line has the room or the user for each of them.
func (e *Export) threadMarks(k storage.RoomKey, user string, line ExportThreadMark) error {
	marks, err := e.service.cfg.Store.ThreadMarks(k, user)
	if err != nil {
		return err
	}
	for _, m := range slices.Insert(marks.Marks, 0, storage.ThreadMark{Read: marks.All}) {
		if line.Thread, line.Seq = m.Thread, m.Read; m.Read > 0 {
			if err := e.line("thread_mark", line); err != nil {
				return err
			}
		}
	}
	return nil
}

// withThreadOfStub returns the JSON of an entry. The stub of an answer gets its thread again, so that it stays outside
// the timeline after an import.
func (e *Export) withThreadOfStub(room *storage.Room, x *storage.Entry) ([]byte, error) {
	if x.Erased == 0 || !room.HasThreads || text.Member(x.JSON, "thread") != nil {
		return x.JSON, nil
	}
	threads, err := e.service.cfg.Store.OutsideAnswers(room.Key, x.Seq, x.Seq)
	thread := threads[x.Seq]
	if thread == 0 || thread < room.Head.First {
		return x.JSON, err
	}
	content, _ := current.ContentAt(x.JSON)
	return slices.Concat(x.JSON[:content], fmt.Appendf(nil, `,"thread":%d`, thread), x.JSON[content:]), err
}
