package provider

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/hooks/outbound"
)

const (
	// Apple wants at most one JWT of VAPID in an hour. RFC 8292 allows a lifetime of up to 24 hours.
	vapidLifetime = 12 * time.Hour
	vapidRenewal  = 6 * time.Hour

	// declarative marks a message that Safari shows without a service worker.
	declarative = 8030
)

// webPush sends to browsers and to UnifiedPush, by RFC 8030.
type webPush struct {
	contact      string
	allowPrivate bool
	secret       func() ([]byte, error)
	fromFile     []*signingKey              // browsers subscribe with the first
	key          atomic.Pointer[signingKey] // of the cluster; nil until the secret was read
	signed       *signedTokens
	client       *outbound.Client
}

func (s *Set) openWebPush(c *Config) (err error) {
	w := &webPush{contact: c.Contact, allowPrivate: c.AllowPrivate, secret: c.Secret, signed: s.signed}
	if c.VAPIDKeyFile != "" {
		if w.fromFile, err = readVAPIDKeys(c.VAPIDKeyFile); err != nil {
			return fmt.Errorf("vapid_key_file: %w", err)
		}
	}
	w.client, err = s.newClient(outbound.Options{CAFile: c.CAFile, AllowPrivate: c.AllowPrivate, Dial: c.Dial, MaxConns: webPushConns})
	s.webPush = w
	return err
}

// signingKey returns the key with which browsers subscribe.
func (w *webPush) signingKey() (*signingKey, error) {
	if len(w.fromFile) > 0 {
		return w.fromFile[0], nil
	}
	return w.clusterKey()
}

// signingKeys returns all keys with which a browser may have subscribed, the current one first.
func (w *webPush) signingKeys() []*signingKey {
	if k, err := w.clusterKey(); err == nil {
		return append(slices.Clip(w.fromFile), k)
	}
	return w.fromFile
}

func (w *webPush) clusterKey() (*signingKey, error) {
	if k := w.key.Load(); k != nil {
		return k, nil
	}
	b, err := w.secret()
	if err != nil {
		return nil, err
	}
	if b == nil {
		return nil, errors.New("the cluster has no VAPID key yet")
	}
	k, err := keyFromBytes(b)
	if err == nil {
		w.key.Store(k)
	}
	return k, err
}

func (w *webPush) Name() string { return WebPush }

func (w *webPush) Check(token string) error {
	_, err := w.subscriptionOf(token)
	return err
}

func (w *webPush) subscriptionOf(token string) (*subscription, error) {
	s, err := parseSubscription(token)
	if err == nil && !w.allowPrivate && !strings.HasPrefix(s.origin, "https:") {
		return nil, errors.New("endpoint must be https; http is for private networks, with push.allow_private")
	}
	return s, err
}

func (w *webPush) Host(token string) string {
	s, err := parseSubscription(token)
	if err != nil {
		return ""
	}
	_, host, _ := strings.Cut(s.origin, "://")
	return host
}

// Send sets no header Topic: Chrome's service throttles messages that can replace each other.
func (w *webPush) Send(ctx context.Context, token string, _ int64, n *Note) Answer {
	if n.Clear {
		return Answer{Status: Skipped, Reason: "browsers end a subscription whose pushes show nothing"}
	}
	s, err := w.subscriptionOf(token)
	if err != nil {
		return Answer{Status: Suspend, Reason: "the token is invalid: " + err.Error()}
	}
	plain := fit(n, smallRequest, encryptionOverhead, s.form)
	if plain == nil {
		return tooLarge
	}
	body, err := s.encrypt(plain)
	if err != nil {
		return Answer{Status: Failed, Reason: "cannot encrypt for the subscription's keys"}
	}
	keys := w.signingKeys()
	if len(keys) == 0 {
		return Answer{Status: Retry, Reason: "this node cannot read the VAPID key yet"}
	}
	var r outbound.Answer
	for _, k := range keys { // a subscription accepts only the key with which it was made
		if r, err = w.post(ctx, s, k, n, body); r.Status != http.StatusUnauthorized && r.Status != http.StatusForbidden {
			break
		}
	}
	if err != nil && !r.OK() {
		return answerToError(err)
	}
	a := answerToStatus(&r, "", pauses{})
	switch r.Status {
	case http.StatusNotFound, http.StatusGone:
		a.Status = Dead
		return a.withAdvice("the subscription has ended; subscribe again")
	case http.StatusUnauthorized, http.StatusForbidden:
		return a.withAdvice("the service refused the VAPID key; subscribe again with vapid_key, and check push.contact and the node's clock")
	}
	return a
}

// post sends an encrypted message, with the header Authorization of RFC 8292.
func (w *webPush) post(ctx context.Context, s *subscription, k *signingKey, n *Note, body []byte) (outbound.Answer, error) {
	t, err := w.signed.get(k, signer{issuer: w.contact, audience: s.origin}, vapidRenewal, func(now time.Time) jwt.MapClaims {
		return jwt.MapClaims{"aud": s.origin, "sub": w.contact, "exp": now.Add(vapidLifetime).Unix()}
	})
	if err != nil {
		return outbound.Answer{}, err
	}
	return w.client.Post(ctx, s.endpoint, http.Header{
		"Authorization":    {"vapid t=" + t.text + ", k=" + k.public},
		"Content-Encoding": {"aes128gcm"},
		"Content-Type":     {"application/octet-stream"},
		"Ttl":              {strconv.FormatInt(n.seconds(), 10)},
		"Urgency":          {"high"},
	}, body)
}

// form returns the message of Declarative Web Push. Versions of Safari differ in where they read app_badge (WebKit#45798).
func (s *subscription) form(n *Note) any {
	type notification struct {
		Title    string  `json:"title"`
		Body     string  `json:"body"`
		Tag      string  `json:"tag,omitempty"`
		Navigate string  `json:"navigate,omitempty"`
		Silent   bool    `json:"silent,omitempty"`
		AppBadge int     `json:"app_badge"`
		Data     payload `json:"data"`
	}
	data := n.payload()
	return struct {
		WebPush      int          `json:"web_push"`
		AppBadge     int          `json:"app_badge"`
		Notification notification `json:"notification"`
	}{declarative, n.Badge, notification{n.Title, n.Body, n.Tag(), s.linkTo(data.Room), n.IsEdit, n.Badge, data}}
}
