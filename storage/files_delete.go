package storage

import (
	"fmt"
	"slices"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// endFile makes a file due, and frees its quota. The record keeps only what the deletion of the bytes needs.
func (t *tx) endFile(k command.FileKey, was *fileRecord) {
	if was == nil {
		return
	}
	t.detachFile(k, was)
	t.setFile(k, was, &fileRecord{
		Info: command.FileInfo{ID: k.ID, Content: was.Info.Content, Thumb: was.Info.Thumb},
		At:   was.At, InBucket: was.InBucket, Due: dueAtOnce, Generation: was.Generation, IsInherited: was.IsInherited,
	})
	t.changed.FilesDue = true
}

// detachFile removes a file from the ids of its message.
func (t *tx) detachFile(k command.FileKey, f *fileRecord) {
	if f.Seq == 0 {
		return
	}
	ids := slices.DeleteFunc(t.messageFiles(k.Room, f.Seq), func(id string) bool { return id == k.ID })
	if len(ids) == 0 {
		t.del(messageFilesKey(k.Room, f.Seq))
		return
	}
	t.set(messageFilesKey(k.Room, f.Seq), encodeRecord(ids))
}

func (t *tx) messageFiles(r RoomKey, seq uint64) (ids []string) {
	t.getRecord(messageFilesKey(r, seq), &ids)
	return ids
}

// Files returns the JSON list of the files of a message, or nil.
func (e *Entry) Files() []byte { return text.Member(e.JSON, "files") }

func (t *tx) endMessageFiles(r RoomKey, e *Entry) {
	if e.Files() == nil {
		return
	}
	for _, id := range t.messageFiles(r, e.Seq) {
		k := command.FileKey{Room: r, ID: id}
		t.endFile(k, t.file(k))
	}
}

// endRoomFiles makes all files of a room due with two keys, whatever their number.
func (t *tx) endRoomFiles(r RoomKey) {
	room := t.roomFiles(r)
	if room.Count == 0 {
		return
	}
	t.setRoomFiles(r, &roomFiles{Count: room.Count, Generation: room.Generation + 1, Stale: room.Count})
	t.listRoomAsDue(r)
}

// trimFiles lists a room for the leader if a trim has removed messages with files.
func (t *tx) trimFiles(d *draft) {
	if t.roomFiles(d.key).Count > 0 && t.hasTrimmedFiles(d) {
		t.listRoomAsDue(d.key)
	}
}

func (t *tx) hasTrimmedFiles(d *draft) bool {
	newestTrimmed := kv.AppendNumber(nil, ^(max(d.head.First, 1) - 1))
	return len(t.namesFrom(fileIndexKey(fileKindBySeq, d.key), string(newestTrimmed), 1)) > 0
}

func dueRoomKey(r RoomKey) []byte { return dueFileKey(dueAtOnce, command.FileKey{Room: r}) }

func (t *tx) listRoomAsDue(r RoomKey) {
	t.set(dueRoomKey(r), []byte{recordVersion})
	t.changed.FilesDue = true
}

func (t *tx) abandonFile(c *command.AbandonFile) command.Result {
	f := t.file(c.File)
	switch {
	case f == nil || f.Due == dueAtOnce:
		return command.Result{Present: true}
	case !f.isUnattached():
		return refused("file %s is attached; delete its message or the avatar", c.File.ID)
	}
	t.endFile(c.File, f)
	return command.Result{}
}

func (t *tx) dropFiles(c *command.DropFiles) command.Result {
	if len(c.Files) > command.MaxDroppedFiles {
		return command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("a command drops at most %d files", command.MaxDroppedFiles)}
	}
	var rooms []RoomKey
	var dropped uint64
	for _, k := range c.Files {
		f, room := t.file(k), t.roomFiles(k.Room)
		if f == nil || (!t.isFileDue(t.room(k.Room), room, f) && !t.placement(k.Room.NS).IsDropping) {
			continue
		}
		if room.Avatar == k.ID { // only in a namespace that is being deleted
			room.Avatar = ""
		}
		t.detachFile(k, f)
		t.setFile(k, f, nil)
		room.Count--
		room.Stale -= countIf(f.Generation != room.Generation)
		t.setRoomFiles(k.Room, room)
		t.changed.DroppedFiles = append(t.changed.DroppedFiles, k)
		dropped++
		if !slices.Contains(rooms, k.Room) {
			rooms = append(rooms, k.Room)
		}
	}
	for _, k := range rooms {
		if t.get(dueRoomKey(k)) != nil && t.roomFiles(k).Stale == 0 && !t.hasTrimmedFiles(t.room(k)) {
			t.del(dueRoomKey(k))
		}
	}
	return command.Result{}.WithCount(dropped)
}

func (t *tx) isFileDue(d *draft, files *roomFiles, f *fileRecord) bool {
	room := roomOfFiles{roomFiles: *files, first: d.head.First}
	if d.settings != nil {
		room.heldAt = d.settings.HeldAt
	}
	return room.isDue(f, t.now)
}

func isUploadOf(_, v []byte, u UserKey) bool {
	var f fileRecord
	return mayName(v, u) && decodeRecord(v, &f) == nil && f.Uploader == u.User
}

// forgetUploader removes a deleted user from a file. Only a file whose message keeps its content stays.
func (t *tx) forgetUploader(x *deleteTarget, stored []byte) {
	room, id := cutRoom(stored, x.user.NS)
	k := command.FileKey{Room: room, ID: id}
	was := t.file(k)
	if was == nil || was.Uploader != x.user.User {
		return
	}
	if was.Seq == 0 || x.next.Deleted == command.Erase {
		t.endFile(k, was)
		return
	}
	next := *was
	next.Uploader = ""
	t.setFile(k, was, &next)
}
