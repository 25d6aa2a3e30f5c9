package auth

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io/fs"
	"time"
)

// keySetFile stores the last valid key set of a JWKS URL, so that a node can start while the issuer is down.
//
//	{"url":"hash of the URL","fetched_at":1795430000000,"jwks":{"keys":[..]}}
type keySetFile struct {
	path string // "" = no file
	url  string

	body []byte // last content written or read
	at   time.Time
}

// rewriteAfter is how often the file is written if the key set does not change.
const rewriteAfter = time.Hour

type storedKeySet struct {
	URL       []byte          `json:"url"` // a hash, since the URL may contain a password
	FetchedAt int64           `json:"fetched_at"`
	JWKS      json.RawMessage `json:"jwks"`
}

func hashOf(url string) []byte {
	sum := sha256.Sum256([]byte(url))
	return sum[:]
}

// read returns the stored key set and the time of its fetch, or nil if none is stored for this URL.
func (f *keySetFile) read() (body []byte, at time.Time, err error) {
	if f.path == "" {
		return nil, at, nil
	}
	b, err := readLimited(f.path, 2*maxJWKS)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, at, nil
	}
	if err != nil {
		return nil, at, err
	}
	var stored storedKeySet
	if err := json.Unmarshal(b, &stored); err != nil {
		return nil, at, err
	}
	if !bytes.Equal(stored.URL, hashOf(f.url)) {
		return nil, at, nil
	}
	f.body, f.at = stored.JWKS, time.UnixMilli(stored.FetchedAt)
	return f.body, f.at, nil
}

// write replaces the file, which only its owner can read. It does nothing if the file has the same key set, stored
// within the last hour.
func (f *keySetFile) write(body []byte, at time.Time) error {
	var compact bytes.Buffer
	if err := json.Compact(&compact, body); err != nil {
		return err
	}
	if f.path == "" || bytes.Equal(compact.Bytes(), f.body) && at.Sub(f.at).Abs() < rewriteAfter {
		return nil
	}
	b, err := json.Marshal(storedKeySet{URL: hashOf(f.url), FetchedAt: at.UnixMilli(), JWKS: compact.Bytes()})
	if err != nil {
		return err
	}
	if err := replaceFile(f.path, b, 0o600, nil, 0); err != nil {
		return err
	}
	f.body, f.at = compact.Bytes(), at
	return nil
}
