package auth

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// CheckToken returns the identity of a token of another issuer, or explains to an operator why a node refuses it. It needs no
// store, and so knows nothing of logouts and deleted users.
func CheckToken(ctx context.Context, cfg Config, s string) (Identity, error) {
	if t, _ := parseToken(s); t.kid == brokerKeyID || looksLikeServiceKey(s) {
		return Identity{}, errors.New("this is a service key or a token of the broker itself; ask a node with GET /api/v1/whoami")
	}
	c, err := New(ctx, cfg)
	if err != nil {
		return Identity{}, err
	}
	defer c.Close()
	if c.jwks != nil {
		waiting, cancel := context.WithTimeout(ctx, jwksTimeout+time.Second)
		defer cancel()
		c.jwks.awaitFetch(waiting, nil)
	}
	id, err := c.verifyToken(ctx, s)
	if err == nil {
		return id, nil
	}
	switch refusal := AsRefusal(err); {
	case refusal.Code == CodeNoQuorum && c.KeysReady() != nil:
		return Identity{}, c.KeysReady()
	case refusal.Hint != "":
		return Identity{}, fmt.Errorf("%s: %s", refusal.Title, refusal.Hint)
	default:
		return Identity{}, errors.New(refusal.Title)
	}
}

// DecodeToken returns the header and the claims of a token without verifying it. They are nil if they are no JSON objects.
func DecodeToken(s string) (header, claims map[string]any) {
	parts := append(strings.SplitN(s, ".", 3), "")
	return decodeObject(parts[0]), decodeObject(parts[1])
}
