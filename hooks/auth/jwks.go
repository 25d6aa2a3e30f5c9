package auth

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/lru"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/internal/wakeup"
)

const (
	jwksRefresh  = 5 * time.Minute
	jwksRetry    = 5 * time.Second // after a failure, doubled up to jwksRefresh
	jwksTimeout  = 10 * time.Second
	jwksWait     = 3 * time.Second  // how long a token with an unknown key id waits for a refresh
	jwksOnDemand = 10 * time.Second // minimal time between refreshes for unknown key ids
	jwksOld      = 24 * time.Hour   // from this age on a warning says that withdrawn keys still work
	maxJWKS      = 1 << 20
	maxJWKSKeys  = 64
	maxDoubts    = 10_000 // remembered tokens with an unknown key
)

// errNoKeys is returned for a key set without a key that could verify a token.
var errNoKeys = fmt.Errorf("%w: the key set holds no key that can verify a token", ErrBadKey)

// keySet has the latest key set of a JWKS URL. One goroutine fetches it at the start and then every few minutes.
// Readers wait for a fetch only if a key id is unknown, briefly and rarely. If a fetch fails, the last valid set stays
// in use. A file stores it for the next start.
type keySet struct {
	url    string
	caFile string
	dial   outbound.Dial
	file   keySetFile
	client atomic.Pointer[http.Client]
	log    *slog.Logger
	keys   atomic.Pointer[loadedKeys] // nil until the first set is loaded
	demand *rate.Limiter
	wake   chan struct{} // has one slot; a value requests a fetch

	withdrawn chan struct{} // has one slot; a value says that a key has left the set
	skipped   []skippedKey  // of the last fetch; only run uses it

	mu      sync.Mutex
	fetched chan struct{} // closed and replaced after every fetch, also a failed one
	pending bool          // a fetch is requested or running
	failed  error         // error of the last fetch

	former atomic.Pointer[loadedKeys]          // the set before the last withdrawal of a key; nil = none
	begun  atomic.Uint64                       // number of fetches that have begun
	doubts *lru.Map[[sha256.Size]byte, uint64] // value of begun when a token with an unknown key first arrived
}

// loadedKeys is a key set. It is immutable.
type loadedKeys struct {
	byID  map[string][]setKey
	at    time.Time // time of the fetch
	fetch uint64    // number of the fetch; 0 for the set of an earlier run
}

type setKey struct {
	alg    string
	key    any
	signer string // fingerprint of key
}

// hasSigner reports whether the set has the key with this fingerprint. l may be nil.
func (l *loadedKeys) hasSigner(signer string) bool {
	return l.containsFunc(func(k setKey) bool { return k.signer == signer })
}

func (l *loadedKeys) containsFunc(f func(setKey) bool) bool {
	if l == nil {
		return false
	}
	for _, keys := range l.byID {
		if slices.ContainsFunc(keys, f) {
			return true
		}
	}
	return false
}

func newKeySet(cfg JWTConfig, log *slog.Logger) (*keySet, error) {
	u, err := url.Parse(cfg.JWKSURL)
	if err != nil {
		return nil, fmt.Errorf("%w: auth.jwt.jwks_url is not a URL", ErrBadConfig) // err would show the password
	}
	if err := allowedJWKS(u); err != nil {
		return nil, fmt.Errorf("%w: auth.jwt.jwks_url: %w", ErrBadConfig, err)
	}
	s := &keySet{
		url: cfg.JWKSURL, caFile: cfg.JWKSCAFile, dial: cfg.Dial, file: keySetFile{path: cfg.JWKSCache, url: cfg.JWKSURL},
		log:       log.With("jwks_url", u.Scheme+"://"+u.Host+u.Path), // user and query may be secret
		demand:    rate.NewLimiter(rate.Every(jwksOnDemand), 1),
		wake:      make(chan struct{}, 1),
		withdrawn: make(chan struct{}, 1),
		fetched:   make(chan struct{}),
		pending:   true, // run begins with a fetch
		doubts:    lru.New[[sha256.Size]byte, uint64](maxDoubts),
	}
	if err := s.connect(); err != nil {
		return nil, err
	}
	s.restore()
	return s, nil
}

