package blob

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/madang-chat/madang/internal/disk"
)

// What files.dir holds. A Store touches no other names in it.
//
//	00/ to ff/   the copies, by the first two characters of their names
//	incoming/    temporary files
//	unknown/     files that were here before the node's data, and have no record
//	unknown.age  for how many hours the node has kept those files, and the last of these hours
//	checked      the last hour whose share of the hashes was checked
const (
	incomingDir = "incoming"
	unknownDir  = "unknown"
	unknownAge  = "unknown.age"
	checkedFile = "checked"
	tempSuffix  = ".part"

	nameLocks = 32
)

// directory is files.dir.
type directory struct {
	disk    disk.Disk
	root    string
	receipt string

	isDurable [256]atomic.Bool // the subdirectory was synced into root
	locks     [nameLocks]chan struct{}
	verified  verified

	mu     sync.Mutex
	placed map[digest]struct{} // files that were placed since the listing began; nil while none is used
}

func newDirectory(on disk.Disk, root, receipt string) *directory {
	d := &directory{disk: on, root: filepath.Clean(root), receipt: receipt}
	for i := range d.locks {
		d.locks[i] = make(chan struct{}, 1)
	}
	return d
}

// lock serializes the changes of a file's names with the look at its record. It is no mutex, since a disk may hang.
func (d *directory) lock(file digest) (unlock func()) {
	l := d.locks[int(file[0])%nameLocks]
	l <- struct{}{}
	return func() { <-l }
}

func (d *directory) path(name string) string { return Path(d.root, name) }

func (d *directory) exists(path string) bool {
	_, err := d.disk.IsDir(path)
	return err == nil
}

// createTemporary creates an empty file, and the directories if they are missing.
func (d *directory) createTemporary() (disk.File, string, error) {
	path := filepath.Join(d.root, incomingDir, rand.Text()+tempSuffix)
	f, err := d.disk.Create(path)
	if !errors.Is(err, fs.ErrNotExist) {
		return f, path, err
	}
	isNew := !d.exists(d.root)
	if err := d.disk.MkdirAll(filepath.Dir(path)); err != nil {
		return nil, "", err
	}
	if isNew {
		if err := d.adopt(); err != nil {
			return nil, "", err
		}
	}
	f, err = d.disk.Create(path)
	return f, path, err
}

// removeTemporary deletes all temporary files.
func (d *directory) removeTemporary() error {
	dir := filepath.Join(d.root, incomingDir)
	names, err := d.disk.List(dir)
	errs := []error{ignoreMissing(err)}
	for _, name := range names {
		if strings.HasSuffix(name, tempSuffix) {
			errs = append(errs, d.disk.Remove(filepath.Join(dir, name)))
		}
	}
	return errors.Join(errs...)
}

// placeLocked renames a synced file to the name of a part. The copy is durable on return.
func (d *directory) placeLocked(from string, p *part) error {
	to := d.path(p.name())
	sub := filepath.Dir(to)
	if isDurable := &d.isDurable[p.digest[0]]; !isDurable.Load() || !d.exists(sub) {
		if err := d.disk.MkdirAll(sub); err != nil {
			return err
		}
		if err := d.disk.SyncDir(d.root); err != nil {
			return err
		}
		_ = d.disk.SyncDir(filepath.Dir(d.root)) // the node can read this parent if it has made root itself
		isDurable.Store(true)
	}
	d.notePlacedLocked(p.digest)
	if err := d.disk.Rename(from, to); err != nil {
		return err
	}
	if err := d.disk.SyncDir(sub); err != nil {
		return errors.Join(err, d.disk.Remove(to)) // it must not count as a durable copy later
	}
	return ignoreMissing(d.disk.Remove(to + damagedSuffix))
}

// removeLocked deletes all names of a file. The caller syncs.
func (d *directory) removeLocked(file digest) error {
	var errs []error
	for _, suffix := range suffixes {
		errs = append(errs, ignoreMissing(d.disk.Remove(d.path(file.name(false)+suffix))))
	}
	return errors.Join(errs...)
}

