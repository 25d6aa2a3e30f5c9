package transfer

import (
	"cmp"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// This file compares the readers of a room with those of its source. Either can change between two imports.

// refuseOpenRoom refuses messages for a room that is more open than its source.
func (h *historyImport) refuseOpenRoom() error {
	room, err := h.service.cfg.Store.Room(h.cmd.Room)
	if err != nil {
		return h.service.calls.StoreError(err)
	}
	if room == nil || room.Kind != command.Public || h.head.Readers == ReadersWiden {
		return nil
	}
	if source := &h.head.Room; source.Kind != "public" || (source.Guest == "none" && room.Guest != command.GuestNone) {
		return problem.New(problem.Conflict,
			`the room is open to more readers than its source; change its kind or guest, or add "readers":"widen" to line 1`)
	}
	return nil
}

// isClosedToNewMembers reports whether the room was made private in Madang, or has private texts that its source lacks.
// The index must be loaded.
func (h *historyImport) isClosedToNewMembers() (bool, error) {
	if h.head.Readers != ReadersKeep {
		return false, nil
	}
	room, roomErr := h.service.cfg.Store.Room(h.cmd.Room)
	progress, err := h.service.cfg.Store.Import(h.cmd.Room)
	if room == nil || progress == nil || progress.Room != nil || room.Kind == command.Public {
		return false, cmp.Or(roomErr, err)
	}
	return h.head.Room.Kind != "private" || h.index.hasOwnTexts, nil
}
