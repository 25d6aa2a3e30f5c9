#!/bin/sh
# Installs a binary with the systemd units. The packages have the same files.
# With DESTDIR it only copies them below that directory. Without, it also creates the user madang and its directories.
# usage: scripts/install.sh BINARY [DESTDIR]
set -eu
cd "$(dirname "$0")/.."
umask 022

binary=$1
usr=${2:-}/usr
if [ ! -x "$binary" ]; then
	echo "install.sh: $binary does not exist: run make build first" >&2
	exit 1
fi

install -D -m 0755 "$binary" "$usr/bin/madang"
install -D -m 0644 -t "$usr/lib/systemd/system" deploy/systemd/*.service deploy/systemd/*.timer
install -D -m 0644 deploy/systemd/madang.sysusers "$usr/lib/sysusers.d/madang.conf"
install -D -m 0644 -t "$usr/share/madang/drop-ins" deploy/systemd/drop-ins/*.conf
install -D -m 0644 -t "$usr/share/madang" deploy/madang.example.yaml
scripts/licenses.sh "$usr/share/doc/madang"
[ -n "${2:-}" ] || deploy/packages/postinstall.sh
