#!/bin/sh
# Creates the user and its directories. It never starts or restarts the node: a cluster is upgraded one node at a time.
set -e

systemd-sysusers madang.conf
[ -d /etc/madang ] || install -d -g madang -m 0750 /etc/madang
[ -d /var/lib/madang ] || install -d -o madang -g madang -m 0700 /var/lib/madang
[ ! -d /run/systemd/system ] || systemctl daemon-reload

if [ ! -e /etc/madang/madang.yaml ]; then
	echo "Set Madang up with: madang init --domain NAME"
elif [ -d /run/systemd/system ] && systemctl is-active --quiet madang; then
	echo "The node runs the previous version until: systemctl restart madang"
fi
