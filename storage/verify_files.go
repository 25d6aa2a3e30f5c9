package storage

import (
	"bytes"
	"fmt"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// file checks that a file is counted and indexed, and that its message lists it.
func (c *verifier) file(k, b []byte) error {
	name, f, err := decodeFile(k, b)
	if err != nil {
		return err
	}
	if f.Info.ID != name.ID || !f.Info.Valid() {
		return fmt.Errorf("%w: the description of the file", ErrEntry)
	}
	c.use(name.Room.NS, f.usage())
	room, err := readRoomOfFiles(c.db, name.Room)
	if err != nil {
		return err
	}
	needed := [][]byte{fileIndexKey(fileKindRoom, name.Room)}
	if f.Uploader != "" {
		if c.charges == nil {
			c.charges = map[string]int64{}
		}
		user := fileBytesKey(name.Room.NS, f.Uploader)
		c.charges[string(user)] += FileCharge(&f.Info)
		needed = append(needed, user)
	}
	if f.Due != 0 {
		needed = append(needed, dueFileKey(f.Due, name))
	}
	if f.Seq != 0 {
		needed = append(needed, messageFilesKey(name.Room, f.Seq))
	}
	isLeft := f.Generation != room.Generation || f.Seq != 0 && f.Seq < room.first
	if isLeft {
		needed = append(needed, dueRoomKey(name.Room))
	}
	for _, k := range needed {
		if err := c.mustExist(k); err != nil {
			return err
		}
	}
	switch {
	case isLeft:
	case f.Seq != 0:
		return c.messageLists(name, f)
	case f.Due == 0 && room.Avatar != name.ID:
		return fmt.Errorf("%w: the file is in no use, and will never be due", ErrEntry)
	}
	return nil
}

func (c *verifier) messageLists(k command.FileKey, f *fileRecord) error {
	b, err := kv.Get(c.db, entryKey(k.Room, f.Seq))
	if err != nil {
		return err
	}
	e, err := decodeEntry(f.Seq, b)
	if err == nil && !bytes.Contains(e.Files(), f.Info.AppendJSON(nil)) {
		err = fmt.Errorf("%w: message %d does not list the file", ErrEntry, f.Seq)
	}
	return err
}

// fileBytes checks the quota of a user against their files, whose keys come first.
func (c *verifier) fileBytes(k, b []byte) error {
	var n int64
	if err := decodeRecord(b, &n); err != nil {
		return err
	}
	if stored := c.charges[string(k)]; stored != n {
		return fmt.Errorf("%w: %d bytes of files are counted, but %d are stored", ErrEntry, n, stored)
	}
	return nil
}

func (c *verifier) roomFiles(k, b []byte) error {
	var room roomFiles
	name, err := splitFileKey(k, 2)
	if err == nil {
		err = decodeRecord(b, &room)
	}
	if err != nil {
		return err
	}
	var count, stale uint64
	if err := kv.Scan(c.db, fileKey(command.FileKey{Room: name.Room}), nil, func(k, b []byte) (bool, error) {
		_, f, err := decodeFile(k, b)
		count++
		stale += countIf(err == nil && f.Generation != room.Generation)
		return true, err
	}); err != nil {
		return err
	}
	if count != room.Count || stale != room.Stale {
		return fmt.Errorf("%w: %d and %d files are counted, but %d and %d are stored", ErrEntry, room.Count, room.Stale, count, stale)
	}
	if room.Avatar == "" {
		return nil
	}
	return c.mustExist(fileKey(command.FileKey{Room: name.Room, ID: room.Avatar}))
}

func (c *verifier) messageFiles(k, b []byte) error {
	var ids []string
	name, err := splitFileKey(k[:len(k)-kv.NumberBytes], 2)
	if err == nil {
		err = decodeRecord(b, &ids)
	}
	for _, id := range ids {
		if err == nil {
			err = c.fileMustMatch(command.FileKey{Room: name.Room, ID: id}, func(f *fileRecord) bool { return f.Seq == ^kv.LastNumber(k) })
		}
	}
	return err
}

func (c *verifier) dueFile(k, _ []byte) error {
	const head = 2 + kv.NumberBytes
	name, err := splitFileKey(k, head)
	if err != nil {
		return err
	}
	if name.ID == "" {
		return c.mustExist(fileIndexKey(fileKindRoom, name.Room))
	}
	return c.fileMustMatch(name, func(f *fileRecord) bool { return uint64(f.Due) == kv.LastNumber(k[:head]) })
}

func (c *verifier) fileMustMatch(k command.FileKey, matches func(*fileRecord) bool) error {
	f, err := readFile(c.db, k)
	if err == nil && (f == nil || !matches(f)) {
		err = fmt.Errorf("%w: file %s is missing, or has another message or time", ErrEntry, k.ID)
	}
	return err
}
