package storage

import (
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// The store has the records of files, and never their bytes. A file is unattached at first, and then belongs to one message or is
// an avatar. Once it is due, no reader gets it, and the leader proposes DropFiles.

const (
	// MinFileCharge is the least that a file counts for the quota of its uploader.
	MinFileCharge = 64 << 10
	// UnattachedFileLife is the time in ms after which an unattached file is due.
	UnattachedFileLife = msPerDay

	// attachMargin is the time in ms before that, from which a file cannot be attached. The leader deletes an object in a bucket
	// before it proposes DropFiles, while a message may still be on its way through the log.
	attachMargin = 60_000
	dueAtOnce    = 1
)

// Second bytes of the keys with prefixFileIndex.
const (
	fileKindDue   = 'd'
	fileKindRoom  = 'r'
	fileKindBySeq = 's'

	fileKindPostponed = 'p'
)

// fileRecord is the stored record of a file.
type fileRecord struct {
	Info     command.FileInfo `cbor:"1,keyasint"`
	Uploader string           `cbor:"2,keyasint,omitempty"` // the file counts for their quota; "" = for nobody's
	At       int64            `cbor:"3,keyasint"`
	Seq      uint64           `cbor:"4,keyasint,omitempty"`
	Avatar   bool             `cbor:"5,keyasint,omitempty"`
	InBucket bool             `cbor:"6,keyasint,omitempty"`
	Due      int64            `cbor:"7,keyasint,omitempty"` // log time; 0 = none

	Generation uint64 `cbor:"8,keyasint,omitempty"` // of the room at the upload

	IsInherited bool `cbor:"9,keyasint,omitempty"` // another cluster may need its objects; only a restore sets it
}

// roomFiles counts the files of a room. It is stored while the room has any.
type roomFiles struct {
	Count      uint64 `cbor:"1,keyasint"`
	Generation uint64 `cbor:"2,keyasint,omitempty"` // rises when the room is deleted, which makes all its files due
	Stale      uint64 `cbor:"3,keyasint,omitempty"` // files of earlier generations
	Avatar     string `cbor:"4,keyasint,omitempty"`
}

func fileKey(k command.FileKey) []byte {
	return appendName(key(prefixFile, k.Room.NS, k.Room.Room), k.ID)
}

func fileBytesKey(ns, user string) []byte { return appendName(key(prefixFileBytes, ns), user) }

func fileIndexKey(kind byte, r RoomKey) []byte {
	return append([]byte{prefixFileIndex}, key(kind, r.NS, r.Room)...)
}

// messageFilesKey returns the key of the ids of a message's files. The newest message of a room comes first.
func messageFilesKey(r RoomKey, seq uint64) []byte {
	return kv.AppendNumber(fileIndexKey(fileKindBySeq, r), ^seq)
}

// dueFileKey returns the key of a file in the index by time. Without an id it stands for the files that a trim or the deletion of
// the room has left.
func dueFileKey(due int64, k command.FileKey) []byte {
	return append(kv.AppendNumber([]byte{prefixFileIndex, fileKindDue}, uint64(due)), fileKey(k)[1:]...)
}

// splitFileKey returns the file in a key, whose names follow its first n bytes.
func splitFileKey(k []byte, n int) (command.FileKey, error) {
	if len(k) < n {
		return command.FileKey{}, fmt.Errorf("%w: key", ErrEntry)
	}
	names, err := splitNames(k[n-1:], 2)
	if err != nil {
		return command.FileKey{}, err
	}
	return command.FileKey{Room: RoomKey{NS: names[0], Room: names[1]}, ID: names[2]}, nil
}

// FileCharge returns the bytes that a file counts for the quota of its uploader.
func FileCharge(f *command.FileInfo) int64 { return max(storedBytes(f), MinFileCharge) }

// storedBytes returns the size of a file with its thumbnail.
func storedBytes(f *command.FileInfo) int64 {
	if f.Thumb == nil {
		return f.Size
	}
	return f.Size + f.Thumb.Size
}

// isDue reports whether a file is due at a log time. first is the oldest entry of its room.
func (f *fileRecord) isDue(room *roomFiles, first uint64, now int64) bool {
	return f.Due != 0 && f.Due <= max(now, dueAtOnce) || f.Generation != room.Generation || f.Seq != 0 && f.Seq < first
}

func (f *fileRecord) isUnattached() bool { return f.Seq == 0 && f.Due > dueAtOnce }

func (t *tx) file(k command.FileKey) *fileRecord {
	if f := new(fileRecord); t.getRecord(fileKey(k), f) {
		return f
	}
	return nil
}

func (t *tx) roomFiles(k RoomKey) *roomFiles {
	room := new(roomFiles)
	t.getRecord(fileIndexKey(fileKindRoom, k), room)
	return room
}

func (t *tx) setRoomFiles(k RoomKey, room *roomFiles) {
	if room.Count == 0 {
		t.del(fileIndexKey(fileKindRoom, k))
		return
	}
	t.set(fileIndexKey(fileKindRoom, k), encodeRecord(room))
}

func (t *tx) fileBytes(ns, user string) (n int64) {
	t.getRecord(fileBytesKey(ns, user), &n)
	return n
}

// setFile replaces the record of a file, and updates the quota and the index by time. was or next may be nil.
func (t *tx) setFile(k command.FileKey, was, next *fileRecord) {
	if t.isCounted(fileKey(k)) {
		t.changeUsage(k.Room.NS, was.usage(), next.usage())
	}
	if was != nil {
		t.chargeFile(k.Room.NS, was.Uploader, -FileCharge(&was.Info))
		if was.Due != 0 {
			t.delUncached(dueFileKey(was.Due, k))
		}
	}
	if next == nil {
		t.del(fileKey(k))
		return
	}
	t.chargeFile(k.Room.NS, next.Uploader, FileCharge(&next.Info))
	if next.Due != 0 {
		t.setUncached(dueFileKey(next.Due, k), []byte{recordVersion})
	}
	t.indexName(k.Room, next.Uploader, 0)
	t.set(fileKey(k), encodeRecord(next))
}

func (t *tx) chargeFile(ns, user string, bytes int64) {
	if user == "" {
		return
	}
	if n := t.fileBytes(ns, user) + bytes; n > 0 {
		t.set(fileBytesKey(ns, user), encodeRecord(n))
	} else {
		t.del(fileBytesKey(ns, user))
	}
}

func (t *tx) addFile(c *command.AddFile) command.Result {
	if r := t.checkUploader(c); r.Outcome != command.Done {
		return r
	}
	k, room := command.FileKey{Room: c.Room, ID: c.File.ID}, t.roomFiles(c.Room)
	next := &fileRecord{
		Info: c.File, Uploader: c.From.User, At: t.now, Avatar: c.Avatar, InBucket: c.InBucket,
		Due: t.now + UnattachedFileLife, Generation: room.Generation,
	}
	if c.Imported { // its entry names the uploader
		next.Uploader = ""
	}
	was := t.file(k)
	if was != nil && !(c.Imported && t.isAttachable(k, was) && was.hasSameBytes(next)) {
		return refused("room %q has or had a file %s already", c.Room.Room, k.ID)
	}
	if used := t.fileBytes(k.Room.NS, next.Uploader); c.Quota > 0 && next.Uploader != "" && used+FileCharge(&c.File) > c.Quota {
		return command.Result{
			Outcome: command.Limit, Limit: "limits.file_bytes_per_user",
			Detail: fmt.Sprintf("your files take %d of %d bytes, so this one does not fit; delete messages with files", used, c.Quota),
		}
	}
	if was == nil {
		tenant := t.rules.of(k.Room.NS).tenant()
		if r := tenant.CheckFile(t.usage(k.Room.NS), storedBytes(&c.File)); r.Outcome != command.Done {
			return r
		}
		room.Count++
		t.setRoomFiles(c.Room, room)
	} else {
		next.IsInherited = was.IsInherited
	}
	t.setFile(k, was, next)
	t.changed.AddedFiles = append(t.changed.AddedFiles, k)
	return command.Result{TS: t.now, Present: was != nil}
}

func (f *fileRecord) hasSameBytes(o *fileRecord) bool {
	a, b := f.Info.Thumb, o.Info.Thumb
	return f.InBucket == o.InBucket && f.Info.Content == o.Info.Content && (a == b || a != nil && b != nil && *a == *b)
}

// checkUploader refuses an upload whose message, avatar or import would be refused.
func (t *tx) checkUploader(c *command.AddFile) command.Result {
	switch {
	case c.From.Guest:
		return command.Result{Outcome: command.GuestReadOnly, Detail: "guests cannot upload files; log in first"}
	case c.Imported && !c.From.Admin:
		return command.Result{Outcome: command.Forbidden, Detail: "only admins can import rooms"}
	case c.Avatar:
		return t.checkAvatarOwner(c.Room, c.From)
	}
	d := t.room(c.Room)
	if r := t.checkBlocks(d, c.From); r.Outcome != command.Done && !c.Imported {
		return r
	}
	if !d.exists() {
		return t.checkAutoCreate(&command.Append{Room: c.Room, From: c.From, AutoCreate: c.AutoCreate, ByService: c.ByService})
	}
	_, r := t.checkWriter(d, c.From)
	if r.Outcome == command.Done && !c.Imported {
		return d.settings.CheckFiles()
	}
	return r
}

func (t *tx) isAttachable(k command.FileKey, f *fileRecord) bool {
	return f != nil && f.isUnattached() && f.Due > t.now+attachMargin && f.Generation == t.roomFiles(k.Room).Generation
}

// filesToAttach returns the records of the files that an uploader wants to send with an entry of a type, or the refusal.
func (t *tx) filesToAttach(r RoomKey, typ, uploader string, ids []string) ([]*fileRecord, command.Result) {
	switch {
	case len(ids) == 0:
		return nil, command.Result{}
	case !countsAsMessage(typ) || !r.IsRoom():
		return nil, command.Result{Outcome: command.Forbidden, Detail: "only a new message in a room can have files"}
	case len(ids) > command.MaxFiles:
		return nil, command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("a message has at most %d files", command.MaxFiles)}
	}
	files := make([]*fileRecord, len(ids))
	for i, id := range ids {
		k := command.FileKey{Room: r, ID: id}
		f := t.file(k)
		isOwn := f != nil && f.Uploader == uploader && !f.Avatar
		if isOwn && f.Seq != 0 || slices.Contains(ids[:i], id) {
			return nil, refused("file %s belongs to a message already; upload it again", id)
		}
		if !isOwn || !t.isAttachable(k, f) {
			return nil, noUpload(k)
		}
		files[i] = f
	}
	return files, command.Result{}
}

