package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"

	"filippo.io/age"
)

// A backup has one key for its whole life. An empty object in keysDir has the id of that key as its name.
const keysDir = "keys"

const (
	// runningAge is the age of its last segment up to which a timeline counts as that of a running cluster.
	runningAge = 3 * quietEvery
)

var keyName = regexp.MustCompile(`^[0-9a-f]{16}$`)

// ErrKey means that backup.key_file lacks the key of an encrypted backup.
var ErrKey = errors.New("the backup is encrypted")

var (
	errNoKey        = fmt.Errorf("%w; set backup.key_file to the file with its key", ErrKey)
	errWrongKey     = fmt.Errorf("%w with a key that backup.key_file does not have; name the file with its key", ErrKey)
	errOriginalRuns = errors.New("another cluster still writes to backup.url without a key, so this one writes " +
		"nothing there; stop that cluster, or choose an empty backup.url")
)

// key is one line of backup.key_file.
type key struct {
	id        string // a hash of the recipient
	identity  age.Identity
	recipient age.Recipient
	emptySize int64 // of an encrypted object without content
}

func keyID(recipient age.Recipient) string {
	sum := sha256.Sum256(fmt.Append(nil, recipient))
	return fmt.Sprintf("%x", sum[:8])
}

// NewKey returns the text of a new key file.
func NewKey() (string, error) {
	identity, err := age.GenerateX25519Identity() //nolint:staticcheck // a hybrid key adds over 1 kB to each segment
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("# key %s of a Madang backup\n%s\n", keyID(identity.Recipient()), identity), nil
}

// parseKeys reads a file in the format of age-keygen. Its errors have no part of the text.
func parseKeys(text []byte) (keys []*key, err error) {
	errNotKey := errors.New("must have a line that begins with AGE-SECRET-KEY-, complete and unchanged; " +
		"`madang backup --new-key FILE` makes a key for a new backup")
	identities, err := age.ParseIdentities(bytes.NewReader(bytes.TrimSpace(text)))
	if err != nil {
		return nil, errNotKey
	}
	for _, identity := range identities {
		k := &key{identity: identity}
		switch identity := identity.(type) {
		case *age.X25519Identity:
			k.recipient = identity.Recipient()
		case *age.HybridIdentity:
			k.recipient = identity.Recipient()
		default:
			return nil, errNotKey
		}
		empty, err := k.encrypt(strings.NewReader(""))
		if err == nil {
			k.emptySize, err = io.Copy(io.Discard, empty)
		}
		if err != nil {
			return nil, err
		}
		k.id = keyID(k.recipient)
		keys = append(keys, k)
	}
	return keys, nil
}

// CheckKey returns ErrKey if the backup is encrypted and t lacks its key. Otherwise t uses that key from now on.
func CheckKey(ctx context.Context, t Target) error {
	_, err := selectKey(ctx, t)
	return err
}

func selectKey(ctx context.Context, t Target) (isEncrypted bool, err error) {
	ids, err := listNames(ctx, t, keysDir, keyName)
	if err != nil {
		return false, err
	}
	e, hasKeys := t.(*Encrypted)
	for _, id := range ids {
		if !hasKeys {
			return true, fmt.Errorf("%w (%s)", errNoKey, id)
		}
		i := slices.IndexFunc(e.keys, func(k *key) bool { return k.id == id })
		if i < 0 {
			return true, fmt.Errorf("%w (%s)", errWrongKey, id)
		}
		e.selected.Store(e.keys[i])
	}
	return len(ids) > 0, nil
}

// prepareKey returns an error unless this leader may write with its key, or without one. With a key, it marks the
// backup as encrypted. own is the timeline that the leader continues, or the zero timeline.
func (t *term) prepareKey(ctx context.Context, all []timeline, own timeline) error {
	e, hasKeys := t.Target.(*Encrypted)
	if isEncrypted, err := selectKey(ctx, t.Target); err != nil || isEncrypted {
		return err
	}
	for _, l := range all {
		head, err := l.head(ctx)
		if err != nil {
			return err
		}
		err = getRecord(ctx, t.Target, l.segmentName(head), head.size, nil)
		if errors.Is(err, ErrKey) { // the target has lost the name of the key
			return err
		}
		// A restored copy must not lock its original out.
		isOlder := own.name == "" || l.name < own.name
		if hasKeys && isOlder && t.Node.LogTime()-head.time < runningAge.Milliseconds() {
			return errOriginalRuns
		}
	}
	if !hasKeys {
		return nil
	}
	k := e.key()
	if err := e.Put(ctx, path.Join(keysDir, k.id), strings.NewReader(""), 0); err != nil {
		return err
	}
	e.selected.Store(k)
	t.Logger.Info("the continuous backup is encrypted from now on; keep a copy of backup.key_file elsewhere", "key", k.id)
	return nil
}
