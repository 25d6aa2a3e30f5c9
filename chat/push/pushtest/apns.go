package pushtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/internal/clock"
)

// The account of the app at the mock of APNs.
const (
	KeyID  = "KEY0123456"
	TeamID = "TEAM012345"
	Topic  = "com.example.chat"
)

// APNs is a mock of Apple's service, for one app.
type APNs struct {
	*Server
	KeyFile string
	// LimitsUpdates refuses a JWT that follows the last within 20 minutes. Set it before the first request, if only one
	// node sends.
	LimitsUpdates bool

	keys   keyRing
	issued time.Time // iat of the newest JWT; guarded by mu
}

// NewAPNs starts a mock that runs until the test ends.
func NewAPNs(t testing.TB) *APNs {
	t.Helper()
	m := &APNs{Server: newServer(t, Reply{Status: http.StatusOK})}
	m.KeyFile = m.AddKey(KeyID)
	m.start(http.HandlerFunc(m.serve))
	return m
}

// AddKey creates a further key of the team, and returns its file.
func (m *APNs) AddKey(id string) (file string) {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	m.keys.Store(id, &key.PublicKey)
	return m.writeFile(id+".p8", privatePEM(key))
}

// RevokeFirstKey makes the key in KeyFile invalid.
func (m *APNs) RevokeFirstKey() { m.keys.Delete(KeyID) }

// keyRing has the valid public keys of an account, by their ids.
type keyRing struct{ sync.Map }

// find returns the key that the header of a JWT names.
func (k *keyRing) find(t *jwt.Token) (any, error) {
	key, ok := k.Load(fmt.Sprint(t.Header["kid"]))
	if !ok {
		return nil, fmt.Errorf("the account has no key %v", t.Header["kid"])
	}
	return key, nil
}

func privatePEM(key any) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(key))})
}

// Element returns the keys of a provider that sends to the mock, for ConfigFile. More can follow after a comma.
func (m *APNs) Element(name string) string {
	return fmt.Sprintf("name: %s, service: apns, key_file: %q, key_id: %s, team_id: %s, topic: %s, url: %q, ca_file: %q, allow_private: true",
		name, m.KeyFile, KeyID, TeamID, Topic, m.URL, m.CAFile)
}

// Token returns the token of a device. Its name can be any text, and is Push.Device of its pushes.
func (m *APNs) Token(device string) string { return hex.EncodeToString([]byte(device)) }

// APNsError returns a refusal of APNs.
func APNsError(status int, reason string) Reply {
	return Reply{Status: status, Body: fmt.Sprintf(`{"reason":%q}`, reason)}
}

// APNsGone returns the answer for a token that is invalid since a time.
func APNsGone(reason string, since time.Time) Reply {
	return Reply{Status: http.StatusGone, Body: fmt.Sprintf(`{"reason":%q,"timestamp":%d}`, reason, since.UnixMilli())}
}

func (m *APNs) serve(w http.ResponseWriter, r *http.Request) {
	body, ok := m.readBody(w, r)
	if !ok {
		return
	}
	if refusal := m.authorize(r.Header); refusal.Status != 0 {
		refusal.write(w)
		return
	}
	token, isKnown := strings.CutPrefix(r.URL.Path, "/3/device/")
	device, err := hex.DecodeString(token)
	if !isKnown || err != nil || len(device) == 0 || len(body) > 4096 {
		m.reject(w, fmt.Errorf("%d bytes for %s", len(body), r.URL.Path))
		return
	}
	var in struct {
		APS    aps
		Madang Payload
	}
	if err := errors.Join(strictJSON(body, &in), in.APS.check(r.Header.Get)); err != nil {
		m.reject(w, err)
		return
	}
	p := Push{Device: string(device), Raw: body, Tag: r.Header.Get("apns-collapse-id"), Payload: in.Madang}
	if a := in.APS.Alert; a != nil {
		p.Title, p.Body = a.Title, a.Body
	}
	m.answer(w, r, p)
}

// authorize returns Apple's refusal for a wrong key or topic, and for a JWT that is too old or replaced too early.
func (m *APNs) authorize(h http.Header) Reply {
	bearer, _ := strings.CutPrefix(h.Get("Authorization"), "bearer ")
	var claims jwt.RegisteredClaims
	_, err := jwt.ParseWithClaims(bearer, &claims, m.keys.find,
		jwt.WithValidMethods([]string{"ES256"}), jwt.WithIssuer(TeamID), jwt.WithIssuedAt())
	switch {
	case err != nil || claims.IssuedAt == nil:
		return APNsError(http.StatusForbidden, "InvalidProviderToken")
	case clock.Since(claims.IssuedAt.Time) > time.Hour:
		return APNsError(http.StatusForbidden, "ExpiredProviderToken")
	case h.Get("apns-topic") != Topic:
		return APNsError(http.StatusBadRequest, "DeviceTokenNotForTopic")
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if age := claims.IssuedAt.Sub(m.issued); age > 0 {
		if age < 20*time.Minute && m.LimitsUpdates {
			return APNsError(http.StatusTooManyRequests, "TooManyProviderTokenUpdates")
		}
		m.issued = claims.IssuedAt.Time
	}
	return Reply{}
}

type aps struct {
	Alert             *struct{ Title, Body string }
	Badge             *uint
	Sound             string
	ThreadID          string `json:"thread-id"`
	MutableContent    int    `json:"mutable-content"`
	ContentAvailable  int    `json:"content-available"`
	InterruptionLevel string `json:"interruption-level"`
}

// check compares aps with the headers of its request.
func (a *aps) check(header func(name string) string) error {
	expiration, err := strconv.ParseInt(header("apns-expiration"), 10, 64)
	priority, kind := header("apns-priority"), header("apns-push-type")
	interacts := a.Alert != nil || a.Badge != nil || a.Sound != ""
	switch {
	case err != nil, expiration != 0 && expiration > clock.Now().AddDate(1, 0, 0).Unix():
		return errors.New("apns-expiration is not a time in seconds")
	case priority != "10" && priority != "5", a.Alert == nil && priority == "10":
		return fmt.Errorf("apns-priority is %q", priority)
	case interacts && kind != "alert", !interacts && kind != "background":
		return fmt.Errorf("apns-push-type is %q", kind)
	case !slices.Contains([]string{"", "passive", "active", "time-sensitive", "critical"}, a.InterruptionLevel):
		return fmt.Errorf("interruption-level is %q", a.InterruptionLevel)
	case len(header("apns-collapse-id")) > 64:
		return errors.New("apns-collapse-id has more than 64 bytes")
	}
	return nil
}