func noUpload(k command.FileKey) command.Result {
	return command.Result{
		Outcome: command.NotFound,
		Detail:  fmt.Sprintf("file %s is not among your uploads to room %q of the last 24 hours; upload it again", k.ID, k.Room.Room),
	}
}

// tailWithFiles returns the JSON members of an entry with its files before the content.
func tailWithFiles(tail []byte, files []*fileRecord) []byte {
	if len(files) == 0 {
		return tail
	}
	list := []byte{'['}
	for _, f := range files {
		list = append(f.Info.AppendJSON(list), ',')
	}
	list[len(list)-1] = ']'
	const open = `{"":0` // WithEnvelopeKey needs an object, and skips its first member
	object := WithEnvelopeKey(slices.Concat([]byte(open), tail, []byte{'}'}), "files", list)
	return object[len(open) : len(object)-1]
}

// attachFiles gives files to a new message. They are due when it expires, and count for its sender.
func (t *tx) attachFiles(r RoomKey, e *Entry, files []*fileRecord) {
	if len(files) == 0 {
		return
	}
	uploader := e.User
	if uploader == DeletedUser || t.deleted(r.NS, uploader) { // in an import
		uploader = ""
	}
	ids := make([]string, len(files))
	for i, was := range files {
		next := *was
		next.Seq, next.Due, next.Uploader, next.At = e.Seq, e.Expiry, uploader, e.TS
		ids[i] = was.Info.ID
		t.setFile(command.FileKey{Room: r, ID: ids[i]}, was, &next)
	}
	t.set(messageFilesKey(r, e.Seq), encodeRecord(ids))
}

