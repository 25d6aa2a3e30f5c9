package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// File is the record of a file.
type File struct {
	Key command.FileKey
	command.FileInfo
	Uploader string // "" for an avatar in use, and after the deletion of the user
	At       int64  // log time of its message, or else of the upload
	Seq      uint64 // of its message; 0 = none
	Avatar   bool
	InBucket bool

	IsInherited bool // the cluster has got the record from a backup, so another cluster may need the objects
	HasExpired  bool // only a hold keeps it, so readers must not get it; Store.File sets this
}

func (f *fileRecord) public(k command.FileKey) File {
	return File{
		Key: k, FileInfo: f.Info, Uploader: f.Uploader, At: f.At, Seq: f.Seq, Avatar: f.Avatar,
		InBucket: f.InBucket, IsInherited: f.IsInherited,
	}
}

func decodeFile(k, b []byte) (command.FileKey, *fileRecord, error) {
	name, err := splitFileKey(k, 1)
	f := new(fileRecord)
	if err == nil {
		err = decodeRecord(b, f)
	}
	if err != nil {
		return name, nil, fmt.Errorf("file %q: %w", k, err)
	}
	return name, f, nil
}

// readFile returns the record of a file, or nil.
func readFile(r pebble.Reader, k command.FileKey) (f *fileRecord, err error) {
	stored := fileKey(k)
	err = kv.View(r, stored, func(b []byte) (err error) {
		_, f, err = decodeFile(stored, b)
		return err
	})
	return f, err
}

// roomOfFiles has what decides whether the files of a room are due.
type roomOfFiles struct {
	roomFiles
	first  uint64
	heldAt int64
}

func readRoomOfFiles(r pebble.Reader, k RoomKey) (room roomOfFiles, err error) {
	if err := viewRecord(r, fileIndexKey(fileKindRoom, k), &room.roomFiles); err != nil {
		return room, fmt.Errorf("files of room %q: %w", k.Room, err)
	}
	err = kv.View(r, key(prefixHead, k.NS, k.Room), func(b []byte) error {
		h, err := decodeHead(b)
		room.first = h.First
		return err
	})
	if err == nil {
		room.heldAt, err = readHeldAt(r, k)
	}
	return room, err
}

func (r *roomOfFiles) isDue(f *fileRecord, now int64) bool {
	if f.waitsForHold(r.heldAt) {
		now = r.heldAt
	}
	return f.isDue(&r.roomFiles, r.first, now)
}

// File returns a file that is not due. A file is due once its message is deleted, expired, replaced or trimmed, or its room is deleted.
func (s *Store) File(k command.FileKey) (f File, ok bool, err error) {
	now := s.Now()
	err = s.snapshot(func(r pebble.Reader) error {
		rec, err := readFile(r, k)
		if rec == nil {
			return err
		}
		room, err := readRoomOfFiles(r, k.Room)
		if err == nil && !room.isDue(rec, now) {
			f, ok = rec.public(k), true
			f.HasExpired = rec.isDue(&room.roomFiles, room.first, now)
		}
		return err
	})
	return f, ok, err
}

// HasFile returns the record of a file, also if it is due.
func (s *Store) HasFile(k command.FileKey) (File, bool, error) {
	b, err := s.read(fileKey(k))
	if b == nil || err != nil {
		return File{}, false, err
	}
	_, rec, err := decodeFile(fileKey(k), b)
	if err != nil {
		return File{}, false, err
	}
	return rec.public(k), true, nil
}

// HasFiles reports whether a room has any file, which may be due.
func (s *Store) HasFiles(k RoomKey) (bool, error) {
	var room roomFiles
	_, err := s.getRecord(fileIndexKey(fileKindRoom, k), &room)
	return room.Count > room.Stale, err
}

// AvatarOf returns the avatar of a room, or of the user of an inbox.
func (s *Store) AvatarOf(k RoomKey) (File, bool, error) {
	var room roomOfFiles
	if err := s.snapshot(func(r pebble.Reader) (err error) {
		room, err = readRoomOfFiles(r, k)
		return err
	}); err != nil || room.Avatar == "" {
		return File{}, false, err
	}
	return s.File(command.FileKey{Room: k, ID: room.Avatar})
}

