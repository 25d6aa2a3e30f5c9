//go:build real && linux

package packages

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"
)

// bootDebian starts an empty Debian that has the .deb in /opt. enter begins a command in its namespaces, and server runs a script there.
func bootDebian(t *testing.T) (host shell, enter string, server func(script string) string) {
	host = newShell(t)
	host.run(`cp -a "$1" "$WORK/debian"; cp dist/madang_*.deb "$WORK/debian/opt/madang.deb"
		echo 127.0.0.1 localhost chat.example.com >"$WORK/debian/etc/hosts"`, debianRoot)
	nspawn := host.start(syscall.SIGTERM,
		`systemd-nspawn --boot --register=no --keep-unit --private-network --link-journal=no --directory "$WORK/debian"`)
	enter = fmt.Sprintf(`nsenter -t "$(pgrep -x -P %d systemd)" `, nspawn)
	host.await(enter + "-a systemctl is-active multi-user.target")
	return host, enter, func(script string) string {
		t.Helper()
		return host.run(enter+`-a env -i PATH=/usr/sbin:/usr/bin sh -ec "$1"`, "("+script+") || { journalctl -n 30 -u 'madang*'; exit 1; }")
	}
}

// TestDebian follows the life of the .deb on an empty Debian: installation, login, backups, upgrade and removal.
func TestDebian(t *testing.T) {
	host, enter, server := bootDebian(t)
	expect := func(script, want string) {
		t.Helper()
		if got := server(script); got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}

	began := time.Now()
	server("apt-get install -y --no-install-recommends /opt/madang.deb")
	expect("systemctl show --value -p ActiveState madang", "inactive")
	password := passwordIn(t, server("madang init --domain chat.example.com"))
	server("systemctl enable --now madang madang-backup.timer")
	ready := time.Since(began)
	logIn := func() { host.run(enter+`-n node web/test/first-login.mjs https://localhost:8443 admin "$1"`, password) }
	logIn()
	t.Logf("from the installation: %.1f s until the node is ready, %.1f s until the login in Chromium", ready.Seconds(), time.Since(began).Seconds())
	expect("cd /etc/madang && stat -c '%a %U:%G' . users backup.env", "750 root:madang\n640 root:madang\n600 root:madang")
	expect("journalctl -u madang | grep ConfigurationDirectory || true", "")

	server("install -d -o madang -m 0700 /var/lib/madang-backup && for day in 1 2 3 4 5 6 7; do touch /var/lib/madang-backup/madang-2020010${day}T030000Z.backup; done")
	server("systemctl is-active madang-backup.timer && systemctl start madang-backup")
	expect("cd /var/lib/madang-backup && ls *.backup | wc -l && ls | head -n 1", "7\nmadang-20200102T030000Z.backup")
	server("cd /var/lib/madang-backup && madang verify $(ls *.backup | tail -n 1)")

	const mainPID = "systemctl show --value -p MainPID madang"
	running := server(mainPID)
	server("systemctl reload madang")
	server("dpkg -i /opt/madang.deb")
	expect(mainPID, running)

	server("apt-get purge -y madang && ! test -e /usr/bin/madang && ! curl -s 127.0.0.1:8081/livez")
	const count = "find /etc/madang /var/lib/madang /var/lib/madang-backup -maxdepth 0 ! -empty | wc -l"
	expect(count, "3")
	server("dpkg -i /opt/madang.deb && systemctl start madang")
	logIn()
}

// TestRPM checks that the .rpm has the files of the .deb, and its scripts.
func TestRPM(t *testing.T) {
	host := newShell(t)
	deb := host.run(`dpkg-deb --fsys-tarfile dist/madang_*.deb | tar -t | grep -v '/$' | cut -c 2- | sort`)
	rpm := host.run(`rpm --dbpath "$WORK" -qlvp dist/madang-*.rpm | awk '/^-/ { print $NF }' | sort`)
	if deb != rpm || !strings.Contains(rpm, "/usr/bin/madang\n") {
		t.Errorf("the .deb has:\n%s\nthe .rpm has:\n%s", deb, rpm)
	}
	host.run(`rpm --dbpath "$WORK" -qp --scripts dist/madang-*.rpm | grep systemd-sysusers`)
}
