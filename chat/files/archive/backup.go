package archive

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	filesPerRequest = 64
	faultsNamed     = 100
)

// Records calls f for each file of a store that is not due, until f fails.
type Records func(f func(storage.File) error) error

// Report counts the files of a backup.
type Report struct {
	Files    int // without InBucket
	InBucket int // skipped by the check of a node, or by a restore without a bucket
	Copied   int
	Gone     int // without bytes, because they were deleted or still being uploaded during the backup

	Missing, Damaged int
	Absent           []command.FileKey // the files that are gone or missing
	named            []error
}

// place is where a backup has its files.
type place interface {
	path(Part) string
	isGone(Part) bool // the backup need not have the bytes
}

// note counts a file whose part is missing or damaged. It returns any other error.
func (r *Report) note(d place, p Part, err error) error {
	if errors.Is(err, errMissing) {
		r.Absent = append(r.Absent, p.file.Key)
	}
	switch {
	case errors.Is(err, errMissing) && d.isGone(p):
		r.Gone++
		return nil
	case errors.Is(err, errMissing):
		r.Missing++
		err = errMissing
	case errors.Is(err, errDamaged), errors.Is(err, disk.ErrDamaged):
		r.Damaged++
		err = errDamaged
	default:
		return err
	}
	if k := p.file.Key; len(r.named) < faultsNamed {
		r.named = append(r.named, fmt.Errorf("%s %w: file %s of room %s/%s", d.path(p), err, k.ID, k.Room.NS, k.Room.Room))
	}
	return nil
}

// Err names the files that are missing or damaged, and adds advice. It returns nil if all files are intact.
func (r *Report) Err(advice string) error {
	if len(r.named) == 0 {
		return nil
	}
	return errors.Join(errors.Join(r.named...), fmt.Errorf("of %d files, %d are missing and %d damaged; %s", r.Files, r.Missing, r.Damaged, advice))
}

// String returns a line with the counts, or "" if the store has no files.
func (r *Report) String() string {
	if r.Files+r.InBucket == 0 {
		return ""
	}
	line := fmt.Appendf(nil, "files  %d", r.Files)
	for _, count := range [...]struct {
		n    int
		what string
	}{{r.Copied, "copied"}, {r.Gone, "deleted or unfinished during the backup"}, {r.InBucket, "more in the bucket"}} {
		if count.n > 0 {
			line = fmt.Appendf(line, ", %d %s", count.n, count.what)
		}
	}
	return string(line) + "\n"
}

// eachFile counts the records, and calls f for each.
func (r *Report) eachFile(records Records, f func(*storage.File) error) error {
	return records(func(file storage.File) error {
		r.Files++
		return f(&file)
	})
}

// eachPart calls f for the parts of a file, and notes the first that fails.
func (r *Report) eachPart(d Dir, file *storage.File, f func(Part) error) error {
	failed, err := firstFailure(file, f)
	return r.note(d, failed, err)
}

// firstFailure calls f for all parts of a file, and returns the first that fails.
func firstFailure(file *storage.File, f func(Part) error) (failed Part, firstErr error) {
	for _, p := range Parts(file) {
		if err := f(p); err != nil && firstErr == nil {
			firstErr, failed = err, p
		}
	}
	return failed, firstErr
}

// CheckCopies compares the hashes in the files.dir of a node with the records. A file that no message has yet may be
// missing, and on a node with other voters any file.
func (d Dir) CheckCopies(records Records, hasOtherVoters bool) (r Report, err error) {
	err = records(func(file storage.File) error {
		if file.InBucket {
			r.InBucket++
			return nil
		}
		r.Files++
		return r.eachPart(d, &file, func(p Part) error {
			if err := d.read(p, io.Discard); !errors.Is(err, errMissing) || (file.Seq > 0 && !hasOtherVoters) {
				return err
			}
			return nil
		})
	})
	return r, err
}

// Fetch returns the output of Node.WriteFiles.
type Fetch func(keys []command.FileKey) (io.ReadCloser, error)

// Fill fetches the files of records that are missing from the directory, also those in a bucket.
func (d BackupDir) Fill(records Records, fetch Fetch) (r Report, err error) {
	var lacking []*storage.File
	flush := func() error {
		files := lacking
		lacking = nil
		return d.fetchFiles(files, fetch, &r)
	}
	err = r.eachFile(records, func(file *storage.File) error {
		if d.hasAll(file) {
			return nil
		}
		if lacking = append(lacking, file); len(lacking) < filesPerRequest {
			return nil
		}
		return flush()
	})
	if err == nil && len(lacking) > 0 {
		err = flush()
	}
	if err == nil && r.Files > 0 {
		err = d.sync()
	}
	return r, err
}

func (d BackupDir) hasAll(file *storage.File) bool {
	parts := Parts(file)
	return d.has(parts[0]) && d.has(parts[len(parts)-1])
}

func (d BackupDir) fetchFiles(files []*storage.File, fetch Fetch, r *Report) error {
	keys, wanted := make([]command.FileKey, len(files)), map[string]Part{}
	for i, file := range files {
		keys[i] = file.Key
		for _, p := range Parts(file) {
			wanted[p.Name()] = p
		}
	}
	stream, err := fetch(keys)
	if err != nil {
		return err
	}
	defer stream.Close()
	received, err := d.receive(tar.NewReader(stream), wanted)
	if err != nil {
		return err
	}
	for _, file := range files {
		if err := d.account(file, received, r); err != nil {
			return err
		}
	}
	return nil
}

// receive stores the wanted parts of a stream. It returns the names of all its entries, with errDamaged for a wrong hash.
func (d BackupDir) receive(stream *tar.Reader, wanted map[string]Part) (map[string]error, error) {
	received := map[string]error{}
	for {
		header, err := stream.Next()
		if errors.Is(err, io.EOF) {
			return received, nil
		}
		if err != nil {
			return nil, err
		}
		if p, ok := wanted[header.Name]; ok {
			err = d.writePart(p, func(w io.Writer) error { return copyPart(w, stream, p) })
		} else if _, ok := wanted[strings.TrimSuffix(header.Name, goneSuffix)]; !ok {
			err = errors.New("the node has sent a file that was not requested")
		}
		if err != nil && !errors.Is(err, errDamaged) {
			return nil, err
		}
		received[header.Name] = err
	}
}

// account adds a fetched file to the report. An upload has its record before its bytes, so it may lack them too.
func (d BackupDir) account(file *storage.File, received map[string]error, r *Report) error {
	_, wasDropped := received[blob.Name(file.Key, false)+goneSuffix]
	isComplete := d.hasAll(file)
	isGone := !isComplete && (wasDropped || isUpload(file))
	if err := d.setGone(Part{file: file}, isGone); err != nil {
		return err
	}
	if isComplete {
		r.Copied++
	}
	return r.eachPart(d.Dir, file, func(p Part) error {
		switch {
		case d.has(p):
			return nil
		case !isGone && received[p.Name()] != nil:
			return errDamaged
		}
		return errMissing
	})
}
