package webhook

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/madang-chat/madang/hooks/outbound"
)

// Target is the address of a receiver and the settings for posting to it.
type Target struct {
	URL          string
	SecretFile   string // "" = requests are not signed
	CAFile       string // certificate authorities to trust (PEM); "" = those of the system
	AllowPrivate bool
	Timeout      time.Duration
	Conns        int           // idle connections to keep open
	Answer       int           // bytes of a response to read; at least 64 KiB
	Dial         outbound.Dial // nil = the operating system's
}

// Endpoint posts to one receiver. It is safe for concurrent use.
type Endpoint struct {
	url    string
	signer *Signer // nil = no signature
	client *outbound.Client
}

// Answer is the response of a receiver.
type Answer = outbound.Answer

// NewEndpoint checks the URL and reads the secrets and the certificate authorities.
func NewEndpoint(t Target) (*Endpoint, error) {
	if err := outbound.CheckURL(t.URL, t.AllowPrivate); err != nil {
		return nil, err
	}
	var signer *Signer
	if t.SecretFile != "" {
		secrets, err := ReadSecrets(t.SecretFile)
		if err != nil {
			return nil, err
		}
		signer = &secrets
	}
	client, err := outbound.NewClient(outbound.Options{
		CAFile: t.CAFile, AllowPrivate: t.AllowPrivate, Timeout: t.Timeout, IdleConns: t.Conns, Answer: t.Answer, Dial: t.Dial,
	})
	if err != nil {
		return nil, err
	}
	return &Endpoint{url: t.URL, signer: signer, client: client}, nil
}

// Close closes idle connections.
func (e *Endpoint) Close() { e.client.Close() }

// Post sends a body under an id and returns the response. It returns an error if there is no response within the
// endpoint's time-out; the text contains neither the URL nor a secret.
//
// Dots in the id become commas, because dots separate the signed parts. Names of rooms and users contain no comma, so
// ids stay unique.
func (e *Endpoint) Post(ctx context.Context, id string, body []byte) (Answer, error) {
	header := http.Header{"Content-Type": {"application/json"}}
	if e.signer != nil {
		e.signer.SetHeaders(header, strings.ReplaceAll(id, ".", ","), body)
	}
	return e.client.Post(ctx, e.url, header, body)
}
