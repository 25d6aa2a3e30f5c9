# Written by `madang init`; change it as you need. `madang config --keys` describes all keys.
# After a change, run `madang config --check --config {{word (.Path "madang.yaml")}}`.

node:
  name: {{quote .Node.Name}} # do not change it after the first start
{{- if .IsLocal}}
  data_dir: {{quote (.Path "data")}}
{{- end}}
{{- if .HasACME}}

acme: # the certificate comes from Let's Encrypt; port 80 redirects
  domain: {{quote .Domain}}
{{- end}}

listeners:
{{- if .IsLocal}}
  # There is no TLS, so keep these ports on loopback. `madang init --app ORIGIN --domain NAME` sets up a server.
  mqtt:
    bind: "127.0.0.1:1883"
  web: # HTTP API and MQTT over WebSocket
    bind: "127.0.0.1:8080"
{{- else if .Proxy}}
  # The proxy ends TLS. Only the proxy should reach these two ports.
  mqtt:
    bind: {{quote (.Node.Bind "1883")}}
    proxy_protocol: true
    trusted_proxies: {{list .TrustedProxies}}
    advertise: {{quote (print "mqtts://" (.Public "8883"))}}
  web: # HTTP API and MQTT over WebSocket
    bind: {{quote (.Node.Bind "8080")}}
    trusted_proxies: {{list .TrustedProxies}}
    advertise: {{quote (print "wss://" .Web "/mqtt")}}
{{- else if .HasACME}}
  mqtt:
    bind: "off" # no MQTT without TLS
  mqtts:
    bind: ":8883"
  web: # HTTP API and MQTT over WebSocket
    bind: ":443"
{{- else}}
  mqtt:
    bind: "off" # no MQTT without TLS
  mqtts:
    bind: ":8883"
    cert_file: {{quote (.Path "tls/fullchain.pem")}}
    key_file: {{quote (.Path "tls/privkey.pem")}}
    {{- if .Domain}}
    advertise: {{quote (.Advertised .Node "8883")}}
    {{- end}}
  web: # HTTP API and MQTT over WebSocket
    bind: ":8443"
    cert_file: {{quote (.Path "tls/fullchain.pem")}}
    key_file: {{quote (.Path "tls/privkey.pem")}}
    {{- if .Domain}}
    advertise: {{quote (.Advertised .Node "8443")}}
    {{- end}}
{{- end}}
{{- with .Origins}}
    origins: {{list .}} # the pages that may connect
{{- end}}
{{- if .App}}
    pages: true # /lib/ and the console
{{- else}}
    pages: true # the chat page
{{- end}}
  ops: # health and metrics
    bind: {{quote (.Node.Bind "8081")}}
    {{- if .IsCluster}}
    token_file: {{quote (.Path "ops.token")}}
    {{- end}}

cluster:
  secret_file: {{quote (.Path "cluster.secret")}}
  {{- if .IsCluster}}
  bind: {{quote (.Node.Bind "7946")}}
  {{- if not .Node.HasIP}}
  advertise: {{quote (.Node.Address "7946")}}
  {{- end}}
  bootstrap_expect: {{len .Members}}
  join: {{list (.Addresses "7946")}}
  {{- end}}

auth:
  users_file: {{quote (.Path "users")}} # `madang user` edits it
  service_keys_file: {{quote (.Path "service.keys")}}
  admins: [{{quote .Admin}}]
  register: closed # only admins add users; open = anybody can register
  {{- if .App}}
  {{- if .IsLive}}
  guest: read # anybody reads your backend's public rooms without a login
  {{- else}}
  guest: "off"
  {{- end}}
  backend_only: ["*"] # in all namespaces, users cannot create rooms, set names or pictures, or find people outside their rooms
  namespaces: created # a token cannot begin a namespace; create each tenant with PUT /api/v1/namespaces/NAME
  own_attributes: [avatar] # others see only this attribute, and backend_only reserves it for the backend
  # Plain MQTT topics stay closed while there is no acl_file.
  {{- end}}
  jwt:
    {{- if .App}}
    hmac_secret_file: {{quote (.Path "jwt.secret")}} # MADANG_SECRET
    {{- end}}
    refuse_anonymous: true # takes effect if you add Firebase or Supabase as issuer

files:
  enabled: true # users can upload pictures and files
{{- if .IsLocal}}
  disk_free: 256MiB # uploads stop first

limits:
  disk_free: 128MiB # then messages
{{- end}}
{{- if .BackupURL}}

backup:
  url: {{quote .BackupURL}}
  key_file: {{quote (.Path "backup.age")}} # no restore works without this file
  {{- if .BackupCredentials}}
  credentials_file: {{quote (.Path "backup.credentials")}}
  {{- end}}
{{- end}}
{{- if .Webhook}}

webhooks:
  - name: app
    url: {{quote .Webhook}}
    secret_file: {{quote (.Path "webhook.secret")}} # MADANG_WEBHOOK_SECRET
    events: [user.unread]
    namespaces: [chat] # add the namespaces of your tenants; "*" = all
    {{- if .IsWebhookPrivate}}
    allow_private: true
    {{- end}}
{{- end}}
{{- with .PushContact}}

push:
  contact: {{quote .}} # turns on Web Push
{{- end}}
