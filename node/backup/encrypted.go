package backup

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"sync/atomic"

	"filippo.io/age"
)

// An encrypted object is this line, and then a file of https://age-encryption.org/v1. Older releases take the line
// for a newer version of a record, and not for damage.
const encryptedMagic = "madangc2\n"

// The format of age adds a tag to each chunk.
const (
	chunkBytes = 64 << 10
	tagBytes   = 16
)

// Encrypted is a Target that encrypts all objects that it writes. It also reads the plain objects of earlier times.
// Names stay the same, so an encrypted object replaces its plain form. List returns the sizes as stored.
type Encrypted struct {
	Target

	keys     []*key
	selected atomic.Pointer[key] // the key that the backup names; nil = none is known
}

// Encrypt returns t with the keys of a key file.
func Encrypt(t Target, keyFile []byte) (*Encrypted, error) {
	keys, err := parseKeys(keyFile)
	if err != nil {
		return nil, err
	}
	return &Encrypted{Target: t, keys: keys}, nil
}

// Unwrap returns the directory or bucket of a target.
func Unwrap(t Target) Target {
	if e, ok := t.(*Encrypted); ok {
		return e.Target
	}
	return t
}

func (e *Encrypted) key() *key { return cmp.Or(e.selected.Load(), e.keys[0]) }

// storedSize returns the size that an object has after t has written it.
func storedSize(t Target, size int64) int64 {
	if e, ok := t.(*Encrypted); ok {
		return e.key().encryptedSize(size)
	}
	return size
}

func (k *key) encryptedSize(size int64) int64 {
	return k.emptySize + size + max(size-1, 0)/chunkBytes*tagBytes
}

func (k *key) encrypt(r io.Reader) (io.Reader, error) {
	encrypted, err := age.EncryptReader(r, k.recipient)
	return io.MultiReader(strings.NewReader(encryptedMagic), encrypted), err
}

// Put implements Target.
func (e *Encrypted) Put(ctx context.Context, name string, r io.Reader, size int64) error {
	k := e.key()
	encrypted, err := k.encrypt(io.LimitReader(r, size))
	if err != nil {
		return err
	}
	return e.Target.Put(ctx, name, encrypted, k.encryptedSize(size))
}

// Open implements Target. size is that of the content for a shared object, and that of List for any other.
// The reader cannot seek.
func (e *Encrypted) Open(ctx context.Context, name string, size int64) (io.ReadSeekCloser, error) {
	isShared, stored := strings.HasPrefix(name, objectsDir+"/"), size
	if isShared {
		stored = storedSize(e, size)
	}
	r, err := e.Target.Open(ctx, name, stored)
	if isShared && errors.Is(err, fs.ErrInvalid) { // only the size counts, since an uploaded file can begin with anything
		return e.Target.Open(ctx, name, size)
	}
	if err != nil {
		return nil, err
	}
	d := &decrypter{name: name, source: watchedReader{ReadCloser: r}}
	if err := d.readHeader(e); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return d, nil
}

// decrypter reads the content of an object.
type decrypter struct {
	name    string
	source  watchedReader
	content io.Reader
}

func (d *decrypter) readHeader(e *Encrypted) (err error) {
	stored := bufio.NewReader(&d.source)
	if first, _ := stored.Peek(len(encryptedMagic)); string(first) != encryptedMagic {
		d.content = stored
		return d.source.failure
	}
	_, _ = stored.Discard(len(encryptedMagic)) // they are in the buffer
	var identities []age.Identity
	for _, k := range e.keys {
		identities = append(identities, k.identity)
	}
	if d.content, err = age.Decrypt(stored, identities...); err == nil {
		return nil
	}
	if errors.Is(err, age.ErrIncorrectIdentity) && e.selected.Load() == nil {
		return errWrongKey
	}
	return d.failure()
}

// failure distinguishes a failed request from wrong bytes.
func (d *decrypter) failure() error {
	return cmp.Or(d.source.failure, fmt.Errorf("%w: %s cannot be decrypted", ErrDamaged, d.name))
}

func (d *decrypter) Read(p []byte) (int, error) {
	n, err := d.content.Read(p)
	if d.source.failure != nil || (err != nil && !errors.Is(err, io.EOF)) {
		err = d.failure()
	}
	return n, err
}

func (d *decrypter) Seek(int64, int) (int64, error) { return 0, errors.ErrUnsupported }
func (d *decrypter) Close() error                   { return d.source.Close() }

// watchedReader records the failure of a reader.
type watchedReader struct {
	io.ReadCloser

	failure error
}

func (w *watchedReader) Read(p []byte) (int, error) {
	n, err := w.ReadCloser.Read(p)
	if err != nil && err != io.EOF { //nolint:errorlint // a failed request can wrap io.EOF
		w.failure = err
	}
	return n, err
}
