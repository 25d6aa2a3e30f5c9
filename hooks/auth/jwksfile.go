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
//	{"url":"hash of the URL","fetched_at":1795430000000,"jwks":{"keys":[..]},"sum":"hash of the other fields"}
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
	Sum       []byte          `json:"sum,omitempty"` // absent in the files of older versions
}

// checksum returns the hash of all fields but Sum.
func (s storedKeySet) checksum() ([]byte, error) {
	s.Sum = nil
	b, err := json.Marshal(s)
	return hashOf(string(b)), err
}

func hashOf(s string) []byte {
	sum := sha256.Sum256([]byte(s))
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
	if sum, err := stored.checksum(); err != nil || stored.Sum != nil && !bytes.Equal(stored.Sum, sum) {
		return nil, at, errors.New("the file is damaged: its checksum is wrong")
	}
	if !bytes.Equal(stored.URL, hashOf(f.url)) {
		return nil, at, nil
	}
	at = time.UnixMilli(stored.FetchedAt)
	if stored.Sum != nil { // otherwise the next fetch writes the file again, with a checksum
		f.body, f.at = stored.JWKS, at
	}
	return stored.JWKS, at, nil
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
	stored := storedKeySet{URL: hashOf(f.url), FetchedAt: at.UnixMilli(), JWKS: compact.Bytes()}
	var err error
	if stored.Sum, err = stored.checksum(); err != nil {
		return err
	}
	b, err := json.Marshal(stored)
	if err != nil {
		return err
	}
	if err := replaceFile(f.path, b, 0o600, nil, 0); err != nil {
		return err
	}
	f.body, f.at = compact.Bytes(), at
	return nil
}
