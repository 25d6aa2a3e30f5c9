#!/bin/sh
# Stops the node before a removal, which dpkg calls "remove" and rpm "0". An upgrade leaves it running.
set -e

case $1 in
remove | 0)
	[ ! -d /run/systemd/system ] || systemctl stop madang-backup.timer madang-backup.service madang.service
	systemctl --no-reload disable madang-backup.timer madang.service
	;;
esac
