package blob

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"hash"
	"path/filepath"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Endings of names.
const (
	thumbSuffix   = ".thumb"
	damagedSuffix = ".damaged" // a copy with a wrong hash; it stays until a good one replaces it
)

// Name returns the name of a file or its thumbnail: on a disk, in a bucket and in a backup. It shows neither the room
// nor the id.
func Name(k command.FileKey, thumb bool) string { return digestOf(k).name(thumb) }

// Path returns where a node keeps the bytes with a Name, if its files.dir is dir.
func Path(dir, name string) string { return filepath.Join(dir, name[:2], name) }

// TemporaryPattern returns the directory and the pattern for unfinished files in dir. A node deletes these at its start.
func TemporaryPattern(dir string) (in, pattern string) {
	return filepath.Join(dir, incomingDir), "*" + tempSuffix
}

// digest is the hash of a file's key. The names of the file and of its thumbnail begin with it.
type digest [16]byte

func digestOf(k command.FileKey) digest {
	sum := sha256.Sum256([]byte(k.Room.NS + "\x00" + k.Room.Room + "\x00" + k.ID))
	return digest(sum[:len(digest{})])
}

func (d digest) name(thumb bool) string {
	if thumb {
		return hex.EncodeToString(d[:]) + thumbSuffix
	}
	return hex.EncodeToString(d[:])
}

// suffixes are the endings of all names that one file can have in a directory.
var suffixes = [...]string{"", thumbSuffix, damagedSuffix, thumbSuffix + damagedSuffix}

// nameSet has one bit for each of suffixes.
type nameSet uint8

const (
	hasFile nameSet = 1 << iota
	hasThumb
)

// splitName returns the digest and the ending of a name. ok is false for a name that a Store never makes.
func splitName(name string) (d digest, ending nameSet, ok bool) {
	const length = 2 * len(d)
	if len(name) < length {
		return d, 0, false
	}
	if _, err := hex.Decode(d[:], []byte(name[:length])); err != nil || d.name(false) != name[:length] {
		return d, 0, false
	}
	for i, suffix := range suffixes {
		if name[length:] == suffix {
			return d, 1 << i, true
		}
	}
	return d, 0, false
}

// part is a file or its thumbnail.
type part struct {
	command.Content
	key     command.FileKey
	digest  digest
	isThumb bool
}

func (p *part) name() string { return p.digest.name(p.isThumb) }

// matches reports whether h has the hash of the part.
func (p *part) matches(h hash.Hash) bool {
	return subtle.ConstantTimeCompare(h.Sum(nil), p.SHA256[:]) == 1
}

// partsOf returns the file, and then its thumbnail if it has one.
func partsOf(f *storage.File) []*part {
	d := digestOf(f.Key)
	parts := []*part{{Content: f.Content, key: f.Key, digest: d}}
	if f.Thumb != nil {
		parts = append(parts, &part{Content: *f.Thumb, key: f.Key, digest: d, isThumb: true})
	}
	return parts
}

// partOf returns the file or its thumbnail, or nil if it has no thumbnail.
func partOf(f *storage.File, thumb bool) *part {
	parts := partsOf(f)
	if p := parts[len(parts)-1]; thumb && p.isThumb {
		return p
	}
	if thumb {
		return nil
	}
	return parts[0]
}
