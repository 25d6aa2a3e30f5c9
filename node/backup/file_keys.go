package backup

import (
	"bufio"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"filippo.io/age"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/internal/disk"
)

const (
	// announceMagic begins the line in which a node tells `madang backup` its public key, or "none".
	announceMagic = "madangk1 "
	announceLimit = 16 << 10
	// readBackType is the type of the stanza in which age's passphrase encryption wraps the file key for a secret.
	readBackType = "madang-read-back"
)

// Keys encrypts and decrypts the files of a backup that is not continuous, in the format of encrypted.go. The zero
// value encrypts nothing.
//
// The private key never leaves the node. `madang backup` has only the public key, yet must check what it has written
// and find the intact files of earlier backups. So each file can also be opened with a secret that follows from its
// content; see archive.Cipher.
type Keys struct {
	recipient  age.Recipient
	identities []age.Identity // none in `madang backup`

	// Only `madang backup` has these secrets.
	ofBackup []byte            // random; for the file that the operator names
	ofStore  map[string][]byte // by name; WriteSplit adds them
}

// ParseKeys returns the keys of a key file. The first one encrypts.
func ParseKeys(keyFile []byte) (Keys, error) {
	keys, err := parseKeys(keyFile)
	if err != nil {
		return Keys{}, err
	}
	k := Keys{recipient: keys[0].recipient}
	for _, key := range keys {
		k.identities = append(k.identities, key.identity)
	}
	return k, nil
}

// Encrypts reports whether there is a key.
func (k Keys) Encrypts() bool { return k.recipient != nil }

// Announce writes the line for ReadAnnounced.
func (k Keys) Announce(w io.Writer) error {
	var public any = "none"
	if k.Encrypts() {
		public = k.recipient
	}
	_, err := fmt.Fprintf(w, "%s%s\n", announceMagic, public)
	return err
}

// ReadAnnounced returns the keys with which a client must encrypt the backup in rest.
func ReadAnnounced(r io.Reader) (k Keys, rest io.Reader, err error) {
	in := bufio.NewReaderSize(r, announceLimit)
	line, err := in.ReadSlice('\n')
	public, isAnnounced := strings.CutPrefix(strings.TrimSuffix(string(line), "\n"), announceMagic)
	switch {
	case !isAnnounced && len(line) > 0:
		return k, in, errors.New("the node names no key for its backup; use the madang of the node's release")
	case err != nil || public == "none":
		return k, in, err
	}
	//nolint:staticcheck // the node's key file decides between an X25519 and a hybrid key
	recipients, err := age.ParseRecipients(strings.NewReader(public))
	if err != nil {
		return k, in, fmt.Errorf("cannot use the public key of the node; upgrade this program: %w", err)
	}
	return Keys{recipient: recipients[0], ofBackup: []byte(rand.Text()), ofStore: map[string][]byte{}}, in, nil
}

// WriteBackup encrypts the file that the operator names, or the stream. It completes the encryption also if fill
// returns archive.ErrLost.
func (k Keys) WriteBackup(w io.Writer, fill func(io.Writer) error) error {
	return k.write(w, k.ofBackup, fill)
}

func (k Keys) write(w io.Writer, secret []byte, fill func(io.Writer) error) error {
	encrypted, err := k.Encrypt(w, secret)
	if err == nil {
		err = fill(encrypted)
	}
	if err != nil && !errors.Is(err, archive.ErrLost) {
		return err
	}
	if failed := encrypted.Close(); failed != nil {
		return failed
	}
	return err
}

// Encrypt implements archive.Cipher. Without a secret, only the private key opens the file.
func (k Keys) Encrypt(w io.Writer, secret []byte) (io.WriteCloser, error) {
	if !k.Encrypts() {
		return plainWriter{w}, nil
	}
	if _, err := io.WriteString(w, encryptedMagic); err != nil {
		return nil, err
	}
	if secret == nil {
		return age.Encrypt(w, k.recipient)
	}
	return age.Encrypt(w, readBack{k.recipient, secret})
}

type plainWriter struct{ io.Writer }

