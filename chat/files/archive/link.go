package archive

import (
	"io"
	"os"
	"path/filepath"

	"github.com/madang-chat/madang/storage"
)

// Link gives the directory a hard link to each file of records of which an earlier directory has an intact copy. So
// backups share the space, and each can be deleted alone. Fill fetches the other files, and makes the links durable.
func (d BackupDir) Link(records Records, earlier []Dir) error {
	if len(earlier) == 0 {
		return nil
	}
	return new(Report).eachFile(records, func(file *storage.File) error {
		for _, p := range Parts(file) {
			if err := d.linkPart(p, earlier); err != nil {
				return err
			}
		}
		return nil
	})
}

func (d BackupDir) linkPart(p Part, earlier []Dir) error {
	for _, dir := range earlier {
		from := BackupDir{Dir: dir, Cipher: d.Cipher}
		if from.read(p, io.Discard) != nil {
			continue
		}
		if err := os.MkdirAll(filepath.Dir(d.path(p)), dirMode); err != nil {
			return err
		}
		if os.Link(from.path(p), d.path(p)) == nil {
			return nil
		}
		// The file system has no hard links.
		return d.writePart(p, func(w io.Writer) error { return from.read(p, w) })
	}
	return nil
}
