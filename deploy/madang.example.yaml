# Example configuration for production. Copy it to /etc/madang/madang.yaml and remove the lines you do not need: every
# missing key has its default. docs/reference/configuration.md lists all keys. `madang config --config FILE` prints all values
# with their sources, and `madang config --check --config FILE` prints only errors and warnings.

node:
  # The id of this node. Do not change it after the first start. Default: the host name.
  name: chat-1
  data_dir: /var/lib/madang

listeners:
  # MQTT without TLS, for this machine only, because passwords are not encrypted.
  mqtt:
    bind: 127.0.0.1:1883

  # MQTT over TLS, for all clients.
  mqtts:
    bind: ":8883"
    cert_file: /etc/madang/tls/fullchain.pem
    key_file: /etc/madang/tls/privkey.pem

  # HTTP API and MQTT over WebSocket (path /mqtt), behind a reverse proxy on this machine that terminates TLS.
  # Without a proxy, use bind ":443" with cert_file and key_file, as above. With systemd, ports below 1024 need the
  # drop-in deploy/systemd/drop-ins/low-ports.conf.
  web:
    bind: 127.0.0.1:8080
    trusted_proxies: [127.0.0.1, "::1"]
    # Origins of web pages that may connect, besides the same origin.
    origins:
      - https://chat.example.com

  # Health, metrics and profiles. An address other than loopback needs token_file or client_ca_file.
  ops:
    bind: 127.0.0.1:8081

auth:
  # Users with password hashes. Edit the file with `madang user add|passwd|del|list`. Changes apply in 30 s.
  users_file: /etc/madang/users

  # Tokens of your own login service. Set at least one of the three keys.
  jwt:
    # hmac_secret_file: /etc/madang/jwt.secret   # openssl rand -hex 32
    # public_key_file: /etc/madang/jwt.pub
    jwks_url: https://id.example.com/.well-known/jwks.json
    issuer: https://id.example.com/
    audience: madang      # refuses the issuer's tokens for other apps
    roles_claim: none     # or the claim whose role admin makes an admin of this chat

  # Administrators, each for one namespace: alice in the default namespace, or ns/alice in namespace ns.
  admins: [alice]
  # Access to public rooms for clients without a user name: off or read.
  guest: off

rooms:
  # Kind of room that the first message to an unknown room creates: off, private or public.
  auto_create: off

# Push notifications. Every node needs the same keys. SIGHUP reloads them.
push:
  # contact: mailto:ops@example.com   # turns on Web Push and UnifiedPush
  content: text      # sender omits the text, none the names too
  # providers:
  #   - {name: fcm, key_file: /etc/madang/firebase.json}
  #   - {name: apns, key_file: /etc/madang/apns.p8, key_id: ABC123DEFG, team_id: DEF123GHIJ, topic: com.example.chat}

# 0 switches a limit off. These limits are changed most often.
limits:
  message: 256KiB
  plain_message: 2MiB
  messages_per_second: 50
  bytes_per_second: 1MiB
  connections: 100000
  connections_per_address: 1000   # increase it if many users share one address
  sessions_per_user: 100
  session_expiry: 30d

log:
  level: info
  format: text      # json for log collectors
