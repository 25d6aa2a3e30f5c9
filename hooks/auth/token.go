package auth

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/internal/text"
)

const (
	maxToken = 8 << 10
	maxKeyID = 256
	leeway   = 30 * time.Second // for nbf and iat, since clocks differ; exp is exact
	maxTime  = 1 << 53          // seconds
)

// token is a parsed JWT. Its content must not be trusted before the signature is verified.
type token struct {
	alg, kid  string
	signed    string // header and payload as encoded in the token
	payload   string
	signature []byte
	secret    uint16 // set by Chain.verify; see Identity.TokenSecret
	signer    string // set by Chain.verify; see Identity.Signer
	isByFile  bool   // set by Chain.verify; see Identity.IsByKeyFile
	decoded   claims // of payload; nil = not yet
}

// claims returns the decoded payload, or nil if it is not a JSON object.
func (t *token) claims() claims {
	if t.decoded == nil {
		t.decoded = decodeObject(t.payload)
	}
	return t.decoded
}

// looksLikeToken reports whether a password has the form of a JWT. That is three parts in base64url, separated by dots,
// of which the first is a JSON object. Other passwords with two dots are ordinary passwords.
func looksLikeToken(password []byte) bool {
	header, rest, ok := bytes.Cut(password, []byte{'.'})
	if !ok || bytes.Count(rest, []byte{'.'}) != 1 || !base64URL(header) {
		return false
	}
	payload, signature, _ := bytes.Cut(rest, []byte{'.'})
	if !base64URL(payload) || len(signature) > 0 && !base64URL(signature) {
		return false
	}
	return len(header) <= maxToken && decodeObject(string(header)) != nil
}

func base64URL(b []byte) bool {
	for _, c := range b {
		switch {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '-', c == '_':
		default:
			return false
		}
	}
	return len(b) > 0
}

// decodeObject decodes a JSON object in base64url, and returns nil for anything else. Names are case-sensitive: "Roles"
// is not "roles".
func decodeObject(s string) map[string]any {
	raw, err := base64.RawURLEncoding.Strict().DecodeString(s)
	if err != nil {
		return nil
	}
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	var object map[string]any
	if dec.Decode(&object) != nil {
		return nil
	}
	if _, err := dec.Token(); !errors.Is(err, io.EOF) { // More would accept a closing bracket
		return nil
	}
	return object
}

// decodeHeader is decodeObject for the header of a token. A header as sign writes it needs no JSON decoder, which saves
// about a sixth of the time for checking a token of the broker.
func decodeHeader(s string) map[string]any {
	raw, err := base64.RawURLEncoding.Strict().DecodeString(s)
	rest, hasStart := bytes.CutPrefix(raw, []byte(`{"alg":"HS256","kid":"`))
	kid, hasEnd := bytes.CutSuffix(rest, []byte(`","typ":"JWT"}`))
	needsDecoder := func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }
	if err != nil || !hasStart || !hasEnd || bytes.ContainsFunc(kid, needsDecoder) {
		return decodeObject(s)
	}
	return map[string]any{"alg": "HS256", "kid": string(kid), "typ": "JWT"}
}

// parseToken parses a token, and refuses tokens that no key could verify.
func parseToken(s string) (token, *Refusal) {
	if len(s) > maxToken {
		return token{}, unauthenticated("the token is larger than 8 KiB")
	}
	parts := strings.Split(s, ".")
	if len(parts) != 3 {
		return token{}, unauthenticated("the token is not a JWT")
	}
	header := decodeHeader(parts[0])
	signature, err := base64.RawURLEncoding.Strict().DecodeString(parts[2])
	if header == nil || err != nil {
		return token{}, unauthenticated("the token is not a JWT")
	}
	t := token{signed: s[:len(parts[0])+1+len(parts[1])], payload: parts[1], signature: signature}
	if t.alg, _ = header["alg"].(string); t.alg == algEd25519 {
		t.alg = algEdDSA
	}
	if methods[t.alg] == nil {
		return token{}, unauthenticated("the token's algorithm is not accepted (HS256, RS256, ES256 and Ed25519 are)")
	}
	if _, ok := header["crit"]; ok {
		return token{}, unauthenticated("the token demands an extension (crit) that is not known here")
	}
	if kid, ok := header["kid"]; ok {
		if t.kid, ok = kid.(string); !ok || len(t.kid) > maxKeyID {
			return token{}, unauthenticated("the token's key id is not a string of at most 256 bytes")
		}
	}
	return t, nil
}

