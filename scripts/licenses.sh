#!/bin/sh
# Copies the licences that must accompany each binary into a directory.
# usage: scripts/licenses.sh DIRECTORY
set -eu
root=$(dirname "$0")/..

install -D -m 0644 "$root/LICENSE" "$1/copyright"
install -m 0644 "$root/deploy/licenses-go.txt" "$1"
install -m 0644 "$root/web/dist/licenses.md" "$1/licenses-web.md"
