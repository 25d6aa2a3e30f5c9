package provider

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	keys "github.com/golang-jwt/jwt/v5"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/jwt"

	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/internal/textfile"
)

const (
	fcmScope = "https://www.googleapis.com/auth/firebase.messaging"

	accessMargin = 5 * time.Minute  // an access token is replaced this long before it expires
	failurePause = 10 * time.Second // a failure to get one is returned for this long, so that not every push asks again
)

// googleAccount gets the access tokens of a service account.
type googleAccount struct {
	project  string
	config   jwt.Config
	client   *outbound.Client
	current  atomic.Pointer[access]
	fetching chan struct{} // 1-buffered; full while a request for an access token runs
}

// access is the result of a request for an access token.
type access struct {
	bearer  string // "" = the request has failed
	failure Answer
	until   time.Time
}

func readGoogleAccount(app *App, client *outbound.Client) (*googleAccount, error) {
	content, err := textfile.Read(app.KeyFile)
	if err != nil {
		return nil, err
	}
	if err := text.CheckJSON(content); err != nil {
		return nil, fmt.Errorf("%s must be the JSON key of a service account, but %w", app.KeyFile, err)
	}
	var file struct {
		Type     string `json:"type"`
		Project  string `json:"project_id"`
		KeyID    string `json:"private_key_id"`
		Key      string `json:"private_key"`
		Email    string `json:"client_email"`
		TokenURI string `json:"token_uri"`
	}
	if json.Unmarshal(content, &file) != nil ||
		file.Type != "service_account" || file.Project == "" || file.Email == "" {
		return nil, fmt.Errorf("%s must be the JSON key of a service account, not google-services.json; "+
			"Firebase's console generates one under Project settings, Service accounts", app.KeyFile)
	}
	if _, err := keys.ParseRSAPrivateKeyFromPEM([]byte(file.Key)); err != nil {
		return nil, fmt.Errorf("private_key in %s is not an RSA key as PEM; generate a new key, and do not edit its file", app.KeyFile)
	}
	if err := outbound.CheckURL(file.TokenURI, app.AllowPrivate); err != nil {
		return nil, fmt.Errorf("token_uri in %s: %w", app.KeyFile, err)
	}
	return &googleAccount{
		project: file.Project, client: client, fetching: make(chan struct{}, 1),
		config: jwt.Config{Email: file.Email, PrivateKey: []byte(file.Key), PrivateKeyID: file.KeyID, Scopes: []string{fcmScope}, TokenURL: file.TokenURI},
	}, nil
}

// access returns a valid access token other than refused, or a failure. Concurrent callers share one request.
func (g *googleAccount) access(ctx context.Context, refused *access) *access {
	cached := func() *access {
		if a := g.current.Load(); a != nil && a != refused && clock.Now().Before(a.until) {
			return a
		}
		return nil
	}
	if a := cached(); a != nil {
		return a
	}
	select {
	case g.fetching <- struct{}{}:
		defer func() { <-g.fetching }()
	case <-ctx.Done():
		return &access{failure: answerToError(ctx.Err())}
	}
	if a := cached(); a != nil {
		return a
	}
	a := g.fetch(ctx)
	if a.bearer != "" || ctx.Err() == nil { // the end of one caller's time is no failure for the others
		g.current.Store(a)
	}
	return a
}

func (g *googleAccount) fetch(ctx context.Context) *access {
	x := &exchange{ctx: ctx, client: g.client}
	t, err := g.config.TokenSource(context.WithValue(ctx, oauth2.HTTPClient, &http.Client{Transport: x})).Token()
	now := clock.Now()
	if err == nil && t.AccessToken != "" {
		life := time.Hour
		if !t.Expiry.IsZero() {
			life = t.Expiry.Sub(now)
		}
		return &access{bearer: t.AccessToken, until: now.Add(max(life-accessMargin, life/2))}
	}
	failure := answerToStatus(&x.answer, "", fcmPauses)
	switch {
	case x.err != nil:
		failure = answerToError(x.err)
	case failure.Status == Sent:
		failure = Answer{Status: Retry, Reason: "the answer of token_uri has none"}
	case failure.Status == Failed:
		failure = failure.withAdvice("check that the key in key_file was not deleted, and the node's clock")
	}
	failure.Reason = "no access token: " + failure.Reason
	return &access{failure: failure, until: now.Add(failurePause)}
}

// exchange passes the request of package oauth2 to the guarded client. It keeps the outcome, because that package's
// errors quote the response and hide their cause.
type exchange struct {
	ctx    context.Context
	client *outbound.Client
	answer outbound.Answer
	err    error
}

// RoundTrip implements http.RoundTripper.
func (x *exchange) RoundTrip(r *http.Request) (*http.Response, error) {
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	if x.answer, x.err = x.client.Post(x.ctx, r.URL.String(), r.Header.Clone(), body); x.err != nil {
		return nil, x.err
	}
	return &http.Response{StatusCode: x.answer.Status, Header: http.Header{}, Body: io.NopCloser(bytes.NewReader(x.answer.Body))}, nil
}
