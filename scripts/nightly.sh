#!/usr/bin/env bash
# Runs all checks, after make deps DEPS=all. A failed check does not stop the others. Run it as root for all faults.
# ROUNDS, DURATION and FUZZTIME set the rounds of faults, and the length of the soak test and each fuzz target.
# SUITES names a checkout of eclipse/paho.mqtt.testing.
set -u
cd "$(dirname "$0")/.." || exit
. scripts/step.sh

check() { step make "$@"; }

scripts/deps.sh test unit race chaos clients browser engines services || exit

# Tests of real nodes mostly wait. Meanwhile the checks without timeouts use the idle processors.
in_background make -k lint systems fuzz FUZZTIME="${FUZZTIME:-2s}"
check vulnerabilities
check test-sockets
check test-portable
check test-full
check race
check test-library
check test-clients
check test-sdks
check test-services
if [ -n "${SUITES:-}" ]; then check conformance; else echo "SKIPPED: make conformance needs SUITES=DIR"; fi
if [ "$(id -u)" -eq 0 ]; then check test-packages; else echo "SKIPPED: make test-packages needs root"; fi
[ -z "${ROUNDS:-}" ] || check crash ROUNDS="$ROUNDS" # test-full has run three rounds
check upgrade ROUNDS="${ROUNDS:-1}"
check growth USERS="${USERS:-500}"
await_background

# These run alone, since they limit or measure times.
check chaos ROUNDS="${ROUNDS:-1}"
check soak DURATION="${DURATION:-1m}"
check trace

# Nothing runs beside the browsers. Each has its own process session, and Linux applies nice only within one (autogroup in sched(7)).
check web test-docs -j2 --output-sync
check test-browser
check test-engines
check test-mobile MADANG_TEST_SLOW=1

print_times
! has_failures
