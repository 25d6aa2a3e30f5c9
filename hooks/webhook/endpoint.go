package webhook

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/clock"
)

// maxAnswer is how many bytes of a response are read, unless Target.Answer is larger.
const maxAnswer = 64 << 10

// Target is the address of a receiver and the settings for posting to it.
type Target struct {
	URL          string
	SecretFile   string
	CAFile       string // certificate authorities to trust (PEM); "" = those of the system
	AllowPrivate bool
	Timeout      time.Duration
	Conns        int           // idle connections to keep open
	Answer       int           // bytes of a response to read; at least 64 KiB
	Dial         outbound.Dial // nil = the operating system's
}

// Endpoint posts to one receiver. It is safe for concurrent use.
type Endpoint struct {
	url     string
	signer  Signer
	timeout time.Duration
	most    int64
	client  *http.Client
}

// Answer is the response of a receiver. RetryAfter is 0 if the header is missing or invalid.
type Answer struct {
	Status     int
	RetryAfter time.Duration
	Body       []byte // at most Target.Answer bytes
	Cut        bool   // the response was longer
}

// OK reports whether the receiver accepted the request.
func (a *Answer) OK() bool { return a.Status >= 200 && a.Status < 300 }

// NewEndpoint checks the URL and reads the secrets and the certificate authorities.
//
// Requests use the proxy of the environment, unless the receiver may be in a private network. The proxy resolves the
// name of the receiver, so its rules decide which addresses are reached.
func NewEndpoint(t Target) (*Endpoint, error) {
	g, err := checkURL(t.URL, t.AllowPrivate)
	if err != nil {
		return nil, err
	}
	signer, err := ReadSecrets(t.SecretFile)
	if err != nil {
		return nil, err
	}
	trust, err := outbound.TLS(t.CAFile)
	if err != nil {
		return nil, fmt.Errorf("ca_file: %w", err)
	}
	d := &net.Dialer{Timeout: t.Timeout, KeepAlive: 30 * time.Second, Control: g.control}
	proxy, err := proxyFor(t.URL, g)
	if err != nil {
		return nil, err
	}
	if proxy != nil {
		d.Control = nil // it would check the address of the proxy
	}
	dial := d.DialContext
	if t.Dial != nil {
		dial = g.wrap(t.Dial)
	}
	return &Endpoint{
		url: t.URL, signer: signer, timeout: t.Timeout, most: int64(max(t.Answer, maxAnswer)),
		client: &http.Client{
			Transport: &http.Transport{
				Proxy: http.ProxyURL(proxy), DialContext: dial, ForceAttemptHTTP2: true, TLSClientConfig: trust,
				MaxIdleConnsPerHost: max(t.Conns, 1), IdleConnTimeout: 90 * time.Second, MaxResponseHeaderBytes: maxAnswer,
				DisableCompression: true, // the response is read as sent
			},
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}, nil
}

// proxyFor returns the proxy for a receiver, nil for none. An address that the guard refuses gets no proxy, so that the
// guard checks it when it is dialled.
func proxyFor(raw string, g guard) (*url.URL, error) {
	if g.private {
		return nil, nil
	}
	u, err := url.Parse(raw)
	if err != nil {
		return nil, errors.New("the url is invalid") // err would show the password in the URL
	}
	if a, err := netip.ParseAddr(u.Hostname()); err == nil && g.check(a) != nil {
		return nil, nil
	}
	return outbound.Proxy(u)
}

// Close closes idle connections.
func (e *Endpoint) Close() { e.client.CloseIdleConnections() }

// Post sends a body under an id and returns the response. It returns an error if there is no response within the
// endpoint's time-out; the text contains neither the URL nor a secret.
//
// Dots in the id become commas, because dots separate the signed parts. Names of rooms and users contain no comma, so
// ids stay unique.
func (e *Endpoint) Post(ctx context.Context, id string, body []byte) (Answer, error) {
	id = strings.ReplaceAll(id, ".", ",")
	ctx, cancel := context.WithTimeout(ctx, e.timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url, bytes.NewReader(body))
	if err != nil {
		return Answer{}, errors.New("the url is invalid")
	}
	now := clock.Now().Unix()
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "madang")
	req.Header.Set(HeaderID, id)
	req.Header.Set(HeaderTimestamp, strconv.FormatInt(now, 10))
	req.Header.Set(HeaderSignature, e.signer.Sign(id, now, body))
	resp, err := e.client.Do(req)
	if err != nil {
		if u := (*url.Error)(nil); errors.As(err, &u) {
			err = u.Err // without the URL
		}
		if errors.Is(err, context.DeadlineExceeded) {
			return Answer{}, fmt.Errorf("no answer within %v", e.timeout)
		}
		return Answer{}, err
	}
	defer resp.Body.Close()
	a := Answer{Status: resp.StatusCode, RetryAfter: retryAfter(resp.Header.Get("Retry-After"))}
	a.Body, err = io.ReadAll(io.LimitReader(resp.Body, e.most+1))
	if int64(len(a.Body)) > e.most {
		a.Body, a.Cut = a.Body[:e.most], true
	}
	if err != nil && !a.OK() {
		err = nil // the status already explains the failure
	}
	return a, err
}

// retryAfter parses the header Retry-After, in seconds or as a date. It returns 0 for anything else.
func retryAfter(s string) time.Duration {
	s = strings.TrimSpace(s)
	if n, err := strconv.ParseUint(s, 10, 31); err == nil {
		return time.Duration(n) * time.Second
	}
	if t, err := http.ParseTime(s); err == nil {
		return max(clock.Until(t), 0)
	}
	return 0
}
