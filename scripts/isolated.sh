#!/bin/sh
# Runs a command in a network namespace that has only loopback, so that the servers of a test reach no other machine.
# Where the system offers no such namespace, the command runs in the normal network.
# usage: scripts/isolated.sh COMMAND [ARGUMENT...]
set -eu

PATH=$PATH:/usr/sbin:/sbin
if unshare --map-root-user --net ip link set lo up 2>/dev/null; then
	exec unshare --map-root-user --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
fi
echo "isolated.sh: cannot create a network namespace; the servers of the tests listen on this machine's loopback" >&2
exec "$@"