// FilesOfRoom returns the files of the messages from..before-1 that are not due, newest message first; before 0 = no bound. It stops
// after the message with which it has limit files. So a page never divides a message, and can have up to nine files more.
func (s *Store) FilesOfRoom(k RoomKey, before, from uint64, limit int) (out []File, err error) {
	now := s.Now()
	err = s.snapshot(func(r pebble.Reader) error {
		room, err := readRoomOfFiles(r, k)
		if err != nil || limit <= 0 {
			return err
		}
		return eachMessageFiles(r, k, before-1, max(from, room.first), func(ids []string) (bool, error) {
			for _, id := range ids {
				name := command.FileKey{Room: k, ID: id}
				f, err := readFile(r, name)
				if err != nil {
					return false, err
				}
				if f != nil && !f.isDue(&room.roomFiles, room.first, now) {
					out = append(out, f.public(name))
				}
			}
			return len(out) < limit, nil
		})
	})
	return out, err
}

// eachMessageFiles calls f with the ids of the files of each message from newest down to oldest, until f returns false.
func eachMessageFiles(r pebble.Reader, k RoomKey, newest, oldest uint64, f func(ids []string) (more bool, err error)) error {
	return kv.Scan(r, fileIndexKey(fileKindBySeq, k), messageFilesKey(k, newest), func(key, b []byte) (bool, error) {
		if ^kv.LastNumber(key) < oldest {
			return false, nil
		}
		var ids []string
		if err := decodeRecord(b, &ids); err != nil {
			return false, fmt.Errorf("files of room %q: %w", k.Room, err)
		}
		return f(ids)
	})
}

// EachFile calls f for the record of every file, also if it is due, until f fails. f may be slow and use the store.
func (s *Store) EachFile(f func(File) error) error { return s.eachFile([]byte{prefixFile}, f) }

// EachFileIn is EachFile for one namespace.
func (s *Store) EachFileIn(ns string, f func(File) error) error {
	return s.eachFile(key(prefixFile, ns), f)
}

// EachFileOf is EachFile for the files that a user has uploaded and that are not due.
func (s *Store) EachFileOf(u UserKey, f func(File) error) error {
	if used, err := s.FileBytesOf(u.NS, u.User); used == 0 || err != nil {
		return err
	}
	ofUser := func(file File) error {
		if file.Uploader != u.User {
			return nil
		}
		file, ok, err := s.File(file.Key)
		if !ok || file.HasExpired {
			return err
		}
		return f(file)
	}
	return s.rangesNaming(context.Background(), kindByPrefix[string(prefixFile)], u, func(keys keyRange) error { return s.eachFile(keys.from, ofUser) })
}

func (s *Store) eachFile(prefix []byte, f func(File) error) (failed error) {
	if err := s.pages(prefix, func(_ pebble.Reader, k, b []byte) (func() bool, error) {
		name, rec, err := decodeFile(k, b)
		return func() bool {
			failed = f(rec.public(name))
			return failed == nil
		}, err
	}); err != nil {
		return err
	}
	return failed
}

// FileBytesOf returns the bytes that count for the quota of a user.
func (s *Store) FileBytesOf(ns, user string) (n int64, err error) {
	_, err = s.getRecord(fileBytesKey(ns, user), &n)
	return n, err
}

