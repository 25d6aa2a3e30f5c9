package blob

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// unknownDays is the time that an operator has to notice the wrong data. The files must not stay for ever, because
// users may have deleted them.
const unknownDays = 30

// expireUnknown deletes unknownDir once the node has run for unknownDays since it last added a file. It counts the
// hours in which it is called, so that neither a pause of the node nor a jump of the clock shortens the time.
func (s *Store) expireUnknown() error {
	dir, note := s.dir.unknown(""), filepath.Join(s.dir.root, unknownAge)
	if !s.dir.exists(dir) {
		return nil
	}
	var hours, last int64
	_, _ = fmt.Sscan(s.dir.readNote(note), &hours, &last) // without a readable note, the count starts again
	switch now := clock.Now().Unix() / int64(time.Hour/time.Second); {
	case now == last:
		return nil
	case hours < unknownDays*24:
		return s.dir.writeNote(note, fmt.Sprint(hours+1, now))
	}
	if err := s.dir.disk.RemoveAll(dir); err != nil {
		return err
	}
	s.log.Info("deleted the files that were set aside", "days", unknownDays, "dir", dir)
	return errors.Join(s.dir.resetUnknownAge(), s.dir.disk.SyncDir(s.dir.root))
}

func (d *directory) resetUnknownAge() error {
	return ignoreMissing(d.disk.Remove(filepath.Join(d.root, unknownAge)))
}
