package config

import (
	"slices"
	"strings"
	"time"
)

// Key is one configuration key with all its properties.
type Key struct {
	Name    string   // as written in the file, with dots between the levels
	Default string   // as written in the file; "" = empty
	Dev     *string  // default with --dev, if it differs
	OneOf   []string // all valid values; nil = no fixed set
	Doc     string   // one or two sentences for help and documentation
	Reload  bool     // takes effect on SIGHUP; otherwise after a restart
	Min     int64    // smallest valid number
	Over    string   // for a limit: what happens above it; "" = it refuses nothing
	Shown   string   // for a limit: where the CONNACK contains it for v5 clients; "" = nowhere

	deletes bool // data beyond this age or size is deleted, so the unit must be unmistakable

	field func(*Config) any // returns a pointer to the value in a Config; its type determines how the text is parsed
}

// Env returns the name of the environment variable for the key.
func (k *Key) Env() string {
	return envPrefix + strings.ToUpper(strings.ReplaceAll(k.Name, ".", "__"))
}

// Number returns the value of a limit in c as a number for metrics. Durations are in seconds.
func (k *Key) Number(c *Config) float64 {
	switch v := k.field(c).(type) {
	case *int:
		return float64(*v)
	case *int64:
		return float64(*v)
	case *time.Duration:
		return v.Seconds()
	}
	return 0
}

// Section returns the part of the name before its first dot.
func (k *Key) Section() string {
	s, _, _ := strings.Cut(k.Name, ".")
	return s
}

// Keys returns all keys in the order of the documentation. The caller must not change them.
func Keys() []*Key { return table }

// Lookup returns the key with that name, or nil.
func Lookup(name string) *Key { return byName[name] }

const envPrefix = "MADANG_"

var byName = make(map[string]*Key, len(table))

func init() {
	for _, k := range table {
		byName[k.Name] = k
	}
}

