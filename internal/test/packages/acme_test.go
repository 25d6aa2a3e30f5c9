//go:build real && linux

package packages

import (
	"regexp"
	"syscall"
	"testing"
)

// TestACME installs the .deb with --acme. The authority is pebble, whose certificates last a minute here.
func TestACME(t *testing.T) {
	host, enter, server := bootDebian(t)
	host.run(`cp "$(command -v pebble)" "$WORK/debian/opt/pebble"`)
	server(`cd /opt && apt-get install -y --no-install-recommends ./madang.deb
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble -addext subjectAltName=DNS:localhost -keyout api.key -out api.pem
		echo '{"pebble": {"listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000", "certificate": "/opt/api.pem",
			"privateKey": "/opt/api.key", "httpPort": 80, "tlsPort": 443, "certificateValidityPeriod": 60}}' >pebble.json
		systemd-run -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0 /opt/pebble -config /opt/pebble.json`)
	host.await(enter + "-a curl -fs --noproxy '*' --cacert /opt/api.pem -o /opt/root.pem https://localhost:15000/roots/0")
	password := passwordIn(t, server("madang init --domain chat.example.com --acme"))
	server(`sed -i '/^acme:/a\  directory_url: https://localhost:14000/dir\n  ca_file: /opt/api.pem' /etc/madang/madang.yaml
		systemctl enable --now madang`)

	// Clients of the host get the network and the names of the server, and trust only the test authority.
	client := enter + `-n unshare --mount sh -ec 'mount --bind "$WORK/debian/etc/hosts" /etc/hosts; exec env -i HOME="$WORK" PATH="$PATH" "$@"' sh `
	const root = `"$WORK/debian/opt/root.pem"`
	host.await(client + "curl -fsL --cacert " + root + " http://chat.example.com/chat/")
	host.run(`mkdir -p "$WORK/.pki/nssdb" && certutil -d "sql:$WORK/.pki/nssdb" -A -t C -n pebble -i ` + root)
	mqtt := " -h chat.example.com -p 8883 --cafile " + root + " -u admin -P " + password
	host.start(syscall.SIGTERM, client+"stdbuf -oL mosquitto_sub -d"+mqtt+` -t 'chat/rooms/+/msg/#' >"$WORK/sub"`)
	host.await(`grep SUBACK "$WORK/sub"`)
	serial := client + "openssl s_client -connect chat.example.com:8883 </dev/null 2>/dev/null | openssl x509 -noout -serial"
	first := host.run(serial)

	host.run(client+`node web/test/team-story.mjs https://chat.example.com admin "$1"`, password)
	host.await(serial + " | grep -v " + first)
	host.run(client + "mosquitto_pub" + mqtt + " -q 1 -t chat/rooms/team/send -m 'after the renewal'")
	host.await(`grep 'after the renewal' "$WORK/sub"`)
	if connects := host.run(`grep -c CONNACK "$WORK/sub"`); connects != "1" {
		t.Errorf("mosquitto_sub has connected %s times", connects)
	}
	if out := server("madang user recover admin --cafile /opt/root.pem"); !regexp.MustCompile(`\nhttps://chat.example.com/chat/#password=\w+$`).MatchString(out) {
		t.Errorf("the recovery prints %s", out)
	}
}