// DueFiles returns at most limit files that are due at a log time. They stay due until DropFiles removes them.
//
// All files of a namespace that is being deleted are due. If it has moved, they have no InBucket, since their objects
// belong to the new cluster. For the same reason no file of another namespace that is not served is due.
func (s *Store) DueFiles(now int64, limit int) ([]File, error) {
	page := duePage{limit: limit, seen: map[command.FileKey]bool{}, placements: *s.placements.Load()}
	prefix := []byte{prefixFileIndex, fileKindDue}
	end := kv.AppendNumber(prefix[:2:2], uint64(min(max(now, dueAtOnce), math.MaxInt64-1)+1))
	err := s.snapshot(func(r pebble.Reader) error {
		err := kv.ScanRange(r, prefix, end, func(k, _ []byte) (bool, error) {
			name, err := splitFileKey(k, len(prefix)+kv.NumberBytes)
			switch {
			case err != nil, page.placements.at(name.Room.NS, now).State != command.NamespaceServed:
			case name.ID == "":
				err = page.addRoom(r, name.Room)
			default:
				err = page.addUnlessHeld(r, name, now)
			}
			return page.hasSpace(), err
		})
		return cmp.Or(err, page.addDropped(r))
	})
	return page.files, err
}

// duePage collects files that are due. A file can be due by its time and by its room.
type duePage struct {
	limit int
	files []File
	seen  map[command.FileKey]bool

	placements placements
}

// addDropped adds the files of the namespaces that are being deleted.
func (p *duePage) addDropped(r pebble.Reader) (err error) {
	for ns, at := range p.placements {
		if !at.IsDropping || !p.hasSpace() || err != nil {
			continue
		}
		err = kv.Scan(r, key(prefixFile, ns), nil, func(k, b []byte) (bool, error) {
			name, f, err := decodeFile(k, b)
			if err == nil {
				f.InBucket = f.InBucket && at.State == command.NamespaceDeleted
				p.files = append(p.files, f.public(name))
			}
			return p.hasSpace(), err
		})
	}
	return err
}

func (p *duePage) hasSpace() bool { return len(p.files) < p.limit }

func (p *duePage) add(r pebble.Reader, k command.FileKey) error {
	if p.seen[k] || !p.hasSpace() {
		return nil
	}
	f, err := readFile(r, k)
	if f != nil {
		p.files, p.seen[k] = append(p.files, f.public(k)), true
	}
	return err
}

// addUnlessHeld adds a file whose time has come.
func (p *duePage) addUnlessHeld(r pebble.Reader, k command.FileKey, now int64) error {
	room, err := readRoomOfFiles(r, k.Room)
	if err == nil && room.heldAt != 0 {
		if f, err := readFile(r, k); f == nil || !room.isDue(f, now) {
			return err
		}
	}
	return cmp.Or(err, p.add(r, k))
}

// addRoom adds the files that a trim or the deletion of a room has left.
func (p *duePage) addRoom(r pebble.Reader, k RoomKey) error {
	room, err := readRoomOfFiles(r, k)
	if err != nil {
		return err
	}
	if room.Stale > 0 {
		return kv.Scan(r, key(prefixFile, k.NS, k.Room), nil, func(key, b []byte) (bool, error) {
			name, f, err := decodeFile(key, b)
			if err == nil && f.Generation != room.Generation {
				err = p.add(r, name)
			}
			return p.hasSpace(), err
		})
	}
	return eachMessageFiles(r, k, max(room.first, 1)-1, 0, func(ids []string) (bool, error) {
		for _, id := range ids {
			if err := p.add(r, command.FileKey{Room: k, ID: id}); err != nil {
				return false, err
			}
		}
		return p.hasSpace(), nil
	})
}

// EachStoredFile calls f for the files that are not due in the store in o.Dir, which must not be open.
func EachStoredFile(o Options, f func(File) error) (err error) {
	db, err := openReadOnly(&o, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	var m meta
	if err := kv.View(db, []byte(keyMetaApplied), func(b []byte) (err error) {
		m, err = decodeMeta(b)
		return err
	}); err != nil {
		return err
	}
	return kv.Scan(db, []byte{prefixFile}, nil, func(k, b []byte) (bool, error) {
		name, rec, err := decodeFile(k, b)
		if err != nil {
			return false, err
		}
		room, err := readRoomOfFiles(db, name.Room)
		if err != nil || room.isDue(rec, m.Time) {
			return true, err
		}
		return true, f(rec.public(name))
	})
}
