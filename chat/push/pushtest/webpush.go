package pushtest

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/ecdh"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/internal/clock"
)

// Link is the link of the subscriptions of WebPush.
const Link = "https://chat.example.com/#{room}"

// WebPush is a push service together with its browsers: it checks VAPID and decrypts each message.
type WebPush struct {
	*Server
	key      *ecdh.PrivateKey // of all browsers
	auth     []byte
	vapidKey string // guarded by mu
}

// NewWebPush starts a mock that runs until the test ends.
func NewWebPush(t testing.TB) *WebPush {
	t.Helper()
	m := &WebPush{
		Server: newServer(t, Reply{Status: http.StatusCreated}),
		key:    must(ecdh.P256().GenerateKey(rand.Reader)), auth: []byte(rand.Text()[:16]),
	}
	m.start(http.HandlerFunc(m.serve))
	return m
}

// Set returns the keys of the configuration with which a node sends to the mock, as key=value.
func (m *WebPush) Set() []string {
	return []string{"push.contact=mailto:ops@example.com", "push.allow_private=true", "push.ca_file=" + m.CAFile}
}

// Token returns the subscription of a device. Its name can be any text, and is Push.Device of its pushes.
func (m *WebPush) Token(device string) string {
	return fmt.Sprintf(`{"endpoint":%q,"keys":{"p256dh":%q,"auth":%q},"link":%q}`, m.URL+"/push/"+url.PathEscape(device),
		base64.RawURLEncoding.EncodeToString(m.key.PublicKey().Bytes()), base64.RawURLEncoding.EncodeToString(m.auth), Link)
}

// RestrictTo makes the mock answer 403 to requests with another VAPID key, as for a subscription made with this one.
func (m *WebPush) RestrictTo(vapidKey string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.vapidKey = vapidKey
}

func (m *WebPush) serve(w http.ResponseWriter, r *http.Request) {
	body, ok := m.readBody(w, r)
	if !ok {
		return
	}
	key, vapidErr := m.checkVAPID(r.Header.Get("Authorization"))
	p, err := m.read(r, body)
	if err := errors.Join(vapidErr, err); err != nil {
		m.reject(w, err)
		return
	}
	m.mu.Lock()
	isOther := m.vapidKey != "" && m.vapidKey != key
	m.mu.Unlock()
	if isOther {
		w.WriteHeader(http.StatusForbidden)
		return
	}
	m.answer(w, r, p)
}

var vapidHeader = regexp.MustCompile(`^vapid t=([\w.-]+), ?k=([\w-]+)$`)

// checkVAPID checks the header of RFC 8292, and returns its public key.
func (m *WebPush) checkVAPID(header string) (string, error) {
	parts := vapidHeader.FindStringSubmatch(header)
	if parts == nil {
		return "", errors.New("the header Authorization is not that of VAPID")
	}
	var claims jwt.RegisteredClaims
	_, err := jwt.ParseWithClaims(parts[1], &claims, func(*jwt.Token) (any, error) {
		point, err := base64.RawURLEncoding.DecodeString(parts[2])
		if err != nil {
			return nil, err
		}
		return ecdsa.ParseUncompressedPublicKey(elliptic.P256(), point)
	}, jwt.WithValidMethods([]string{"ES256"}), jwt.WithAudience(m.URL), jwt.WithExpirationRequired())
	switch {
	case err != nil:
		return "", err
	case clock.Until(claims.ExpiresAt.Time) > 24*time.Hour:
		return "", errors.New("exp is more than 24 hours away")
	case strings.Count(claims.Subject, "mailto:") != 1 && !strings.HasPrefix(claims.Subject, "https://"), strings.HasSuffix(claims.Subject, "localhost"):
		return "", fmt.Errorf("sub is %q", claims.Subject)
	}
	return parts[2], nil
}

func (m *WebPush) read(r *http.Request, body []byte) (Push, error) {
	device, isKnown := strings.CutPrefix(r.URL.Path, "/push/")
	_, ttlErr := strconv.ParseUint(r.Header.Get("TTL"), 10, 31)
	switch {
	case !isKnown:
		return Push{}, fmt.Errorf("the path is %s", r.URL.Path)
	case ttlErr != nil, r.Header.Get("Content-Encoding") != "aes128gcm", r.Header.Get("Urgency") != "high", r.Header.Get("Topic") != "":
		return Push{}, errors.New("one of the headers TTL, Content-Encoding, Urgency and Topic is wrong")
	case len(body) > 2800:
		return Push{}, fmt.Errorf("%d bytes are too many for Firefox on Android", len(body))
	}
	plain, err := m.decrypt(body)
	if err != nil {
		return Push{}, err
	}
	var in struct {
		WebPush      int `json:"web_push"`
		AppBadge     int `json:"app_badge"`
		Notification struct {
			Title, Body, Tag, Navigate string

			Silent   bool
			AppBadge int `json:"app_badge"`
			Data     Payload
		}
	}
	n := &in.Notification
	if err := strictJSON(plain, &in); err != nil {
		return Push{}, err
	}
	if in.WebPush != 8030 || n.Title == "" || in.AppBadge != n.AppBadge {
		return Push{}, fmt.Errorf("not a declarative push: %s", plain)
	}
	return Push{Device: device, Raw: plain, Title: n.Title, Body: n.Body, Tag: n.Tag, Payload: n.Data}, nil
}

// decrypt is the browser's side of RFC 8291.
func (m *WebPush) decrypt(body []byte) ([]byte, error) {
	const header = 86
	if len(body) <= header || body[20] != 65 || int(binary.BigEndian.Uint32(body[16:])) <= len(body)-header {
		return nil, errors.New("the body is not one record of aes128gcm")
	}
	salt, senderKey := body[:16], body[21:header]
	sender, err := ecdh.P256().NewPublicKey(senderKey)
	if err != nil {
		return nil, err
	}
	info := fmt.Sprintf("WebPush: info\x00%s%s", m.key.PublicKey().Bytes(), senderKey)
	material := must(hkdf.Key(sha256.New, must(m.key.ECDH(sender)), m.auth, info, 32))
	derive := func(what string, size int) []byte {
		return must(hkdf.Key(sha256.New, material, salt, "Content-Encoding: "+what+"\x00", size))
	}
	plain, err := must(cipher.NewGCM(must(aes.NewCipher(derive("aes128gcm", 16))))).Open(nil, derive("nonce", 12), body[header:], nil)
	if err != nil {
		return nil, err
	}
	plain, isLast := bytes.CutSuffix(bytes.TrimRight(plain, "\x00"), []byte{2})
	if !isLast {
		return nil, errors.New("the record lacks the delimiter of a last record")
	}
	return plain, nil
}
