package auth

import (
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
)

// A link lets its bearer read one resource as the user who asked for it, where a browser cannot send a token. It outlives the
// token, and ends with the login.

const (
	// linkPeriod is the time for which a login gets equal links. They expire one period after its end.
	linkPeriod = 12 * time.Hour
	linkMAC    = 16 // bytes

	// methodLink replaces MethodJWT in a link, whose age is a count of logouts and not the time of a token.
	methodLink = "link"
	// anyToken replaces the id of a token, so that a renewed token gets the same links.
	anyToken = "*"
)

// linkClaims are the parts of an identity that Recheck needs.
type linkClaims struct {
	Expires     int64  `json:"e"` // seconds since the epoch
	Namespace   string `json:"n"`
	User        string `json:"u"`
	Method      string `json:"m"`
	Logouts     uint64 `json:"l,omitempty"` // of the user, when the link was made
	TokenDevice string `json:"d,omitempty"`
	Device      string `json:"c,omitempty"`
	TokenID     string `json:"t,omitempty"`
	LoginID     string `json:"i,omitempty"`
	Password    string `json:"p,omitempty"`
	Signer      string `json:"s,omitempty"`
	TokenSecret uint16 `json:"g,omitempty"`
	By          string `json:"b,omitempty"`
	Key         string `json:"k,omitempty"`
	Service     bool   `json:"v,omitempty"`
	Admin       bool   `json:"a,omitempty"`
	Auditor     bool   `json:"r,omitempty"`
	AdminByHook bool   `json:"h,omitempty"`

	// Since level 5.
	SecretName        string `json:"x,omitempty"` // see signingKey
	NamespaceCreation uint64 `json:"y,omitempty"`
	AccountCreation   uint64 `json:"z,omitempty"`

	Tenant string `json:"o,omitempty"` // in which the operator has made the link; the other claims describe their login
}

// Links returns a function that makes the link to a resource for id, which must not be a guest. The error is a *Refusal.
func (c *Chain) Links(id Identity) (link func(resource string) string, expires time.Time, err error) {
	var tenant string
	if id.Home != nil {
		tenant, id = id.Namespace, *id.Home
	}
	signer, refusal := c.broker.current(id.Namespace)
	if refusal != nil {
		return nil, time.Time{}, refusal
	}
	key := linkKey(signer.key)
	expires = clock.Now().Truncate(linkPeriod).Add(2 * linkPeriod)
	if id.Method == MethodHook && !id.Expires.IsZero() && id.Expires.Before(expires) { // such a login cannot be renewed
		expires = id.Expires
	}
	l := claimsOfLink(id)
	l.Expires, l.Tenant = expires.Unix(), tenant
	u, refusal := c.account(id.Namespace, id.User)
	if refusal == nil {
		refusal = c.checkSource(&id, u)
	}
	if refusal != nil {
		return nil, time.Time{}, refusal
	}
	if u != nil {
		l.Logouts = max(u.Logouts, id.Logouts)
	}
	source := c.currentSource(&id, u)
	l.SecretName, l.NamespaceCreation, l.AccountCreation = signer.name, source.Namespace, source.Account
	raw, err := json.Marshal(l)
	if err != nil {
		return nil, time.Time{}, err
	}
	text := base64.RawURLEncoding.EncodeToString(raw)
	return func(resource string) string { return text + "." + signLink(key, resource, text) }, expires, nil
}

// claimsOfLink leaves out what differs between the tokens and connections of one login.
func claimsOfLink(id Identity) linkClaims {
	l := linkClaims{
		Namespace: id.Namespace, User: id.User, Method: id.Method, TokenDevice: id.TokenDevice, TokenID: id.TokenID, LoginID: id.LoginID,
		Password: id.Password, Signer: id.Signer, By: id.By, Key: id.Key, Service: id.Service, Admin: id.Admin, Auditor: id.Auditor,
		AdminByHook: id.AdminByHook, Logouts: id.Logouts, TokenSecret: id.TokenSecret,
	}
	if id.TokenDevice == "" {
		l.Device = id.Device
	}
	if id.TokenID != "" && !id.Service {
		l.TokenID = anyToken
	}
	switch id.Method {
	case MethodJWT:
		l.Method = methodLink
	case MethodPassword: // the users file of another node may have another hash of the same password
		l.Method = MethodLogin
	}
	return l
}

