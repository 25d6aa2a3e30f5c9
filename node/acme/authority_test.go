package acme

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	protocol "github.com/mholt/acmez/v3/acme"
)

const (
	day      = 24 * time.Hour
	lifetime = 90 * day
)

// authority follows the rules of boulder, the server of Let's Encrypt:
//
//   - Each account has a bucket of five failed validations, which regains one in 12 minutes.
//     An empty bucket refuses orders.
//   - An order can replace only a certificate of its own account.
//   - The renewal window is 2 % of the lifetime wide, and lies around the end of its second third.
//
// It checks no signatures; the tests against pebble do.
type authority struct {
	t   *testing.T
	url string
	key *ecdsa.PrivateKey

	mu sync.Mutex
	settings
	fullAt      map[string]time.Time // by account: when its bucket is full again
	failed      map[string][]time.Time
	rateLimited int
	requests    map[string][]time.Time // by the first part of the path
	orders      map[string]*mockOrder  // by id
	issued      []*mockOrder
}

// settings are the parts of an authority that a test changes.
type settings struct {
	open      string                                                 // the types of challenge that succeed
	window    func(leaf *x509.Certificate) (start, end time.Time)    // nil = that of boulder
	intercept func(w http.ResponseWriter, kind string) (isDone bool) // nil = none
}

type mockOrder struct {
	account, replaces, status string
	leaf                      *x509.Certificate
	ariID                     string
	issuedAt                  time.Time
}

// newAuthority returns an authority whose URL depends on hasARI, since acmez caches the directory of each URL.
func newAuthority(t *testing.T, hasARI bool, open string) *authority {
	key, _, err := newKey()
	if err != nil {
		t.Fatal(err)
	}
	return &authority{
		t: t, url: fmt.Sprintf("https://ari-%t.invalid", hasARI), key: key, settings: settings{open: open},
		fullAt: map[string]time.Time{}, failed: map[string][]time.Time{}, requests: map[string][]time.Time{},
		orders: map[string]*mockOrder{},
	}
}

// locked runs f while no request does.
func (a *authority) locked(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
}

func (a *authority) check(err error) {
	if err != nil {
		a.t.Error(err)
	}
}

type object = map[string]any

func (a *authority) reply(w http.ResponseWriter, status int, body object) {
	w.Header().Set("Content-Type", "application/json")
	if status >= http.StatusBadRequest {
		w.Header().Set("Content-Type", "application/problem+json")
	}
	w.WriteHeader(status)
	a.check(json.NewEncoder(w).Encode(body))
}

func (a *authority) refuse(w http.ResponseWriter, status int, kind string, retryAfter string) {
	w.Header().Set("Retry-After", retryAfter)
	a.reply(w, status, object{"type": protocol.ProblemTypeNamespace + kind, "status": status})
}

// signedRequest has the fields of all requests, from both parts of their JWS.
type signedRequest struct {
	Kid, Replaces, CSR string
	JWK                struct{ X string }
}

func (a *authority) read(r *http.Request) (request signedRequest) {
	if r.Method != http.MethodPost {
		return request
	}
	var jws struct{ Protected, Payload string }
	a.check(json.NewDecoder(r.Body).Decode(&jws))
	for _, part := range []string{jws.Protected, jws.Payload} {
		if content, err := base64.RawURLEncoding.DecodeString(part); err == nil && part != "" {
			a.check(json.Unmarshal(content, &request))
		}
	}
	return request
}

func (a *authority) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.Header().Set("Replay-Nonce", rand.Text())
	kind, rest, _ := strings.Cut(r.URL.Path[1:], "/")
	a.locked(func() {
		a.requests[kind] = append(a.requests[kind], time.Now())
		if a.intercept == nil || !a.intercept(w, kind) {
			a.serve(w, kind, rest, a.read(r))
		}
	})
	response := w.Result()
	response.Request = r
	return response, nil
}

