package provider

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/hooks/outbound"
)

// The names of the services. WebPush is also the name of its provider.
const (
	WebPush = "webpush"
	FCM     = "fcm"
	APNs    = "apns"
)

// AllNamespaces is the namespace of an App that serves them all. A namespace's own App of that name takes precedence.
const AllNamespaces = "*"

// Config describes the providers of a node.
type Config struct {
	// Web Push serves all namespaces.
	Contact      string                 // "" = Web Push is off
	VAPIDKeyFile string                 // "" = the key is Secret
	Secret       func() ([]byte, error) // returns the cluster's key from NewSecret, or nil before it is stored
	CAFile       string
	AllowPrivate bool

	Apps []App
	Dial outbound.Dial // nil = the operating system's
}

// App is the account of one app at FCM or APNs. It serves one namespace, or with AllNamespaces every one.
type App struct {
	Name, Service, Namespace string
	KeyFile                  string
	KeyID, TeamID, Topic     string // APNs
	Sandbox                  bool   // APNs
	AppDisplays              bool   // FCM: the app shows the notification, not the system
	URL                      string // "" = the service's
	CAFile                   string
	AllowPrivate             bool
}

// Set has the providers of one configuration. It is safe for concurrent use.
type Set struct {
	webPush     *webPush // nil = off
	byNamespace map[string][]Provider
	services    map[Provider]string
	clients     []*outbound.Client
	windows     windows
	signed      *signedTokens
}

// Open reads the keys and returns the providers. Its error joins one for each provider, which names the key of the
// configuration and never shows the content of a file. previous is the set that a reload replaces, or nil; its signed tokens stay in use.
func Open(c Config, previous *Set) (*Set, error) {
	s := &Set{byNamespace: map[string][]Provider{}, windows: windows{byHost: map[windowKey]*Window{}}, signed: newSignedTokens()}
	s.services = map[Provider]string{}
	if previous != nil {
		s.signed = previous.signed
	}
	var errs []error
	if c.Contact != "" {
		if err := s.openWebPush(&c); err != nil {
			errs = append(errs, fmt.Errorf("push.%w", err))
		}
	}
	for i := range c.Apps {
		app := &c.Apps[i]
		p, err := s.openApp(app, c.Dial)
		if err != nil {
			errs = append(errs, fmt.Errorf("push.providers[%d].%w", i, err))
			continue
		}
		s.byNamespace[app.Namespace] = append(s.byNamespace[app.Namespace], p)
		s.services[p] = app.Service
		if app.Service == APNs && app.Sandbox {
			s.services[p] = "apns-sandbox"
		}
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return s, nil
}

// Connections to one host. Without a limit, each request that finds no open connection dials its own.
const (
	appConns     = 4  // HTTP/2
	webPushConns = 32 // some hosts have only HTTP/1.1
)

// openApp gives each app a client of its own, because APNs binds a connection to one key.
func (s *Set) openApp(app *App, dial outbound.Dial) (Provider, error) {
	client, err := s.newClient(outbound.Options{
		CAFile: app.CAFile, AllowPrivate: app.AllowPrivate, Dial: dial, MaxConns: appConns,
		IdleTime: time.Hour, // Apple asks for connections that stay open
	})
	if err != nil {
		return nil, err
	}
	switch app.Service {
	case FCM:
		return openFCM(app, client)
	case APNs:
		return openAPNs(app, client, s.signed)
	}
	return nil, fmt.Errorf("service: must be %s or %s", FCM, APNs)
}

func (s *Set) newClient(o outbound.Options) (*outbound.Client, error) {
	o.Timeout, o.IdleConns = Timeout, o.MaxConns
	client, err := outbound.NewClient(o)
	if err == nil {
		s.clients = append(s.clients, client)
	}
	return client, err
}

// address returns the app's URL without a final slash, and its host.
func (app *App) address(standard string) (base, host string, err error) {
	base = strings.TrimSuffix(cmp.Or(app.URL, standard), "/")
	if err := outbound.CheckURL(base, app.AllowPrivate); err != nil {
		return "", "", fmt.Errorf("url: %w", err)
	}
	u, _ := url.Parse(base) // CheckURL has parsed it
	return base, u.Host, nil
}

// Find returns the provider with that name in a namespace, or nil.
func (s *Set) Find(namespace, name string) Provider {
	if name == WebPush && s.webPush != nil {
		return s.webPush
	}
	for _, of := range [...]string{namespace, AllNamespaces} {
		for _, p := range s.byNamespace[of] {
			if p.Name() == name {
				return p
			}
		}
	}
	return nil
}

// Names returns the sorted names of the providers of a namespace.
func (s *Set) Names(namespace string) []string {
	names := []string{}
	if s.webPush != nil {
		names = append(names, WebPush)
	}
	names = slices.AppendSeq(names, maps.Keys(s.Services(namespace)))
	slices.Sort(names)
	return names
}

// Services returns the service of each provider of a namespace, apart from Web Push. Apple's sandbox counts as a service of
// its own, because it has other tokens.
func (s *Set) Services(namespace string) map[string]string {
	services := map[string]string{}
	for _, p := range slices.Concat(s.byNamespace[AllNamespaces], s.byNamespace[namespace]) {
		services[p.Name()] = s.services[p]
	}
	return services
}

// AllNames returns the sorted names of the providers of all namespaces.
func (s *Set) AllNames() []string {
	names := s.Names("")
	for namespace := range s.byNamespace {
		names = append(names, s.Names(namespace)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Empty reports whether no provider is configured.
func (s *Set) Empty() bool { return s.webPush == nil && len(s.byNamespace) == 0 }

// VAPIDKey returns the public key with which browsers subscribe, in base64url. It is "" if Web Push is off.
func (s *Set) VAPIDKey() (string, error) {
	if s.webPush == nil {
		return "", nil
	}
	k, err := s.webPush.signingKey()
	if err != nil {
		return "", err
	}
	return k.public, nil
}

// Window returns the window for the host of a token.
func (s *Set) Window(p Provider, token string) *Window {
	return s.windows.get(windowKey{p, p.Host(token)})
}

// Close closes idle connections. Requests in flight continue.
func (s *Set) Close() {
	for _, c := range s.clients {
		c.Close()
	}
}