// VerifyLink returns the identity in a link to a resource, with its current roles. The error is a *Refusal.
func (c *Chain) VerifyLink(resource, link string) (Identity, error) {
	if !c.broker.isReady() {
		return Identity{}, errNotReady()
	}
	l, isSigned := c.readLink(resource, link)
	if !isSigned {
		return Identity{}, unauthenticated("the link is not valid for this file; get a new one with files.links")
	}
	id := Identity{
		Namespace: l.Namespace, User: l.User, Method: l.Method, TokenDevice: l.TokenDevice, Device: l.Device, TokenID: l.TokenID,
		LoginID: l.LoginID, Password: l.Password, Signer: l.Signer, By: l.By, Key: l.Key, Service: l.Service, Admin: l.Admin,
		Auditor: l.Auditor, AdminByHook: l.AdminByHook, Logouts: l.Logouts, TokenSecret: l.TokenSecret, Expires: time.Unix(l.Expires, 0),
	}
	id.Source = Source{Namespace: l.NamespaceCreation, Account: l.AccountCreation, IsOldForm: l.SecretName == ""}
	id.Visitor = l.Method == MethodVisitor || l.Method == MethodIdentified
	if id.Expired(clock.Now()) {
		return Identity{}, refuse(CodeTokenExpired, "the link has expired; get a new one with files.links")
	}
	u, refusal := c.account(id.Namespace, id.User)
	if refusal != nil {
		return Identity{}, refusal
	}
	if u != nil && l.mayHaveEnded(u) {
		return Identity{}, unauthenticated("a logout has ended the link; get a new one with files.links")
	}
	now, err := c.Recheck(id)
	if err != nil {
		return Identity{}, err
	}
	now.Source = c.currentSource(&now, u)
	now.Expires = id.Expires // a service key has none
	if l.Tenant != "" {
		return c.resumeIn(now, l.Tenant)
	}
	return now, nil
}

// readLink returns the claims of a link, and whether a secret that is not retired has signed them for the resource.
func (c *Chain) readLink(resource, link string) (l linkClaims, isSigned bool) {
	text, signature, _ := strings.Cut(link, ".")
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || json.Unmarshal(raw, &l) != nil {
		return l, false
	}
	number, refusal := c.broker.findSigner(l.SecretName, l.Namespace, func(key []byte) bool {
		return hmac.Equal([]byte(signature), []byte(signLink(linkKey(key), resource, text)))
	})
	return l, refusal == nil && !c.broker.isRetired(number)
}

// mayHaveEnded reports whether an ending that Recheck cannot see may concern the link. The log drops the ending of a token when
// the token expires, which can be before the link does. A link also does not name its token.
func (l *linkClaims) mayHaveEnded(u *storage.User) bool {
	known := l.Logouts
	if u.EndedAll > l.Logouts {
		known++
	}
	for _, e := range u.Endings {
		if e.Logouts <= l.Logouts {
			continue
		}
		known++
		isOfToken := e.Token != "" || (len(e.Logins) > 0 && l.LoginID == "")
		if isOfToken && l.TokenID != "" && l.TokenDevice == "" {
			return true
		}
	}
	return known < u.Logouts
}

// linkKey derives the key for links from a key for tokens.
func linkKey(tokenKey []byte) []byte {
	key, err := hkdf.Expand(sha256.New, tokenKey, "madang links 1", sha256.Size)
	if err != nil {
		panic(err) // cannot happen with this length
	}
	return key
}

func signLink(key []byte, resource, claims string) string {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(claims + "." + resource)) // base64 has no dot
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:linkMAC])
}