var table = func() []*Key {
	keys := []*Key{
		{
			Name: "node.name", field: func(c *Config) any { return &c.Node.Name },
			Doc: "Name of this node, which is its id in the cluster. Empty = the host name.",
		},
		{
			Name: "node.role", Default: "voter", OneOf: []string{"voter", "replica"},
			field: func(c *Config) any { return &c.Node.Role },
			Doc:   "Voters commit messages. Replicas only serve clients.",
		},
		{
			Name: "node.zone", field: func(c *Config) any { return &c.Node.Zone },
			Doc: "Location of the node, such as a data centre. Clients that name a zone get its nodes first.",
		},
		{
			Name: "node.data_dir", Default: "/var/lib/madang", Dev: new("./madang-data"),
			field: func(c *Config) any { return &c.Node.DataDir },
			Doc:   "Directory of the node's data (flag --data-dir).",
		},
		{
			Name: "node.erase_within", Default: "0", field: func(c *Config) any { return &c.Node.EraseWithin },
			Doc: "Time within which erased data leaves the disk. A longer time rewrites the store less often. 0 = twice cluster.log_age, the least.",
		},
		{
			Name: "node.pid_file", field: func(c *Config) any { return &c.Node.PidFile },
			Doc: "File that holds the process id while the node runs (flag --pid-file).",
		},
		{
			Name: "node.io_uring", Default: "true", field: func(c *Config) any { return &c.Node.IOUring },
			Doc: "Send to up to 32 clients with one system call (io_uring, Linux 5.17 and later).",
		},
		{
			Name: acceptRisksKey, Reload: true, field: func(c *Config) any { return &c.Node.AcceptRisks },
			Doc: "[Risks](#risks) with which the node may start, such as `clear_passwords`. --dev accepts all.",
		},
	}
	keys = append(keys, listenerKeys("mqtt", "127.0.0.1:1883", "MQTT over TCP",
		func(c *Config) *Listener { return &c.Listeners.MQTT })...)
	keys = append(keys, advertiseKey("mqtt", func(a *Advertise) *string { return &a.MQTT }))
	keys = append(keys, listenerKeys("mqtts", "127.0.0.1:8883", "MQTT over TLS, opened only with a cert_file or acme.domain",
		func(c *Config) *Listener { return &c.Listeners.MQTTS })...)
	keys = append(keys, advertiseKey("mqtts", func(a *Advertise) *string { return &a.MQTTS }))
	keys = append(keys, listenerKeys("web", "127.0.0.1:8080", "HTTP API and MQTT over WebSocket (/mqtt)",
		func(c *Config) *Listener { return &c.Listeners.Web.Listener })...)
	keys = append(keys, advertiseKey("web", func(a *Advertise) *string { return &a.Web }), &Key{
		Name: "listeners.web.origins", Dev: new("localhost"),
		field: func(c *Config) any { return &c.Listeners.Web.Origins },
		Doc: "Web origins that may connect besides the same origin, such as https://chat.example.com. " +
			"`https://*.example.com` = all its subdomains with that scheme and port, `localhost` = any port of " +
			"this machine, `*` = every origin.",
	}, &Key{
		Name: "listeners.web.compression", Default: "auto", OneOf: []string{"auto", "all", "off"},
		field: func(c *Config) any { return &c.Listeners.Web.Compression },
		Doc: "WebSocket clients that may use permessage-deflate. `auto` = all except Safari and Apple's apps, " +
			"whose WebSocket has failed with this extension in several releases.",
	}, &Key{
		Name: "listeners.web.pages", Default: "false", Dev: new("true"), field: func(c *Config) any { return &c.Listeners.Web.Pages },
		Doc: "Serve the chat page (/chat/), the console (/console/), " +
			"the widget and inbox of support desks (/support/), and the client library for browsers (/lib/).",
	})
	keys = append(keys, listenerKeys("ops", "127.0.0.1:8081", "health, metrics and profiles",
		func(c *Config) *Listener { return &c.Listeners.Ops.Listener })...)
	keys = append(keys, &Key{
		Name: "listeners.ops.token_file", field: func(c *Config) any { return &c.Listeners.Ops.TokenFile },
		Doc: "File with the bearer tokens that requests may use, one in each line. Changes apply in 30 s. Empty = no token.",
	}, &Key{
		Name: "listeners.ops.client_ca_file", field: func(c *Config) any { return &c.Listeners.Ops.ClientCAFile },
		Doc: "Certificates (PEM) of the authorities whose client certificates are accepted. Changes apply in 30 s. " +
			"Empty = no client certificate is needed.",
	})
	keys = append(keys, acmeKeys()...)
	keys = append(keys, restKeys()...)
	afterJWT := slices.IndexFunc(keys, func(k *Key) bool { return k.Name == "auth.login_ttl" })
	keys = slices.Insert(keys, afterJWT, slices.Concat(authOIDCKeys(), authHTTPKeys())...)
	keys = append(keys, hookKeys()...)
	keys = append(keys, fileKeys()...)
	keys = append(keys, backupKeys()...)
	keys = append(keys, pushKeys()...)
	keys = append(keys, mailKeys()...)
	keys = append(keys, alertKeys()...)
	return append(keys, limitKeys()...)
}()

// listenerKeys returns the keys that every listener has.
func listenerKeys(name, bind, what string, l func(*Config) *Listener) []*Key {
	p := "listeners." + name + "."
	return []*Key{
		{
			Name: p + "bind", Default: bind, field: func(c *Config) any { return &l(c).Bind },
			Doc: "Address for " + what + ".",
		},
		{
			Name: p + "cert_file", field: func(c *Config) any { return &l(c).CertFile },
			Doc: "Certificate chain (PEM). It switches TLS on.",
		},
		{
			Name: p + "key_file", field: func(c *Config) any { return &l(c).KeyFile },
			Doc: "Private key (PEM) of the certificate.",
		},
		{
			Name: p + "proxy_protocol", Default: "false", field: func(c *Config) any { return &l(c).ProxyProtocol },
			Doc: "Expect a PROXY header with the client's address from trusted proxies.",
		},
		{
			Name: p + "trusted_proxies", field: func(c *Config) any { return &l(c).TrustedProxies },
			Doc: "Addresses and networks (10.0.0.0/8) of proxies that may set the client's address.",
		},
	}
}

