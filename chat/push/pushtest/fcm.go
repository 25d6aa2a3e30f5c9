package pushtest

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	fcmProject = "example-chat"
	fcmAccount = "sender@example-chat.example.com"
	fcmKeyID   = "key-1"
	fcmPrefix  = "installation:"
)

// accountKey is shared by all mocks, because it is slow to generate.
var accountKey = sync.OnceValue(func() *rsa.PrivateKey { return must(rsa.GenerateKey(rand.Reader, 2048)) })

// FCM is a mock of the HTTP v1 API and of Google's issuer of access tokens, for one project.
type FCM struct {
	*Server
	KeyFile string

	keys keyRing

	// guarded by mu
	expiries    map[string]time.Time // of the access tokens
	grants      int
	grantsReply Reply
}

// NewFCM starts a mock that runs until the test ends.
func NewFCM(t testing.TB) *FCM {
	t.Helper()
	m := &FCM{Server: newServer(t, Reply{Status: http.StatusOK, Body: `{"name":"projects/` + fcmProject + `/messages/1"}`}), expiries: map[string]time.Time{}}
	m.start(http.HandlerFunc(m.serve))
	m.KeyFile = m.addKey(fcmKeyID, accountKey())
	return m
}

// AddKey creates a further key of the account, and returns its file.
func (m *FCM) AddKey(id string) (file string) {
	return m.addKey(id, must(rsa.GenerateKey(rand.Reader, 2048)))
}

// RevokeFirstKey makes the key in KeyFile invalid, and all access tokens.
func (m *FCM) RevokeFirstKey() {
	m.keys.Delete(fcmKeyID)
	m.RevokeAccess(Reply{})
}

func (m *FCM) addKey(id string, key *rsa.PrivateKey) (file string) {
	m.keys.Store(id, &key.PublicKey)
	return m.writeFile(id+".json", must(json.Marshal(map[string]string{
		"type": "service_account", "project_id": fcmProject, "private_key_id": id, "private_key": string(privatePEM(key)),
		"client_email": fcmAccount, "token_uri": m.URL + "/token",
	})))
}

// Element returns the keys of a provider that sends to the mock, for ConfigFile. More can follow after a comma.
func (m *FCM) Element(name string) string {
	return fmt.Sprintf("name: %s, service: fcm, key_file: %q, url: %q, ca_file: %q, allow_private: true", name, m.KeyFile, m.URL, m.CAFile)
}

// Token returns the token of a device. Its name can be any text, and is Push.Device of its pushes.
func (m *FCM) Token(device string) string { return fcmPrefix + hex.EncodeToString([]byte(device)) }

// Grants returns the number of valid requests for an access token.
func (m *FCM) Grants() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.grants
}

// RevokeAccess makes all access tokens invalid. Requests for new ones get the reply; its zero value grants them.
func (m *FCM) RevokeAccess(r Reply) {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.expiries)
	m.grantsReply = r
}

// FCMError returns a refusal of FCM. general is the status of Google's APIs; code is that of the FcmError, or "" for none.
func FCMError(status int, general, code string) Reply {
	details := ""
	if code != "" {
		details = fmt.Sprintf(`{"@type":"type.googleapis.com/google.firebase.fcm.v1.FcmError","errorCode":%q}`, code)
	}
	return Reply{Status: status, Body: fmt.Sprintf(`{"error":{"code":%d,"message":"refused","status":%q,"details":[%s]}}`, status, general, details)}
}

func (m *FCM) serve(w http.ResponseWriter, r *http.Request) {
	body, ok := m.readBody(w, r)
	switch {
	case !ok:
	case r.URL.Path == "/token":
		m.grant(w, r, body)
	case r.URL.Path != "/v1/projects/"+fcmProject+"/messages:send" || r.Header.Get("Content-Type") != "application/json":
		m.reject(w, fmt.Errorf("%s to %s", r.Header.Get("Content-Type"), r.URL.Path))
	case !m.isAuthorized(r.Header):
		FCMError(http.StatusUnauthorized, "UNAUTHENTICATED", "").write(w)
	default:
		m.send(w, r, body)
	}
}

