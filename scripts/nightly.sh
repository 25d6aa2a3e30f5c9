#!/usr/bin/env bash
# Runs the checks that .ci/run leaves out. A failed check does not stop the others. Run it as root for all faults.
# ROUNDS, DURATION and FUZZTIME set the rounds of faults, and the length of the soak test and each fuzz target.
set -u
cd "$(dirname "$0")/.." || exit
. scripts/step.sh

failed=()
check() { step make "$@" || failed+=("make $*"); }

check test-sockets
check test-full
check test-portable
check race RACE='./broker/... ./cluster/link ./storage/...'
for target in chaos crash upgrade; do
	check $target ROUNDS="${ROUNDS:-1}"
done
check soak DURATION="${DURATION:-1m}"
check trace
check fuzz FUZZTIME="${FUZZTIME:-2s}"
check systems

echo "=== nightly: $SECONDS s"
[ ${#failed[@]} -eq 0 ] || { printf 'FAILED: %s\n' "${failed[@]}" >&2; exit 1; }