// verifiedBy reports whether one of the keys verifies the signature. All keys must be for the token's algorithm.
func (t token) verifiedBy(keys []any) bool {
	for _, key := range keys {
		if methods[t.alg].Verify(t.signed, t.signature, key) == nil {
			return true
		}
	}
	return false
}

// claims is the payload of a token.
type claims map[string]any

func (c claims) text(name string) string {
	s, _ := c[name].(string)
	return s
}

// leastMillis is the least value of a time claim that is read as milliseconds, which Date.now() of JavaScript returns.
// As seconds it is more than 30,000 years away, and the token would never expire.
const leastMillis = 1e12

// seconds returns a time claim; the zero time if it is absent. ok is false if the claim is not a valid time.
func (c claims) seconds(name string) (t time.Time, ok bool) {
	v, there := c[name]
	if !there || v == nil {
		return time.Time{}, true
	}
	n, isNumber := v.(json.Number)
	if !isNumber {
		return time.Time{}, false
	}
	f, err := n.Float64()
	if err != nil || f < 0 || f > maxTime {
		return time.Time{}, false
	}
	if f >= leastMillis {
		f /= 1000
	}
	whole := int64(f)
	return time.Unix(whole, int64((f-float64(whole))*1e9)), true
}

// hasAudience reports whether want is the token's audience or in its list of audiences.
func (c claims) hasAudience(want string) bool {
	switch aud := c["aud"].(type) {
	case string:
		return aud == want
	case []any:
		if slices.Contains(aud, any(want)) {
			return true
		}
	}
	return false
}

// checkTimes refuses a token that is not valid yet, has expired, or has no expiry. The broker's own tokens may have an
// issue time in the future. They may come from a node with another clock, or from this node before its clock was set
// back.
func (c claims) checkTimes(now time.Time, own bool) (expires time.Time, refusal *Refusal) {
	expires, ok := c.seconds("exp")
	if !ok || expires.IsZero() {
		return expires, unauthenticated("the token has no expiry (claim exp, in seconds)")
	}
	for _, name := range []string{"nbf", "iat"} {
		from, ok := c.seconds(name)
		if !ok {
			return expires, unauthenticated("the token's claim " + name + " is not a time in seconds")
		}
		if !own && now.Add(leeway).Before(from) {
			return expires, unauthenticated("the token is not valid yet (claim "+name+"); check the clocks").
				withHint("%s is %v ahead of this machine's clock, and %v are allowed", name, from.Sub(now).Round(time.Second), leeway)
		}
	}
	if !now.Before(expires) {
		return expires, errExpired().withHint("exp was %v ago by this machine's clock", now.Sub(expires).Round(time.Second))
	}
	return expires, nil
}

// level returns the claim "level". ok is false if the claim is not an integer below 2^53.
func (c claims) level() (level *int64, ok bool) {
	v, there := c["level"]
	if !there || v == nil {
		return nil, true
	}
	n, isNumber := v.(json.Number)
	if !isNumber {
		return nil, false
	}
	i, err := n.Int64()
	if err != nil || i > 1<<53-1 || i < -(1<<53-1) {
		return nil, false
	}
	return &i, true
}

// count returns a claim with a non-negative integer. ok is false if the claim has another value.
func (c claims) count(name string) (n uint64, ok bool) {
	v, there := c[name]
	if !there {
		return 0, true
	}
	number, _ := v.(json.Number)
	n, err := strconv.ParseUint(number.String(), 10, 53)
	return n, err == nil
}

// roles returns the namespace roles that the token grants. It ignores unknown roles, which are meant for other
// services. ok is false if the claim is not a list of strings.
func (c claims) roles(claim string) (admin, auditor, ok bool) {
	if claim == NoRoles || c.find(claim) == nil {
		return false, false, true
	}
	list, isList := c.list(claim)
	if !isList {
		return false, false, false
	}
	for _, r := range list {
		switch r := r.(type) {
		case string:
			admin = admin || r == "admin"
			auditor = auditor || r == "auditor"
		default:
			return false, false, false
		}
	}
	return admin, auditor, true
}

// displayName turns an external name into a display name: one line of at most 64 characters.
func displayName(s string) string { return text.CleanName(s, maxDisplayName) }

// ValidDisplayName reports whether s is a valid display name of a user or guest.
func ValidDisplayName(s string) bool { return text.ValidName(s, maxDisplayName) }

// sign returns an HS256 token.
func sign(secret []byte, kid string, payload map[string]any) (string, error) {
	t := jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.MapClaims(payload))
	if kid != "" {
		t.Header["kid"] = kid
	}
	return t.SignedString(secret)
}
