#!/usr/bin/env bash
# Repeats the tests that are new or changed since the commit SINCE, beside one busy process for each processor.
# SINCE is by default the last commit that the upstream branch has. With SINCE=all it repeats the tests of .ci/run.
# Before that, the changed Go tests run once in each make target of MODES. These are the modes that .ci/run leaves out.
# usage: [SINCE=COMMIT] [SIMULATED=200] [REAL=10] [MODES=TARGETS] scripts/stress.sh [flags of go test]
set -eu -o pipefail
cd "$(dirname "$0")/.."
. scripts/step.sh

since=${SINCE:-$(git merge-base HEAD '@{upstream}' 2>/dev/null || echo HEAD)}
rounds=${REAL:-10}
export MADANG_TEST_TOOLS=required

if [ "$since" != all ]; then
	for mode in ${MODES-test-full test-sockets test-portable race}; do
		MADANG_CHANGED_SINCE=$since step make "$mode"
	done
fi

# Each loop ends with this script, even after kill -9.
for _ in $(seq "$(getconf _NPROCESSORS_ONLN)"); do
	while kill -0 $$; do :; done >/dev/null 2>&1 &
done

if [ "$since" = all ]; then
	for _ in $(seq "$rounds"); do
		step make -k test test-real test-faults test-clients test-library mobile-jest mobile-node race-core test-stories ARGS=-count=1
	done
	exit
fi

step go run ./internal/test/runner stress -since "$since" -simulated "${SIMULATED:-200}" -real "$rounds" -- "$@"

changed() { git diff --name-only --diff-filter=d "$since" -- "$@" && git ls-files --others --exclude-standard -- "$@"; }
for _ in $(seq "$rounds"); do
	[ -z "$(changed sdk/python/tests)" ] || step make test-python
	[ -z "$(changed sdk/kotlin/src/test)" ] || step make test-kotlin
	[ -z "$(changed sdk/swift/Tests web/test/sdks)" ] || step make test-swift
	[ -z "$(changed sdk/dart/test web/test/sdks)" ] || step make test-dart
done
[ -z "$(changed sdk/python/tests/long sdk/kotlin/robolectric examples/android)" ] || echo "SKIPPED: the long tests of the SDKs; repeat make test-sdks"

for_node=$(changed '*.test.mjs' ':!web/test/services' ':!web/test/engines' ':!web/test/sdks') # those need servers and browsers of their own
for_jest=$(changed '*.test.ts' '*.test.tsx')
[ -n "$for_node$for_jest" ] || exit 0
make build library
case "$for_node$for_jest" in *mobile/*) make mobile-build ;; esac
case "$for_node" in *mobile/test/browser/*) node mobile/test/browser/export.mjs ;; esac
case "$for_node" in *docs/*) make docs ;; esac
node_test=(node --test --test-reporter=./web/test/reporter.mjs --test-concurrency=2)
# shellcheck disable=SC2086 # lists of files
for _ in $(seq "$rounds"); do
	[ -z "$for_node" ] || step "${node_test[@]}" $for_node
	[ -z "$for_jest" ] || step npm --prefix mobile test -- $for_jest
done
for file in $for_node; do
	! grep -q MADANG_TEST_SLOW "$file" || step env MADANG_TEST_SLOW=1 "${node_test[@]}" "$file"
done
