#!/bin/sh
# Runs all fuzz targets of the module in turn. A failed target does not stop the others.
# usage: [SINCE=COMMIT] scripts/fuzz.sh [DURATION] [PACKAGE PATTERN...]
# With SINCE it is a quick check: it leaves out packages without a change since that commit, and only the code of this
# module guides the fuzzer. The libraries then need no second compilation. go test runs the corpora of all packages.
set -eu

duration=${1:-30s}
[ $# -eq 0 ] || shift
[ $# -gt 0 ] || set -- ./...

dirs=$(go list -tags real -f '{{if or .TestGoFiles .XTestGoFiles}}{{.Dir}}{{end}}' "$@")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
instrument=-fuzz=.
[ -z "${SINCE:-}" ] || instrument="-gcflags=$(go list -m)/...=-d=libfuzzer"
count=0
failed=
for dir in $dirs; do
	targets=$(grep -hoE '^func Fuzz[A-Za-z0-9_]+\([a-z]+ \*testing\.F\)' "$dir"/*_test.go |
		sed 's/^func //; s/(.*//' | sort)
	[ -n "$targets" ] || continue
	if [ -n "${SINCE:-}" ] && git diff --quiet "$SINCE" -- "$dir"; then
		continue
	fi
	go test -tags real -c -vet=off "$instrument" -o "$work/fuzz.test" "$dir" # once, and not for each target
	for target in $targets; do
		echo "== $target in ${dir#"$PWD"/} for $duration"
		if ! (cd "$dir" && "$work/fuzz.test" -test.run '^$' -test.fuzz "^$target\$" -test.fuzztime "$duration" \
			-test.fuzzcachedir "$(go env GOCACHE)/fuzz/$(go list .)" -test.fuzzminimizetime 100x -test.timeout 0) >"$work/out" 2>&1; then
			# Go reports a failure if a worker is still busy at the end, even if it found no error.
			if ! grep -qx ' *context deadline exceeded' "$work/out" || grep -q 'Failing input\|panic\|terminated' "$work/out"; then
				cat "$work/out"
				failed="$failed $target"
				continue
			fi
			echo "PASS (a worker was still busy at the end)" >"$work/out"
		fi
		tail -n 1 "$work/out"
		count=$((count + 1))
	done
done
if [ -n "$failed" ]; then
	echo "FAILED:$failed" >&2
	exit 1
fi
if [ "$count" -eq 0 ] && [ -z "${SINCE:-}" ]; then
	echo "fuzz.sh: no fuzz target found" >&2
	exit 1
fi
