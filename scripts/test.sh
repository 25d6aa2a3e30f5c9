#!/bin/sh
# Runs go test with the given arguments, and prints the failures and the ten slowest tests. make deps installs its tools.
set -u
cd "$(dirname "$0")/.." || exit

events=$(mktemp)
trap 'rm -f "$events"' EXIT
MADANG_TEST_TOOLS=required bin/gotestsum --format-hide-empty-pkg --hide-summary skipped --jsonfile "$events" -- -vet=off -count=1 "$@"
status=$?
# The summary lacks the reason if a whole test program has crashed.
[ $status -eq 0 ] || grep -E '"Output":"(fatal error|ThreadSanitizer|signal: )' "$events"
echo "The ten slowest tests:"
bin/gotestsum tool slowest --jsonfile "$events" --num 10 | sed "s,^$(go list -m)/,  ,"
exit $status
