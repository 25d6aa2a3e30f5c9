//go:build real && linux

package packages

import (
	"fmt"
	"testing"
)

// TestJournal floods and stops the journald of a real systemd. The shipped unit must lose no audit line.
func TestJournal(t *testing.T) {
	host, enter, server := bootDebian(t)
	server("apt-get install -y --no-install-recommends /opt/madang.deb")
	server(`mkdir /etc/systemd/system/madang.service.d
		printf '%s\n' '[Service]' ExecStart= \
			'ExecStart=/usr/bin/madang serve --dev --data-dir /var/lib/madang --set log.format=json' \
			>/etc/systemd/system/madang.service.d/test.conf
		systemctl daemon-reload && systemctl start madang`)
	const (
		mainPID = "systemctl show --value -p MainPID madang"
		sockets = " systemd-journald.socket systemd-journald-dev-log.socket systemd-journald-audit.socket"
		read    = " -a journalctl -u madang _COMM=madang -o cat"
	)
	running, audited := server(mainPID), 0
	// audit makes refused calls, which need no commit and have an audit line each.
	audit := func(count int) {
		audited += count
		server(fmt.Sprintf(`token=$(curl -s 127.0.0.1:8080/api/v1/auth/login --json '{"user":"admin","password":"x"}' |
				sed 's/.*"token":"\([^"]*\)".*/\1/')
			curl -s -H "Authorization: Bearer $token" --json '{"x":1}' \
				'127.0.0.1:8080/api/v1/rooms/[1-%d]/ban' >/dev/null`, count))
	}
	expectAll := func() {
		t.Helper()
		host.await(fmt.Sprintf(`[ "$(%s | jq -s 'map(select(.event == "audit")) | length')" = %d ]`, enter+read, audited))
	}

	audit(60_000)
	expectAll()
	server("systemctl stop systemd-journald")
	audit(10)
	expectAll()
	server("systemctl stop" + sockets + " systemd-journald")
	audit(10)
	host.await(enter + `-n curl -s 127.0.0.1:8081/metrics | grep 'log_failing"} 1'`)
	server("systemctl start systemd-journald")
	expectAll()

	if got := server(mainPID); got != running {
		t.Errorf("the node had the process id %s, and now has %s", running, got)
	}
	if got := host.run(enter + read + " -p warning | jq -r .level | sort -u"); got != "WARN" {
		t.Errorf("journalctl -p warning shows the levels %q", got)
	}
}