func (plainWriter) Close() error { return nil }

// Decrypt implements archive.Cipher. Only the size shows that a file is plain, since an upload can begin with anything.
// A client that must encrypt accepts no plain file, so that it takes none from an earlier backup.
func (k Keys) Decrypt(stored *io.SectionReader, size int64, secret []byte) (*io.SectionReader, error) {
	mustEncrypt := k.Encrypts() && len(k.identities) == 0
	if stored.Size() == size && !mustEncrypt {
		return stored, nil
	}
	content, err := k.decrypt(stored, secret)
	if errors.Is(err, ErrKey) || (err == nil && content.Size() != size) {
		return nil, errUndecryptable
	}
	return content, err
}

var errUndecryptable = fmt.Errorf("%w: a %w, or has another key", ErrDamaged, disk.ErrDamaged)

func isEncrypted(r io.ReaderAt) bool {
	head := make([]byte, len(encryptedMagic))
	n, _ := r.ReadAt(head, 0)
	return string(head[:n]) == encryptedMagic
}

func (k Keys) decrypt(stored *io.SectionReader, secret []byte) (*io.SectionReader, error) {
	switch {
	case !isEncrypted(stored):
		return nil, errUndecryptable
	case !k.Encrypts():
		return nil, errNoKey
	}
	identities := k.identities
	if len(identities) == 0 {
		identities = []age.Identity{readBack{k.recipient, secret}}
	}
	skip := int64(len(encryptedMagic))
	size := stored.Size() - skip
	content, size, err := age.DecryptReaderAt(io.NewSectionReader(stored, skip, size), size, identities...)
	if errors.Is(err, age.ErrIncorrectIdentity) {
		return nil, errWrongKey
	}
	if err != nil {
		return nil, asDamage(err)
	}
	return io.NewSectionReader(checkedReader{content}, 0, size), nil
}

// asDamage distinguishes wrong bytes from a failure of the disk.
func asDamage(err error) error {
	if _, isOfDisk := errors.AsType[*fs.PathError](err); isOfDisk {
		return err
	}
	return errUndecryptable
}

type checkedReader struct{ io.ReaderAt }

func (c checkedReader) ReadAt(p []byte, offset int64) (int, error) {
	n, err := c.ReaderAt.ReadAt(p, offset)
	if n == len(p) { // age adds io.EOF to the last bytes, which Pebble takes for damage
		return n, nil
	}
	if err != nil && err != io.EOF { //nolint:errorlint // a truncated file can wrap io.EOF
		err = asDamage(err)
	}
	return n, err
}

// readBack wraps a file key for the public key and for a secret, and unwraps it with the secret. A secret cannot be
// guessed, so its passphrase needs no work factor.
type readBack struct {
	recipient age.Recipient
	secret    []byte
}

// passphrase includes the public key, so that a file with an earlier key does not count as intact.
func (r readBack) passphrase() string { return fmt.Sprintf("%s %x", r.recipient, r.secret) }

// Wrap implements age.Recipient.
func (r readBack) Wrap(fileKey []byte) ([]*age.Stanza, error) {
	stanzas, err := r.recipient.Wrap(fileKey)
	if err != nil {
		return nil, err
	}
	second, err := age.NewScryptRecipient(r.passphrase())
	if err != nil {
		return nil, err
	}
	second.SetWorkFactor(1)
	more, err := second.Wrap(fileKey)
	if err != nil {
		return nil, err
	}
	more[0].Type = readBackType // age permits no other stanza beside the type scrypt
	return append(stanzas, more...), nil
}

// Unwrap implements age.Identity.
func (r readBack) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	identity, err := age.NewScryptIdentity(r.passphrase())
	if err != nil {
		return nil, err
	}
	identity.SetMaxWorkFactor(1)
	for _, s := range stanzas {
		if s.Type == readBackType {
			return identity.Unwrap([]*age.Stanza{{Type: "scrypt", Args: s.Args, Body: s.Body}})
		}
	}
	return nil, age.ErrIncorrectIdentity
}

var _ archive.Cipher = Keys{}