// advertiseKey returns the key for the address under which clients reach a listener.
func advertiseKey(name string, field func(*Advertise) *string) *Key {
	return &Key{
		Name: "listeners." + name + ".advertise", field: func(c *Config) any { return field(&c.Listeners.Advertise) },
		Doc: "host:port or URL under which clients reach the listener, for GET /api/v1/connect, server references and links. Empty = " +
			"bind, if that names a host.",
	}
}

func restKeys() []*Key {
	return []*Key{
		{
			Name: "cluster.bind", Default: "127.0.0.1:7946", field: func(c *Config) any { return &c.Cluster.Bind },
			Doc: "Address for other nodes. It is opened only with cluster.join or cluster.bootstrap_expect above 1, and always uses " +
				"TLS with certificates on both sides.",
		},
		{
			Name: "cluster.advertise", field: func(c *Config) any { return &c.Cluster.Advertise },
			Doc: "host:port under which other nodes reach this one. Empty = cluster.bind, which then must name a host.",
		},
		{
			Name: "cluster.bootstrap_expect", Default: "1", Min: 1,
			field: func(c *Config) any { return &c.Cluster.BootstrapExpect },
			Doc:   "Number of voters that found a new cluster together. With 1 and cluster.join, the node joins an existing cluster.",
		},
		{
			Name: "cluster.join", field: func(c *Config) any { return &c.Cluster.Join },
			Doc: "Addresses of some nodes, in any order: host:port, dns:host:port for all addresses of a name, dns+srv:name for its SRV records.",
		},
		{
			Name: "cluster.secret_file", field: func(c *Config) any { return &c.Cluster.SecretFile },
			Doc: "File with the secret of the cluster, at least 16 bytes. Anybody who has it can add a node.",
		},
		{
			Name: "cluster.other_secret_file", field: func(c *Config) any { return &c.Cluster.OtherSecretFile },
			Doc: "File with a second secret that other nodes may use, while the secret is " +
				"[replaced](../operate/secrets.md#the-cluster-secret). This node never signs with it.",
		},
		{
			Name: "cluster.cert_file", field: func(c *Config) any { return &c.Cluster.CertFile },
			Doc: "Certificate of this node (PEM), instead of a secret. Its common name is the node's name.",
		},
		{
			Name: "cluster.key_file", field: func(c *Config) any { return &c.Cluster.KeyFile },
			Doc: "Private key (PEM) of cluster.cert_file.",
		},
		{
			Name: "cluster.ca_file", field: func(c *Config) any { return &c.Cluster.CAFile },
			Doc: "Certificates (PEM) of the authority that signs the nodes' certificates. It must sign no others.",
		},
		{
			Name: "cluster.snapshot_threshold", Default: "8192", Min: 1,
			field: func(c *Config) any { return &c.Cluster.SnapshotThreshold },
			Doc:   "Log entries after which a snapshot is made.",
		},
		{
			Name: "cluster.trailing_logs", Default: "10240",
			field: func(c *Config) any { return &c.Cluster.TrailingLogs },
			Doc:   "Log entries that are kept after a snapshot, for nodes that were away.",
		},
		{
			Name: "cluster.log_age", Default: "12h", field: func(c *Config) any { return &c.Cluster.LogAge },
			Doc: "Age at which log entries are deleted. Erased data leaves the disk within twice this time, or node.erase_within. 0 sets no limit.",
		},
		{
			Name: "cluster.heartbeat", Default: "700ms", Min: 1,
			field: func(c *Config) any { return &c.Cluster.Heartbeat },
			Doc:   "Time without a sign of the leader after which a voter starts an election.",
		},
		{
			Name: "auth.trust", Default: "false", Dev: new("true"), field: func(c *Config) any { return &c.Auth.Trust },
			Doc: "Accept any user name with any password. Without --dev, it needs the [risk](#risks) `any_password`.",
		},
		{
			Name: "auth.trust_network", Default: "false", field: func(c *Config) any { return &c.Auth.TrustNetwork },
			Doc: "Allow listeners beyond loopback without authentication. For test hosts in a protected network. " +
				"Without --dev, it needs the [risk](#risks) `open_network`.",
		},
		{
			Name: "auth.guest", Default: "off", Dev: new("read"), OneOf: []string{"off", "read", "plain"},
			field: func(c *Config) any { return &c.Auth.Guest },
			Doc: "Whether clients without a user name may read the rooms that admit guests. " +
				"With `plain` they also use plain topics, with stored sessions.",
		},
		{
			Name: "auth.admins", Dev: new("admin"), Reload: true, field: func(c *Config) any { return &c.Auth.Admins },
			Doc: "Admins of their namespace: `alice`, or `ns/alice` for namespace ns.",
		},
		{
			Name: "auth.auditors", Reload: true, field: func(c *Config) any { return &c.Auth.Auditors },
			Doc: "Users who may read all rooms of their namespace.",
		},
		{
			Name: "auth.users_file", field: func(c *Config) any { return &c.Auth.UsersFile },
			Doc: "File with users and password hashes, which `madang user` edits. Changes apply in 30 s.",
		},
		{
			Name: "auth.register", Default: "closed", Dev: new("open"), OneOf: []string{"open", "token", "closed"},
			field: func(c *Config) any { return &c.Auth.Register },
			Doc: "Who may register (POST /users): anybody, users with a registration token, or nobody. Admins and API keys " +
				"always may. Keep `closed` if tokens of auth.jwt name the users, because others could take their names.",
		},
		{
			Name: "auth.min_password_length", Default: "8", Dev: new("1"), Min: 1,
			field: func(c *Config) any { return &c.Auth.MinPasswordLength },
			Doc: "Minimum number of characters of a new password, from a call or from `madang user`. " +
				"Shorter passwords that are already stored keep working.",
		},
		{
			Name: "auth.own_attributes", Default: "avatar,bio,lang,status,timezone",
			field: func(c *Config) any { return &c.Auth.OwnAttributes },
			Doc: "Attributes that users may set for themselves and that everybody sees. " +
				"`*` = all except `level` and `imported_slack_id`. Admins and API keys set the others.",
		},
		{
			Name: "auth.backend_only", field: func(c *Config) any { return &c.Auth.BackendOnly },
			Doc: "Namespaces that an app's backend governs; `*` = all. Their users cannot create rooms, set their name or " +
				"picture, or find people outside their rooms.",
		},
		{
			Name: "auth.namespaces", Default: "any", OneOf: []string{"any", "created"},
			field: func(c *Config) any { return &c.Auth.Namespaces },
			Doc: "The namespaces that tokens of auth.jwt and keys for all namespaces can use. With `created`, a namespace " +
				"needs PUT /namespaces/{namespace} first, unless it has data or a support desk.",
		},
		{
			Name: "auth.service_keys_file", field: func(c *Config) any { return &c.Auth.ServiceKeysFile },
			Doc: "File with the lines that `madang token service` prints. Changes apply in 30 s.",
		},
		{
			Name: "auth.acl_file", field: func(c *Config) any { return &c.Auth.ACLFile },
			Doc: "File in mosquitto's format that says who may use " +
				"[plain topics](../features/plain-topics.md). Changes apply in 30 s. " +
				"Without one they are closed, or with --dev open to all clients.",
		},
		{
			Name: "auth.plain_topics", field: func(c *Config) any { return &c.Auth.PlainTopics },
			Doc: "Prefixes to which plain topics are limited, such as `sensors/#`. Empty or `#` = all plain topics.",
		},
		{
			Name: "auth.jwt.hmac_secret_file", field: func(c *Config) any { return &c.Auth.JWT.HMACSecretFile },
			Doc: "File with the secret (32 bytes or more) that signs tokens with HS256. Changes apply in 30 s.",
		},
		{
			Name: "auth.jwt.hmac_previous_secret_file", Reload: true, field: func(c *Config) any { return &c.Auth.JWT.HMACPreviousSecretFile },
			Doc: "File with a second secret whose tokens are accepted, while the secret is " +
				"[replaced](../operate/secrets.md#the-keys-of-your-issuer).",
		},
		{
			Name: "auth.jwt.public_key_file", field: func(c *Config) any { return &c.Auth.JWT.PublicKeyFile },
			Doc: "Public keys or certificates (PEM) of the issuer of tokens, one or several. Changes apply in 30 s.",
		},
		{
			Name: "auth.jwt.jwks_url", field: func(c *Config) any { return &c.Auth.JWT.JWKSURL },
			Doc: "https URL with the issuer's keys. The node is ready after it has loaded them once. It keeps the last ones on disk.",
		},
		{
			Name: "auth.jwt.jwks_ca_file", field: func(c *Config) any { return &c.Auth.JWT.JWKSCAFile },
			Doc: "Certificates (PEM) to trust for jwks_url instead of those of the system. Changes apply in 30 s.",
		},
		{
			Name: "auth.jwt.issuer", field: func(c *Config) any { return &c.Auth.JWT.Issuer },
			Doc: "Required `iss` of a token. Empty = any.",
		},
		{
			Name: "auth.jwt.audience", field: func(c *Config) any { return &c.Auth.JWT.Audience },
			Doc: "Value that `aud` of a token must contain. An [outside issuer](../build/issuer.md#outside-issuers) needs it, " +
				"or a rule on `azp`.",
		},
		{
			Name: "auth.jwt.required_claims", field: func(c *Config) any { return &c.Auth.JWT.RequiredClaims },
			Doc: "[Claims](../build/issuer.md#claims) " +
				"that a token must have, such as `azp=my-app`. Of several values for one claim, one must match.",
		},
		{
			Name: "auth.jwt.refuse_anonymous", Default: "true",
			field: func(c *Config) any { return &c.Auth.JWT.RefuseAnonymous },
			Doc: "Anonymous logins at Firebase and Supabase are no users: they are guests if auth.guest admits guests, " +
				"and refused otherwise. With false, anybody can become a user.",
		},
		{
			Name: "auth.jwt.user_claim", Default: "sub", field: func(c *Config) any { return &c.Auth.JWT.UserClaim },
			Doc: "Claim with the user's id. Choose one that users cannot change. Only `sub` can name a namespace.",
		},
		{
			Name: "auth.jwt.name_claims", Default: "name", field: func(c *Config) any { return &c.Auth.JWT.NameClaims },
			Doc: "Claims with the display name. The first one with a value counts.",
		},
		{
			Name: "auth.jwt.picture_claim", Default: "picture", field: func(c *Config) any { return &c.Auth.JWT.PictureClaim },
			Doc: "Claim with the address of the avatar.",
		},
		{
			Name: "auth.jwt.roles_claim", Default: "roles", field: func(c *Config) any { return &c.Auth.JWT.RolesClaim },
			Doc: "Claim with a list of roles, of which `admin` and `auditor` count. Choose one that users cannot change. " +
				"`none` = no roles. An [outside issuer](../build/issuer.md#outside-issuers) has no default, " +
				"and needs this setting.",
		},
		{
			Name: "auth.login_ttl", Default: "12h", Min: 1, field: func(c *Config) any { return &c.Auth.LoginTTL },
			Doc: "Lifetime of a token from POST /auth/login.",
		},
		{
			Name: "auth.renewal_ttl", Default: "30d", Min: 1, field: func(c *Config) any { return &c.Auth.RenewalTTL },
			Doc: "How long a device can get new tokens without the password after it last did so (POST /auth/renew).",
		},
		{
			Name: "auth.guest_ttl", Default: "30d", Min: 1, field: func(c *Config) any { return &c.Auth.GuestTTL },
			Doc: "Lifetime of a token from POST /auth/guest.",
		},
		{
			Name: "auth.hash_concurrency", Default: "0",
			field: func(c *Config) any { return &c.Auth.HashConcurrency },
			Doc: "Number of passwords that are checked at the same time. Each check uses a processor. " +
				"0 = half of the processors, or fewer on a node with little memory.",
		},
		{
			Name: "auth.back_off", Default: "true", Dev: new("false"), field: func(c *Config) any { return &c.Auth.BackOff },
			Doc: "Delay logins after wrong passwords.",
		},
		{
			Name: "rooms.auto_create", Default: "off", Dev: new("public"), OneOf: []string{"off", "private", "public"},
			field: func(c *Config) any { return &c.Rooms.AutoCreate },
			Doc:   "Kind of room that the first message to an unknown room creates.",
		},
		{
			Name: "rooms.guest", Default: "none", Dev: new("read"), OneOf: []string{"none", "read"},
			field: func(c *Config) any { return &c.Rooms.Guest },
			Doc:   "Guest access of a new public room whose creator gives no `guest`. A public managed room starts with `read`.",
		},
		{
			Name: "rooms.members", Default: "100000", field: func(c *Config) any { return &c.Rooms.Members },
			Doc: "Maximum number of members of a room. 0 = no limit.",
		},
		{
			Name: "rooms.retention.age", Default: "0", field: func(c *Config) any { return &c.Rooms.Retention.Age },
			deletes: true,
			Doc: "Age after which entries are removed, such as `365d`, in namespaces without their own retention. " +
				"The mildest value among the voters applies. 0 = never.",
		},
		{
			Name: "rooms.retention.count", Default: "0", field: func(c *Config) any { return &c.Rooms.Retention.Count },
			Doc: "Number of entries that a room keeps, in namespaces without their own retention. 0 = all.",
		},
		{
			Name: "rooms.retention.bytes", Default: "0", field: func(c *Config) any { return &c.Rooms.Retention.Bytes },
			deletes: true,
			Doc:     "Size that a room keeps, such as `1GB`, in namespaces without their own retention. 0 = all.",
		},
		{
			Name: "rooms.presence_grace", Default: "30s", field: func(c *Config) any { return &c.Rooms.Grace },
			Doc: "How long a device stays online after its connection was lost without a DISCONNECT.",
		},
		{
			Name: "rooms.live_ttl", Default: "30s", field: func(c *Config) any { return &c.Rooms.LiveTTL },
			Doc: "How long new subscribers get the newest value of a live topic.",
		},
		{
			Name: "rooms.typing_ttl", Default: "6s", field: func(c *Config) any { return &c.Rooms.TypingTTL },
			Doc: "How long a value of the live topic `typing` is valid. Then the broker sends its readers an empty one. 0 = until its writer ends it.",
		},
		{
			Name: "plain.overlap", Default: "once", OneOf: []string{"once", "each"}, field: func(c *Config) any { return &c.Plain.Overlap },
			Doc: "Copies of a plain message that matches several filters of an MQTT 5 client: one with all subscription identifiers, " +
				"or one for each identifier. Node-RED needs `each`.",
		},
		{
			Name: "search.enabled", Default: "true", field: func(c *Config) any { return &c.Search.Enabled },
			Doc: "Whether this node can search messages. Its index is about as large as the messages. `false` removes the index.",
		},
		{
			Name: "log.level", Default: "info", OneOf: []string{"debug", "info", "warn", "error"}, Reload: true,
			field: func(c *Config) any { return &c.Log.Level },
			Doc:   "Lowest level that is logged.",
		},
		{
			Name: "log.format", Default: "text", OneOf: []string{"text", "json"},
			field: func(c *Config) any { return &c.Log.Format },
			Doc:   "Format of log lines.",
		},
	}
}