func (a *authority) serve(w http.ResponseWriter, kind, rest string, request signedRequest) {
	id, challenge, _ := strings.Cut(rest, "/")
	switch kind {
	case "directory":
		directory := object{"newNonce": a.url + "/nonce", "newAccount": a.url + "/account", "newOrder": a.url + "/order"}
		if strings.Contains(a.url, "true") {
			directory["renewalInfo"] = a.url + "/window"
		}
		a.reply(w, http.StatusOK, directory)
	case "account":
		w.Header().Set("Location", a.url+"/account/"+request.JWK.X)
		a.reply(w, http.StatusOK, object{"status": "valid"})
	case "order":
		a.newOrder(w, request)
	case "authz":
		a.authorization(w, id)
	case "challenge":
		a.validate(a.orders[id], challenge)
		a.reply(w, http.StatusOK, object{"type": challenge, "status": "processing"})
	case "finalize":
		a.issue(a.orders[id], request.CSR)
		a.reply(w, http.StatusOK, object{"status": "valid", "certificate": a.url + "/certificate/" + id})
	case "certificate":
		w.Header().Set("Content-Type", "application/pem-certificate-chain")
		a.check(pem.Encode(w, &pem.Block{Type: "CERTIFICATE", Bytes: a.orders[id].leaf.Raw}))
	case "window":
		a.suggest(w, a.find(id).leaf)
	}
}

func (a *authority) find(ariID string) *mockOrder {
	for _, o := range a.issued {
		if o.ariID == ariID {
			return o
		}
	}
	a.t.Errorf("no certificate has the id %q", ariID)
	return a.issued[0]
}

var identifier = object{"type": "dns", "value": "chat.example.com"}

func (a *authority) newOrder(w http.ResponseWriter, request signedRequest) {
	if request.Replaces != "" && a.find(request.Replaces).account != request.Kid {
		a.refuse(w, http.StatusForbidden, "unauthorized", "")
		return
	}
	if wait := time.Until(a.fullAt[request.Kid].Add(-48 * time.Minute)); wait > 0 {
		a.rateLimited++
		a.refuse(w, http.StatusTooManyRequests, "rateLimited", fmt.Sprint(int(wait.Seconds())+1))
		return
	}
	id := fmt.Sprint(len(a.orders))
	a.orders[id] = &mockOrder{account: request.Kid, replaces: request.Replaces, status: "pending"}
	a.reply(w, http.StatusCreated, object{
		"status": "pending", "identifiers": []object{identifier},
		"authorizations": []string{a.url + "/authz/" + id}, "finalize": a.url + "/finalize/" + id,
	})
}

func (a *authority) authorization(w http.ResponseWriter, id string) {
	var challenges []object
	for _, kind := range []string{"http-01", "dns-01", "tls-alpn-01"} {
		challenge := object{"type": kind, "token": "token", "url": a.url + "/challenge/" + id + "/" + kind}
		if a.orders[id].status == "invalid" {
			challenge["error"] = object{"type": protocol.ProblemTypeConnection, "status": 400, "detail": "closed port"}
		}
		challenges = append(challenges, challenge)
	}
	a.reply(w, http.StatusOK, object{"status": a.orders[id].status, "identifier": identifier, "challenges": challenges})
}

func (a *authority) validate(o *mockOrder, challenge string) {
	o.status = "valid"
	if !strings.Contains(a.open, challenge) {
		o.status = "invalid"
		a.failed[o.account] = append(a.failed[o.account], time.Now())
		a.fullAt[o.account] = time.Now().Add(max(time.Until(a.fullAt[o.account]), 0) + 12*time.Minute)
	}
}

func (a *authority) issue(o *mockOrder, encodedCSR string) {
	der, err := base64.RawURLEncoding.DecodeString(encodedCSR)
	a.check(err)
	csr, err := x509.ParseCertificateRequest(der)
	a.check(err)
	o.issuedAt = time.Now()
	der, err = x509.CreateCertificate(rand.Reader, &x509.Certificate{
		SerialNumber: big.NewInt(int64(1000 + len(a.issued))), DNSNames: csr.DNSNames,
		NotBefore: o.issuedAt, NotAfter: o.issuedAt.Add(lifetime),
	}, &x509.Certificate{Subject: pkix.Name{CommonName: "authority"}, SubjectKeyId: []byte{1}}, csr.PublicKey, a.key)
	a.check(err)
	o.leaf, err = x509.ParseCertificate(der)
	a.check(err)
	o.ariID, err = protocol.ARIUniqueIdentifier(o.leaf)
	a.check(err)
	a.issued = append(a.issued, o)
}

func (a *authority) suggest(w http.ResponseWriter, leaf *x509.Certificate) {
	middle := leaf.NotAfter.Add(-lifetime / 3)
	start, end := middle.Add(-lifetime/100), middle.Add(lifetime/100)
	if a.window != nil {
		start, end = a.window(leaf)
	}
	w.Header().Set("Retry-After", "21600")
	a.reply(w, http.StatusOK, object{"suggestedWindow": object{"start": start, "end": end}})
}