// connect replaces the HTTP client by one that trusts the certificate authorities in caFile.
func (s *keySet) connect() error {
	trust, err := outbound.TLS(s.caFile)
	if err != nil {
		return fmt.Errorf("auth.jwt.jwks_ca_file: %w", err)
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.Proxy = func(r *http.Request) (*url.URL, error) { return outbound.Proxy(r.URL) }
	if s.dial != nil {
		transport.DialContext = s.dial
	}
	transport.TLSClientConfig = trust
	transport.DisableKeepAlives = true
	transport.MaxResponseHeaderBytes = 64 << 10
	s.client.Store(&http.Client{
		Transport: transport,
		Timeout:   jwksTimeout,
		CheckRedirect: func(req *http.Request, via []*http.Request) error {
			if len(via) >= 3 {
				return errors.New("more than 3 redirects")
			}
			return allowedJWKS(req.URL)
		},
	})
	return nil
}

// restore loads the key set that an earlier run stored, if it is from the same URL.
func (s *keySet) restore() {
	body, at, err := s.file.read()
	if err != nil {
		s.log.Warn("cannot use the stored key set; logins by token wait for the issuer", "file", s.file.path, "error", err)
	}
	if body == nil || err != nil {
		return
	}
	keys, _, err := parseKeySet(body)
	if err != nil || len(keys) == 0 {
		s.log.Warn("the stored key set holds no usable key; logins by token wait for the issuer", "file", s.file.path, "error", err)
		return
	}
	s.keys.Store(&loadedKeys{byID: keys, at: at})
}

// ready returns an error with the reason until a key set is loaded.
func (s *keySet) ready() error {
	if s.keys.Load() != nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed == nil {
		return errors.New("the keys of auth.jwt.jwks_url are not loaded yet")
	}
	return fmt.Errorf("the keys of auth.jwt.jwks_url cannot be loaded: %w", s.failed)
}

// allowedJWKS refuses URLs whose response could be changed in transit.
func allowedJWKS(u *url.URL) error {
	switch {
	case u.Host == "":
		return errors.New("it names no host")
	case u.Scheme == "https":
		return nil
	case u.Scheme == "http" && loopback(u.Hostname()):
		return nil
	}
	return errors.New("use https, or http to a loopback address")
}

func loopback(host string) bool {
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && addr.IsLoopback()
}

// run fetches the key set until ctx ends.
func (s *keySet) run(ctx context.Context) {
	retry := backoff.New(jwksRetry, jwksRefresh)
	for {
		next := jwksRefresh
		err := s.fetch(ctx)
		if err != nil && ctx.Err() == nil {
			next = retry.Next()
			s.warn(err, next)
		} else {
			retry.Reset()
		}
		s.done(err)
		timer := time.NewTimer(next)
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case <-timer.C:
		case <-s.wake:
			timer.Stop()
		}
	}
}

// warn logs a failed fetch and its effect on logins.
func (s *keySet) warn(err error, next time.Duration) {
	log := s.log.With("error", err, "retry_in", next)
	switch keys := s.keys.Load(); {
	case keys == nil:
		log.Warn("cannot fetch the key set; logins by token fail until it is loaded")
	case clock.Since(keys.at) > jwksOld:
		log.Warn("cannot fetch the key set; the last one is old, so keys that the issuer has withdrawn are still accepted",
			"fetched_at", keys.at)
	default:
		log.Warn("cannot fetch the key set; the last one stays in force", "fetched_at", keys.at)
	}
}

// done wakes the logins that wait for a fetch.
func (s *keySet) done(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failed = err
	close(s.fetched)
	s.fetched = make(chan struct{})
	s.pending = false
}

