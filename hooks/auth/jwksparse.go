package auth

import (
	"crypto"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"slices"

	"github.com/MicahParks/jwkset"
)

// skippedKey is a key of a key set that cannot verify tokens here.
type skippedKey struct{ id, reason string }

// keyList collects the keys of a key set.
type keyList struct {
	byID    map[string][]setKey
	count   int // keys in byID
	skipped []skippedKey
}

// parseKeySet parses a JWK set, or an object with certificates by key id, as Firebase publishes them.
func parseKeySet(body []byte) (keys map[string][]setKey, skipped []skippedKey, err error) {
	list := keyList{byID: map[string][]setKey{}}
	var set struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if err := json.Unmarshal(body, &set); err != nil {
		return nil, nil, fmt.Errorf("%w: not a JSON key set", ErrBadKey)
	}
	for _, raw := range set.Keys {
		list.addJWK(raw)
	}
	if set.Keys == nil && !list.addCertificates(body) {
		return nil, nil, fmt.Errorf(`%w: no member "keys"; use the jwks_uri of the issuer's discovery document`, ErrBadKey)
	}
	return list.byID, list.skipped, nil
}

// addCertificates adds the keys of an object with certificates. It returns false for any other document.
func (l *keyList) addCertificates(body []byte) bool {
	var byID map[string]string
	if json.Unmarshal(body, &byID) != nil {
		return false
	}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		block, _ := pem.Decode([]byte(byID[id]))
		if block == nil {
			return false
		}
		l.add(id, "", func() (crypto.PublicKey, error) { return publicKey(block) })
	}
	return len(byID) > 0
}

// addJWK adds a JSON Web Key. It ignores certificates and thumbprints: a signature needs neither, and some issuers
// write them wrongly (https://github.com/MicahParks/keyfunc/issues/150).
func (l *keyList) addJWK(raw json.RawMessage) {
	var m jwkset.JWKMarshal
	err := json.Unmarshal(raw, &m)
	alg := string(m.ALG)
	if alg == algEd25519 {
		alg = algEdDSA
	}
	m.ALG, m.X5C, m.X5T, m.X5TS256, m.X5U = jwkset.Alg(alg), nil, "", "", ""
	l.add(m.KID, alg, func() (crypto.PublicKey, error) {
		if err != nil {
			return nil, err
		}
		if m.USE != "" && m.USE != jwkset.UseSig {
			return nil, fmt.Errorf("its use is %q, not signing", m.USE)
		}
		jwk, err := jwkset.NewJWKFromMarshal(m, jwkset.JWKReadOptions{})
		return jwk.Key(), err
	})
}

// add adds a key, or records why it is skipped. It skips symmetric keys, since a key in a public document is not secret.
// alg is the algorithm that the key set names, "" = none.
func (l *keyList) add(id, alg string, parse func() (crypto.PublicKey, error)) {
	k, err := l.parseKey(alg, parse)
	if err != nil {
		l.skipped = append(l.skipped, skippedKey{id, err.Error()})
		return
	}
	l.byID[id] = append(l.byID[id], k)
	l.count++
}

func (l *keyList) parseKey(alg string, parse func() (crypto.PublicKey, error)) (k setKey, err error) {
	if l.count+len(l.skipped) >= maxJWKSKeys {
		return k, fmt.Errorf("only the first %d keys count", maxJWKSKeys)
	}
	if k.key, err = parse(); err != nil {
		return k, err
	}
	if k.alg, err = algorithmOf(k.key); err != nil {
		return k, err
	}
	if alg != "" && alg != k.alg {
		return k, fmt.Errorf("it is for %s, and such a key verifies only %s here", alg, k.alg)
	}
	k.signer, err = keyFingerprint(k.key)
	return k, err
}
