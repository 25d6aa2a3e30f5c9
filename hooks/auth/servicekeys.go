package auth

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/protocol/identity"
	"github.com/madang-chat/madang/storage/command"
)

// Scope is a set of rights of a service key.
type Scope = identity.Scope

// The scopes, which package identity explains.
const (
	ScopeAdmin      = identity.ScopeAdmin
	ScopeSendAs     = identity.ScopeSendAs
	ScopeUsers      = identity.ScopeUsers
	ScopeRooms      = identity.ScopeRooms
	ScopeModerate   = identity.ScopeModerate
	ScopeBroadcast  = identity.ScopeBroadcast
	ScopeRead       = identity.ScopeRead
	ScopeNamespaces = identity.ScopeNamespaces
)

// ParseScopes parses names separated by commas. At least one is required.
func ParseScopes(text string) (s Scope, err error) {
	for name := range strings.SplitSeq(text, ",") {
		i := slices.Index(identity.ScopeNames, name)
		if i < 0 {
			return 0, fmt.Errorf("%w: there is no scope %.40q; there are %s", ErrBadConfig, name, strings.Join(identity.ScopeNames, " "))
		}
		s |= 1 << i
	}
	return s, nil
}

const (
	serviceKeyPrefix = "mdk_"
	serviceKeyBytes  = 32
	servicePrefix    = command.ServicePrefix
	maxServiceName   = 40
	maxServiceFile   = 1 << 20
	maxServiceKeys   = 1000
)

// AllNamespaces is the namespace of a key that serves them all.
const AllNamespaces = "*"

// serviceKey is one line of the file.
type serviceKey struct {
	name, namespace string
	scopes          Scope
	sum             [sha256.Size]byte
}

// NewServiceKey returns a new random key, and the line of auth.service_keys_file that admits it. The key itself is not
// stored anywhere. The error is ErrBadName or ErrBadConfig.
func NewServiceKey(name, namespace string, scopes Scope) (key, line string, err error) {
	raw := make([]byte, serviceKeyBytes)
	rand.Read(raw) // never fails
	key = serviceKeyPrefix + base64.RawURLEncoding.EncodeToString(raw)
	sum := sha256.Sum256([]byte(key))
	line = fmt.Sprintf("%s %s %s %s", name, namespace, scopes, hex.EncodeToString(sum[:]))
	_, err = parseServiceKey(line)
	return key, line, err
}

// parseServiceKey parses "name namespace scope,scope sha256".
func parseServiceKey(line string) (k serviceKey, err error) {
	f := strings.Fields(line)
	if len(f) != 4 {
		return k, fmt.Errorf("%w: a line must have the form: name namespace scope,scope sha256", ErrBadConfig)
	}
	k.name, k.namespace = f[0], f[1]
	if !ValidUser(k.name) || len(k.name) > maxServiceName || k.name == TokenUser {
		return k, fmt.Errorf("%w: a service name must be 1-%d of A-Z a-z 0-9 . _ : @ | = -", ErrBadName, maxServiceName)
	}
	if !ValidNamespace(k.namespace) && k.namespace != AllNamespaces {
		return k, fmt.Errorf("%w: a namespace must be 1-%d of A-Z a-z 0-9 . _ : -, or * for all", ErrBadName, maxNamespace)
	}
	if k.scopes, err = ParseScopes(f[2]); err != nil {
		return k, err
	}
	if k.scopes&ScopeNamespaces != 0 && k.namespace != AllNamespaces && k.namespace != defaultNamespace {
		return k, fmt.Errorf("%w: the scope namespaces needs the namespace * or %s", ErrBadConfig, defaultNamespace)
	}
	sum, err := hex.DecodeString(f[3])
	if err != nil || len(sum) != len(k.sum) {
		return k, fmt.Errorf("%w: the last field is the SHA-256 of the key in hex, as `madang token service` prints it", ErrBadKey)
	}
	copy(k.sum[:], sum)
	return k, nil
}

// loadServiceKeys reads a file with one service key per line. It skips blank lines and lines that begin with #. The
// error names the file and line of every fault, and quotes no line.
func loadServiceKeys(path string) ([]serviceKey, error) {
	data, err := readLimited(path, maxServiceFile)
	if err != nil {
		return nil, err
	}
	data = textfile.UTF8(data)
	var keys []serviceKey
	var faults []error
	n := 0
	for line := range strings.Lines(string(data)) {
		n++
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		k, err := parseServiceKey(line)
		switch {
		case err != nil:
		case slices.ContainsFunc(keys, func(o serviceKey) bool { return o.sum == k.sum }):
			err = fmt.Errorf("%w: the key is on an earlier line already", ErrBadKey)
		case len(keys) == maxServiceKeys:
			err = fmt.Errorf("%w: more than %d keys", ErrBadConfig, maxServiceKeys)
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("%s:%d: %w", path, n, err))
			if len(faults) == 10 {
				break
			}
			continue
		}
		keys = append(keys, k)
	}
	return keys, errors.Join(faults...)
}

// ServiceKeys calls yield for each key, in the order of the file.
func (c *Chain) ServiceKeys(yield func(name, namespace string, scopes Scope)) {
	for _, k := range c.files.Load().services {
		yield(k.name, k.namespace, k.scopes)
	}
}

// looksLikeServiceKey reports whether a token has the prefix of a service key.
func looksLikeServiceKey(s string) bool { return strings.HasPrefix(s, serviceKeyPrefix) }