// fetch replaces the key set by the current one of the URL. It skips keys that cannot verify a token here.
func (s *keySet) fetch(ctx context.Context) error {
	s.mu.Lock()
	s.pending = true
	number := s.begun.Add(1)
	s.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, jwksTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url, http.NoBody)
	if err != nil {
		return err
	}
	req.Header.Set("Accept", "application/jwk-set+json, application/json")
	resp, err := s.client.Load().Do(req)
	if err != nil {
		if ue := (*url.Error)(nil); errors.As(err, &ue) {
			err = ue.Err // without the URL, which may contain a password
		}
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d", resp.StatusCode)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxJWKS+1))
	if err != nil {
		return err
	}
	if len(body) > maxJWKS {
		return fmt.Errorf("larger than %d bytes", maxJWKS)
	}
	body = textfile.UTF8(body)
	keys, skipped, err := parseKeySet(body)
	if err != nil {
		return err
	}
	s.logSkipped(skipped)
	if len(keys) == 0 {
		return fmt.Errorf("%w; %d were left out", errNoKeys, len(skipped))
	}
	now := clock.Now()
	set := &loadedKeys{byID: keys, at: now, fetch: number}
	old := s.keys.Load()
	hasWithdrawn := old.containsFunc(func(k setKey) bool { return !set.hasSigner(k.signer) })
	if hasWithdrawn {
		s.former.Store(old)
	}
	s.keys.Store(set)
	if hasWithdrawn {
		s.log.Info("a key has left the key set; connections with its tokens are closed")
		wakeup.Send(s.withdrawn)
	}
	if err := s.file.write(body, now); err != nil {
		s.log.Warn("cannot store the key set for the next start", "file", s.file.path, "error", err)
	}
	return nil
}

// logSkipped logs the skipped keys that the last fetch did not have.
func (s *keySet) logSkipped(skipped []skippedKey) {
	skipped = skipped[:min(len(skipped), maxJWKSKeys)]
	for _, k := range skipped {
		if !slices.Contains(s.skipped, k) {
			s.log.Info("a key of the key set is left out, so it verifies no token", "kid", k.id, "reason", k.reason)
		}
	}
	s.skipped = skipped
}

// check reports whether a key of the set verifies a token, and then sets its signer. hasKey is false if the token may
// be from a key that is missing in the set. A token without a key id is tried with all keys of its algorithm. l may be
// nil.
func (l *loadedKeys) check(t *token) (isVerified, hasKey bool) {
	if l == nil {
		return false, false
	}
	for id, candidates := range l.byID {
		for _, k := range candidates {
			if k.alg != t.alg || (t.kid != "" && t.kid != id) {
				continue
			}
			if t.verifiedBy([]any{k.key}) {
				t.signer = k.signer
				return true, true
			}
			hasKey = t.kid != ""
		}
	}
	return false, hasKey
}

// awaitFresh waits up to jwksWait for a set with the key of a token, which the set old is missing. isFresh reports
// whether the fetch of the returned set began after the token first arrived, or after the issuer withdrew its key.
// Only such a set proves that the issuer does not have the key.
func (s *keySet) awaitFresh(ctx context.Context, t *token, old *loadedKeys) (set *loadedKeys, isFresh bool) {
	// Not by key id, or a forged token could get the issuer's next key refused.
	var arrival uint64
	s.doubts.Update(sha256.Sum256(append([]byte(t.signed), t.signature...)), func(first uint64, had bool) uint64 {
		arrival = first
		if !had {
			arrival = s.begun.Load()
		}
		return arrival
	})
	ctx, cancel := context.WithTimeout(ctx, jwksWait)
	defer cancel()
	set = old
	for range 2 { // the first fetch may have begun before the issuer added the key
		mayBeNewer := s.awaitFetch(ctx, set)
		set = s.keys.Load()
		if _, hasKey := set.check(t); hasKey || !mayBeNewer {
			break
		}
	}
	isWithdrawn, _ := s.former.Load().check(t)
	return set, set != nil && (set.fetch > arrival || isWithdrawn)
}

// awaitFetch waits for the running fetch, or starts one if the last is not too recent. It reports whether a fetch has
// ended. It returns at once if a fetch has already replaced the set old.
func (s *keySet) awaitFetch(ctx context.Context, old *loadedKeys) bool {
	s.mu.Lock() // no fetch can end between the comparison and the decision
	if isReplaced := s.keys.Load() != old; isReplaced || (!s.pending && !s.demand.AllowN(clock.Now(), 1)) {
		s.mu.Unlock()
		return isReplaced
	}
	s.wakeLocked()
	fetched := s.fetched
	s.mu.Unlock()

	select {
	case <-fetched:
		return true
	case <-ctx.Done():
		return false
	}
}

// refreshSoon requests a fetch and does not wait for it.
func (s *keySet) refreshSoon() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wakeLocked()
}

// wakeLocked requests a fetch from run, unless one is requested or running; mu must be held.
// A value that is still in the slot has the same effect.
func (s *keySet) wakeLocked() {
	if s.pending {
		return
	}
	s.pending = true
	wakeup.Send(s.wake)
}
