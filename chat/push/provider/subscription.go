package provider

import (
	"cmp"
	"crypto/ecdh"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
)

const (
	authBytes = 16
	maxLink   = 512
)

// subscription is the token of Web Push.
type subscription struct {
	endpoint string
	origin   string // of endpoint
	public   *ecdh.PublicKey
	auth     []byte
	link     string // the page that a tap opens, with {room} in place of the room
}

// subscriptionJSON is the form of PushSubscription.toJSON, with the link.
type subscriptionJSON struct {
	Endpoint string `json:"endpoint"`
	Keys     struct {
		P256DH string `json:"p256dh"`
		Auth   string `json:"auth"`
	} `json:"keys"`
	Link string `json:"link,omitempty"`
}

// parseSubscription reads a subscription in the form of browsers, or with the names of the UnifiedPush connectors. Its
// errors do not contain the token.
func parseSubscription(token string) (*subscription, error) {
	var in struct {
		subscriptionJSON
		URL       string `json:"url"`
		PubKeySet struct {
			PubKey string `json:"pubKey"`
			Auth   string `json:"auth"`
		} `json:"pubKeySet"`
	}
	if json.Unmarshal([]byte(token), &in) != nil {
		return nil, errors.New(`it must be a subscription as JSON: {"endpoint":"https://…","keys":{"p256dh":"…","auth":"…"}}`)
	}
	s := &subscription{endpoint: cmp.Or(in.Endpoint, in.URL), auth: fromBase64(cmp.Or(in.Keys.Auth, in.PubKeySet.Auth)), link: in.Link}
	endpoint := webURL(s.endpoint)
	if endpoint == nil {
		return nil, errors.New("endpoint must be an https URL without a user name")
	}
	s.origin = originOf(endpoint)
	var err error
	if s.public, err = ecdh.P256().NewPublicKey(fromBase64(cmp.Or(in.Keys.P256DH, in.PubKeySet.PubKey))); err != nil {
		return nil, errors.New("keys.p256dh must be a public P-256 key: 65 bytes in base64url")
	}
	if len(s.auth) != authBytes {
		return nil, fmt.Errorf("keys.auth must be %d bytes in base64url", authBytes)
	}
	if s.link != "" && (len(s.link) > maxLink || strings.Count(s.link, "{room}") > 1 || webURL(s.linkTo("room")) == nil) {
		return nil, fmt.Errorf("link must be an http or https URL of at most %d bytes, with {room} at most once", maxLink)
	}
	return s, nil
}

// webURL returns an absolute http or https URL without a user name, or nil.
func webURL(raw string) *url.URL {
	u, err := url.Parse(raw)
	if err != nil || u.Hostname() == "" || u.User != nil || u.Scheme != "https" && u.Scheme != "http" {
		return nil
	}
	return u
}

// originOf returns the origin as RFC 6454 writes it: in lower case and without the default port.
func originOf(u *url.URL) string {
	defaultPort := ":443"
	if u.Scheme == "http" {
		defaultPort = ":80"
	}
	return u.Scheme + "://" + strings.TrimSuffix(strings.ToLower(u.Host), defaultPort)
}

func (s *subscription) linkTo(room string) string {
	return strings.ReplaceAll(s.link, "{room}", url.QueryEscape(room))
}

// NormalSubscription returns a Web Push token in the form of browsers, without spaces or needless escapes. The store
// finds the endpoint in this form, and so recognises a subscription that another user has set.
func NormalSubscription(token string) (string, error) {
	s, err := parseSubscription(token)
	if err != nil {
		return "", err
	}
	out := subscriptionJSON{Endpoint: s.endpoint, Link: s.link}
	out.Keys.P256DH = base64.RawURLEncoding.EncodeToString(s.public.Bytes())
	out.Keys.Auth = base64.RawURLEncoding.EncodeToString(s.auth)
	return string(encode(out)), nil
}