// service returns the identity of a service key. It always compares all keys of the file, so that the time reveals
// nothing.
func (c *Chain) service(key string) (Identity, error) {
	sum := sha256.Sum256([]byte(key))
	id, err := c.serviceOf(sum, c.cfg.DefaultNamespace)
	if err != nil {
		return Identity{}, err
	}
	return c.begin(id)
}

// serviceOf returns the identity of a key. A key for all namespaces acts in ns.
func (c *Chain) serviceOf(sum [sha256.Size]byte, ns string) (Identity, error) {
	var found *serviceKey
	keys := c.files.Load().services
	for i := range keys {
		if subtle.ConstantTimeCompare(keys[i].sum[:], sum[:]) == 1 {
			found = &keys[i]
		}
	}
	if found == nil {
		return Identity{}, unauthenticated("the service key is not known here")
	}
	if found.namespace != AllNamespaces {
		ns = found.namespace
	}
	return Identity{
		Namespace: ns, User: servicePrefix + found.name, Name: found.name, Service: true, Scopes: found.scopes,
		Admin: found.scopes&ScopeAdmin != 0, Auditor: found.scopes&ScopeRead != 0, Method: MethodService,
		TokenID: hex.EncodeToString(sum[:]), OfAll: found.namespace == AllNamespaces,
	}, nil
}

// recheckService returns the current rights of the key of an open connection.
func (c *Chain) recheckService(id Identity) (Identity, error) {
	if id.Home != nil {
		home := *id.Home
		home.Expires = id.Expires
		home, err := c.Recheck(home)
		if err == nil && !IsOperator(home) {
			err = refuse(CodeForbidden, "you are no longer an admin of the default namespace")
		}
		return id, err
	}
	var sum [sha256.Size]byte
	if _, err := hex.Decode(sum[:], []byte(id.TokenID)); err != nil {
		return Identity{}, errUserGone()
	}
	now, err := c.serviceOf(sum, id.Namespace)
	if err != nil {
		return Identity{}, err
	}
	if now.Namespace != id.Namespace {
		return Identity{}, unauthenticated("the service key now belongs to another namespace")
	}
	now.Device = id.Device
	return now, nil
}

// recheckAs returns the current rights of a user for whom a key acts. These are the key's scopes. It refuses if the key
// may no longer act for users.
func (c *Chain) recheckAs(id Identity) (Identity, error) {
	key, err := c.recheckService(Identity{Namespace: id.Namespace, TokenID: id.Key})
	if err != nil {
		return Identity{}, err
	}
	if !key.May(ScopeSendAs) {
		return Identity{}, unauthenticated("the service key may not act as a user any more")
	}
	id.Scopes = key.Scopes
	return id, nil
}

// operatorIn returns the identity with which an admin of the default namespace acts in a tenant. It is that of a key,
// because the tenant may have a user of the same name.
func operatorIn(home Identity, ns string) Identity {
	return Identity{
		Namespace: ns, User: servicePrefix + home.User, Name: home.Name, Service: true, OfAll: true, Admin: true,
		Scopes: ScopeAdmin, Method: MethodService, Expires: home.Expires, IsOperatorCall: home.IsOperatorCall, Home: &home,
	}
}

// resumeIn returns the identity behind a link or token that home has made in a tenant, if home is still an operator.
func (c *Chain) resumeIn(home Identity, ns string) (Identity, error) {
	if !IsOperator(home) {
		return Identity{}, unauthenticated("the maker of this link is no longer an admin of the default namespace")
	}
	return c.begin(operatorIn(home, ns))
}

// In returns the identity of a service key or the operator in the namespace that a request names. The error is a
// *Refusal.
func (c *Chain) In(ctx context.Context, id Identity, ns string) (Identity, error) {
	switch {
	case !ValidNamespace(ns):
		title := fmt.Sprintf("a namespace must be 1-%d of A-Z a-z 0-9 . _ : -", maxNamespace)
		return Identity{}, refuse(CodeBadPayload, title)
	case ns == id.Namespace:
		return id, nil
	case !id.Service && IsOperator(id):
		id = operatorIn(id, ns)
	case !id.Service || !id.OfAll:
		return Identity{}, refuse(CodeForbidden,
			"only an admin of the default namespace or a service key for all namespaces (*) can choose another namespace")
	}
	id.Namespace = ns
	id, err := c.begin(id)
	if err != nil {
		return Identity{}, err
	}
	if refusal := c.refuseUncreated(ctx, ns); refusal != nil {
		return Identity{}, refusal
	}
	return id, nil
}

// As returns the identity of a user for whom a service key acts. The login is "user" or "ns/user", in the namespace in
// which the key acts. The user's roles do not apply, and reading requires the key's scope. The error is a *Refusal.
func (c *Chain) As(id Identity, login string) (Identity, error) {
	if !id.Service || id.Home != nil || !id.May(ScopeSendAs) {
		return Identity{}, refuse(CodeForbidden, "a service key needs the scope send_as to act as a user")
	}
	ns, user, err := SplitLogin(login, id.Namespace)
	switch {
	case err != nil:
		return Identity{}, refuse(CodeBadPayload, "the user to act as: "+err.Error())
	case ns != id.Namespace && id.OfAll:
		return Identity{}, refuse(CodeForbidden, "the user is in another namespace; name it in the header Madang-Namespace")
	case ns != id.Namespace:
		return Identity{}, refuse(CodeForbidden, "the service key belongs to another namespace")
	}
	return c.now(Identity{Namespace: ns, User: user, Scopes: id.Scopes, By: id.User, Key: id.TokenID, Method: MethodService})
}