// setAsideLocked moves all names of a file to unknownDir.
func (d *directory) setAsideLocked(file digest) error {
	errs := []error{d.resetUnknownAge(), d.disk.MkdirAll(d.unknown(""))}
	for _, suffix := range suffixes {
		name := file.name(false) + suffix
		errs = append(errs, ignoreMissing(d.disk.Rename(d.path(name), d.unknown(name))))
	}
	return errors.Join(errs...)
}

// unknown returns the path of a name in unknownDir.
func (d *directory) unknown(name string) string { return filepath.Join(d.root, unknownDir, name) }

// beginListing makes wasPlaced report the files that arrive from now on, until endListing.
func (d *directory) beginListing() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.placed = map[digest]struct{}{}
}

// list returns the names of each file whose digest begins with a byte from first to below end. It ends after the
// subdirectory with which it has maxFiles.
func (d *directory) list(first, maxFiles int) (all map[digest]nameSet, end int, err error) {
	subs, err := d.disk.List(d.root)
	if err != nil {
		return nil, len(subdirectories{}), ignoreMissing(err)
	}
	all = map[digest]nameSet{}
	for end = first; end < len(subdirectories{}) && len(all) < maxFiles; end++ {
		sub := fmt.Sprintf("%02x", end)
		if !slices.Contains(subs, sub) {
			continue
		}
		names, err := d.disk.List(filepath.Join(d.root, sub))
		if ignoreMissing(err) != nil {
			return nil, 0, err
		}
		for _, name := range names {
			if file, ending, ok := splitName(name); ok && name[:2] == sub {
				all[file] |= ending
			}
		}
	}
	return all, end, nil
}

func (d *directory) notePlacedLocked(file digest) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.placed != nil {
		d.placed[file] = struct{}{}
	}
}

// claim reports whether a part has a copy, and keeps a running repair pass from deleting it.
func (d *directory) claim(p *part) bool {
	defer d.lock(p.digest)()
	d.notePlacedLocked(p.digest)
	return d.exists(d.path(p.name()))
}

func (d *directory) wasPlaced(file digest) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, found := d.placed[file]
	return found
}

func (d *directory) endListing() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.placed = nil
}

// isAdopted reports whether the receipt names this directory.
func (d *directory) isAdopted() bool { return d.readNote(d.receipt) == d.root }

// adopt records that the directory has no files from before the node's data.
func (d *directory) adopt() error { return d.writeNote(d.receipt, d.root) }

// readNote returns the line in a small file, or "" if it cannot be read.
func (d *directory) readNote(path string) string {
	f, err := d.disk.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	const longest = 8 << 10
	line, _ := io.ReadAll(io.LimitReader(f, longest))
	return strings.TrimSuffix(string(line), "\n")
}

// writeNote writes a line to a small file. A crash may leave the file empty, which its readers take as absent.
func (d *directory) writeNote(path, line string) error {
	f, err := d.disk.Create(path)
	if err != nil {
		return err
	}
	_, err = f.Write([]byte(line + "\n"))
	return errors.Join(err, f.Sync(), f.Close(), d.disk.SyncDir(filepath.Dir(path)))
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// subdirectories is a set of the subdirectories that have copies, by the first byte of a digest.
type subdirectories [256]bool

// sync makes the removals from some subdirectories durable.
func (d *directory) sync(changed *subdirectories) error {
	var errs []error
	for first, isChanged := range changed {
		if isChanged {
			errs = append(errs, ignoreMissing(d.disk.SyncDir(filepath.Dir(d.path(digest{byte(first)}.name(false))))))
		}
	}
	return errors.Join(errs...)
}

// syncUnknown makes the files in unknownDir durable.
func (d *directory) syncUnknown() error {
	return errors.Join(d.disk.SyncDir(d.unknown("")), d.disk.SyncDir(d.root))
}
