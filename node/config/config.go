// Package config contains the configuration of a node: its keys, the sources of their values, and the validation.
//
// A value comes from the first of these sources that has one: a flag (--set and its short forms), the environment
// (MADANG_LISTENERS__MQTT__BIND), the file, the defaults of --dev, the built-in default. Every key is one row of the
// table in keys.go. The strict check of the file, the help, the output of `madang config` and
// docs/reference/configuration.md are generated from that row.
//
// Load reads the values. Validate refuses a configuration with which this build cannot or must not run. CheckFiles
// checks the files that the configuration names. Every error names the flag, variable or line to change, and matches
// ErrInvalid.
package config

import (
	"time"

	"github.com/madang-chat/madang/protocol/limit"
)

//go:generate go test -run TestMarkdown -update .

// Config is a complete configuration. It does not change after Load, so it is safe for concurrent use.
type Config struct {
	Dev    bool // --dev was given
	IsCopy bool // see ForCopy

	Node      Node
	Listeners Listeners
	ACME      ACME
	Cluster   Cluster
	Auth      Auth
	Limits    limit.Limits
	Rooms     Rooms
	Plain     Plain
	Search    Search
	Files     Files
	Backup    Backup
	Log       Log
	Hooks     Hooks
	Push      Push
	Mail      Mail
	Alerts    Alerts
	Webhooks  []Webhook // only in the file; not part of the key table
	Support   []Desk    // likewise

	sources   map[string]Source // source of each value by key; absent = the built-in default
	hookLines []int             // line in the file at which each of Webhooks starts
	misread   []string          // warnings about lines of the file
}

// Plain configures the delivery of plain topics.
type Plain struct {
	Overlap string // "once" or "each"
}

// Search configures the search in messages.
type Search struct {
	Enabled bool // this node keeps a search index
}

// Node configures the identity of the node and the location of its data.
type Node struct {
	Name    string
	Role    string // "voter" or "replica"
	Zone    string
	DataDir string
	PidFile string
	IOUring bool // send to many clients with one system call, where the kernel supports it

	EraseWithin time.Duration // 0 = twice Cluster.LogAge
	AcceptRisks []string      // values of Risk
}

// Listener configures one port.
type Listener struct {
	Bind           string // host:port; "" = closed
	CertFile       string // together with KeyFile it enables TLS
	KeyFile        string
	ProxyProtocol  bool     // every connection starts with a PROXY protocol v2 header from a trusted proxy
	TrustedProxies []string // addresses and networks of proxies whose information about the client's address is used

	hasACME bool
}

// TLS reports whether the listener uses TLS.
func (l *Listener) TLS() bool { return l.CertFile != "" || l.hasACME }

// HasACME reports whether the listener has the certificate of acme.domain.
func (l *Listener) HasACME() bool { return l.hasACME }

// Listeners configures all ports for clients and operators.
type Listeners struct {
	MQTT  Listener
	MQTTS Listener // opened only if it has a certificate
	Web   Web
	Ops   Ops

	Advertise Advertise
}

// Advertise contains the addresses under which clients reach the listeners. Each is a host:port or a URL; "" = the
// bind address.
type Advertise struct{ MQTT, MQTTS, Web string }

// Web configures the listener for WebSocket and the HTTP API.
type Web struct {
	Listener
	Origins []string // allowed origins besides the same origin: https://a.example, https://*.a.example, localhost, *
	Pages   bool     // serve the chat page

	Compression string // the WebSocket clients that may use permessage-deflate: auto, all or off
}

// Ops configures the listener for health, metrics and profiles.
type Ops struct {
	Listener
	TokenFile    string // file with the bearer token that callers need
	ClientCAFile string // file with the authority for the client certificates that callers need
}

// Cluster configures how nodes reach and authenticate each other.
type Cluster struct {
	Bind              string
	Advertise         string
	BootstrapExpect   int
	Join              []string
	SecretFile        string
	OtherSecretFile   string // accepted from other nodes, never used to sign
	CertFile          string
	KeyFile           string
	CAFile            string
	SnapshotThreshold int
	TrailingLogs      int
	LogAge            time.Duration
	Heartbeat         time.Duration
}

// HasPeers reports whether the cluster has several nodes, so that the node needs a port for them.
func (c *Cluster) HasPeers() bool { return c.BootstrapExpect > 1 || len(c.Join) > 0 }

// Reached returns the host:port under which other nodes reach this node.
func (c *Cluster) Reached() string {
	if c.Advertise != "" {
		return c.Advertise
	}
	return c.Bind
}

// Auth configures logins and rights.
type Auth struct {
	Trust             bool // accept any user name with any password
	TrustNetwork      bool // trust everyone who can reach the ports
	Guest             string
	Admins            []string
	Auditors          []string
	UsersFile         string
	ServiceKeysFile   string
	Register          string // "open", "token" or "closed"
	MinPasswordLength int
	OwnAttributes     []string
	BackendOnly       []string
	Namespaces        string // "any" or "created"
	JWT               JWT
	OIDC              OIDC
	HTTP              AuthHTTP
	LoginTTL          time.Duration
	RenewalTTL        time.Duration
	GuestTTL          time.Duration
	HashConcurrency   int
	BackOff           bool
	ACLFile           string
	PlainTopics       []string

	hasHook bool
}

// HasHook reports whether a login hook checks passwords: that of the program that embeds the node, or auth.http.
func (a *Auth) HasHook() bool { return a.hasHook || a.HTTP.URL != "" }

// Configured reports whether the node has a login method that checks a credential.
func (a *Auth) Configured() bool {
	hasIssuer := a.JWT.Configured() || a.OIDC.Issuer != ""
	return !a.Trust && (a.UsersFile != "" || a.ServiceKeysFile != "" || a.Register == "open" || hasIssuer || a.HasHook())
}

// JWT configures how tokens are verified and, with a shared secret, signed.
type JWT struct {
	HMACSecretFile         string
	HMACPreviousSecretFile string
	PublicKeyFile          string
	JWKSURL                string
	JWKSCAFile             string
	Issuer                 string
	Audience               string
	RequiredClaims         []string // NAME=VALUE
	RefuseAnonymous        bool
	UserClaim              string
	NameClaims             []string
	PictureClaim           string
	RolesClaim             string
}

// Configured reports whether the node can verify tokens.
func (j *JWT) Configured() bool {
	return j.HMACSecretFile != "" || j.PublicKeyFile != "" || j.JWKSURL != ""
}

// hasExternalIssuer reports whether the issuer may sign tokens for other services too. A secret without an issuer's
// name is that of the app's own backend, whose tokens from the SDKs have no audience.
func (j *JWT) hasExternalIssuer() bool {
	return j.PublicKeyFile != "" || j.JWKSURL != "" || j.Issuer != ""
}

// Rooms contains the defaults for rooms.
type Rooms struct {
	AutoCreate string // "off", "private" or "public"
	Guest      string // "none" or "read"
	Members    int
	Retention  Retention
	Grace      time.Duration
	LiveTTL    time.Duration
	TypingTTL  time.Duration
}

// Retention limits how much of a room's log is kept. 0 = no such limit.
type Retention struct {
	Age   time.Duration
	Count int
	Bytes int64
}

// Log configures the log output of the node.
type Log struct {
	Level  string
	Format string
}