// grant exchanges an assertion of RFC 7523 for an access token.
func (m *FCM) grant(w http.ResponseWriter, r *http.Request, body []byte) {
	form, _ := url.ParseQuery(string(body)) // the checks below fail for an invalid form
	var claims struct {
		jwt.RegisteredClaims
		Scope string `json:"scope"`
	}
	_, err := jwt.ParseWithClaims(form.Get("assertion"), &claims, m.keys.find,
		jwt.WithValidMethods([]string{"RS256"}), jwt.WithIssuer(fcmAccount), jwt.WithAudience(m.URL+"/token"), jwt.WithExpirationRequired(), jwt.WithIssuedAt())
	if err != nil || claims.IssuedAt == nil || claims.ExpiresAt.Sub(claims.IssuedAt.Time) > time.Hour ||
		claims.Scope != "https://www.googleapis.com/auth/firebase.messaging" || form.Get("grant_type") != "urn:ietf:params:oauth:grant-type:jwt-bearer" ||
		r.Header.Get("Content-Type") != "application/x-www-form-urlencoded" {
		m.reject(w, errors.Join(fmt.Errorf("the grant for %+v", claims), err))
		return
	}
	m.mu.Lock()
	m.grants++
	reply := m.grantsReply
	if reply.Status == 0 {
		access := rand.Text()
		m.expiries[access] = clock.Now().Add(time.Hour)
		reply = Reply{Status: http.StatusOK, Body: fmt.Sprintf(`{"access_token":%q,"expires_in":3599,"token_type":"Bearer"}`, access)}
	}
	m.mu.Unlock()
	reply.write(w)
}

func (m *FCM) isAuthorized(h http.Header) bool {
	access, isBearer := strings.CutPrefix(h.Get("Authorization"), "Bearer ")
	m.mu.Lock()
	defer m.mu.Unlock()
	return isBearer && clock.Now().Before(m.expiries[access])
}

// fcmMessage has no field collapse_key, so strictJSON refuses it.
type fcmMessage struct {
	Token   string
	Data    map[string]string
	Android struct {
		Priority, TTL string
		Notification  *struct {
			Title, Body, Tag string
			Channel          string `json:"channel_id"`
		}
	}
	APNs struct {
		Headers map[string]string
		Payload struct{ APS aps }
	}
}

func (m *FCM) send(w http.ResponseWriter, r *http.Request, body []byte) {
	var in struct{ Message fcmMessage }
	msg, p := &in.Message, Push{Raw: body}
	if err := errors.Join(strictJSON(body, &in), msg.check(), strictJSON([]byte(msg.Data["madang"]), &p.Payload)); err != nil {
		m.reject(w, err)
		return
	}
	name, isOwn := strings.CutPrefix(msg.Token, fcmPrefix)
	device, err := hex.DecodeString(name)
	if !isOwn || err != nil {
		FCMError(http.StatusBadRequest, "INVALID_ARGUMENT", "INVALID_ARGUMENT").write(w)
		return
	}
	p.Device, p.Title, p.Body, p.Tag = string(device), msg.Data["title"], msg.Data["message"], msg.Data["tag"]
	if n := msg.Android.Notification; n != nil {
		p.Title, p.Body, p.Tag = n.Title, n.Body, n.Tag
	}
	m.answer(w, r, p)
}

var (
	reservedKey = regexp.MustCompile(`^(?:from$|message_type$|collapse_key$|google|gcm)`)
	fcmDuration = regexp.MustCompile(`^\d+s$`)
)

func (msg *fcmMessage) check() error {
	size := 0
	for key, value := range msg.Data {
		if reservedKey.MatchString(key) {
			return fmt.Errorf("the key %s of data is reserved", key)
		}
		size += len(key) + len(value)
	}
	a := &msg.Android
	if n := a.Notification; n != nil {
		size += len(n.Title) + len(n.Body) + len(n.Tag) + len(n.Channel)
	}
	ttl, _ := time.ParseDuration(a.TTL) // fcmDuration checks its form
	shows := a.Notification != nil || msg.Data["title"] != ""
	switch {
	case size > 4096:
		return fmt.Errorf("the payload has %d bytes", size)
	case !fcmDuration.MatchString(a.TTL) || ttl > 28*24*time.Hour:
		return fmt.Errorf("ttl is %q", a.TTL)
	case shows && a.Priority != "high", !shows && a.Priority != "normal":
		return fmt.Errorf("priority is %q", a.Priority)
	}
	return msg.APNs.Payload.APS.check(func(name string) string { return msg.APNs.Headers[name] })
}
