#!/usr/bin/env bash
# Runs the checks that .ci/run leaves out. A failed check does not stop the others. Run it as root for all faults.
# ROUNDS, DURATION and FUZZTIME set the rounds of faults, and the length of the soak test and each fuzz target.
set -u
cd "$(dirname "$0")/.." || exit
. scripts/step.sh

failed=()
check() { step make "$@" || failed+=("make $*"); }

make deps || exit
scripts/deps.sh race chaos || exit

# Chromium gets no priority over a job in the background; see .ci/run.
check test-mobile MADANG_TEST_SLOW=1

# Tests of real nodes mostly wait. Meanwhile the checks without timeouts use the idle processors.
in_background make -k race RACE='./broker/... ./cluster/link ./storage/... ./internal/alert ./internal/logs' systems fuzz FUZZTIME="${FUZZTIME:-2s}"
check vulnerabilities
check test-sockets
check test-full
check test-portable
check test-services
if [ "$(id -u)" -eq 0 ]; then check test-packages; else echo "SKIPPED: make test-packages needs root"; fi
[ -z "${ROUNDS:-}" ] || check crash ROUNDS="$ROUNDS" # test-full has run three rounds
check upgrade ROUNDS="${ROUNDS:-1}"
await_background || failed+=("make race systems fuzz")

# These run alone, since they limit or measure times.
check chaos ROUNDS="${ROUNDS:-1}"
check soak DURATION="${DURATION:-1m}"
check trace

echo "=== nightly: $SECONDS s"
[ ${#failed[@]} -eq 0 ] || { printf 'FAILED: %s\n' "${failed[@]}" >&2; exit 1; }
