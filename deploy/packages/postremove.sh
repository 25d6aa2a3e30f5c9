#!/bin/sh
# The user and its directories stay, also after a purge.
set -e

[ ! -d /run/systemd/system ] || systemctl daemon-reload