// fileRecords are the rows of files in the table of records.
func fileRecords() []recordKind {
	dropped := duty{by: "dropFiles"}
	return []recordKind{
		{ // f ns 00 room 00 id: a file, with its uploader and its message (files.go)
			prefix: string(prefixFile), owner: ofRoom, cbor: []any{fileRecord{}}, check: (*verifier).file,
			deleteRoom: dropped, exportRoom: duty{line: "file bytes", reason: "an upload without a message is only the uploader's"},
			deleteUser: duty{find: &sweep{isUploadOf, unlessHeld((*tx).forgetUploader)}, within: allKeys, by: "dropFiles"},
			exportUser: duty{line: "file"}, endMessage: duty{by: "endMessageFiles"},
			migrate: migrateField(func(f *fileRecord) string { return f.Uploader }),
		},
		{ // q ns 00 user: bytes of the user's files
			prefix: string(prefixFileBytes), owner: ofUser, check: (*verifier).fileBytes,
			deleteUser: duty{by: "forgetUploader"}, exportUser: isDerived,
		},
		{ // v 'r' ns 00 room 00: number of the room's files, their generation, and the avatar
			prefix: string(prefixFileIndex) + string(fileKindRoom), owner: ofRoom, cbor: []any{roomFiles{}}, check: (*verifier).roomFiles,
			deleteRoom: duty{run: func(t *tx, x *deleteTarget) { t.endRoomFiles(x.room.key) }, by: "dropFiles"}, exportRoom: isDerived,
			deleteUser: duty{run: func(t *tx, x *deleteTarget) { t.endRoomFiles(command.InboxLog(x.user.NS, x.user.User)) }, by: "dropFiles"},
			exportUser: isDerived, endMessage: dropped,
		},
		{ // v 's' ns 00 room 00 ^seq: ids of the files of a message
			prefix: string(prefixFileIndex) + string(fileKindBySeq), owner: ofRoom, check: (*verifier).messageFiles, isNumbered: true,
			deleteRoom: dropped, exportRoom: isDerived,
			endMessage: duty{run: func(t *tx, x *deleteTarget) { t.endMessageFiles(x.room.key, x.message) }},
		},
		{ // v 'p' ns 00 name 00 subject: an object whose deletion waits; it outlives its namespace (files_inherited.go)
			prefix: string(postponedPrefix()), owner: ofCluster, check: (*verifier).postponed,
		},
		{ // v 'd' time ns 00 room 00 id: a file by the time at which it is due; without an id, a room with files that are due
			prefix: string(prefixFileIndex) + string(fileKindDue), owner: ofRoom, check: (*verifier).dueFile,
			deleteRoom: dropped, exportRoom: isDerived, deleteUser: dropped, exportUser: isDerived, endMessage: dropped,
		},
	}
}
