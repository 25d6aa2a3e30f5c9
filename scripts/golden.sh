#!/usr/bin/env bash
# golden.sh COMMIT writes data of a release to internal/test/golden/testdata/COMMIT, which tests of all later versions
# open. The script runs testdata/make of internal/test/golden in the source of the release. It then runs
# TestMake with the binary of the release, and records what the clients of the release save on a device. It also adds
# the names of the SDKs to internal/test/frozen/testdata.
set -eu -o pipefail
cd "$(dirname "$0")/.."
commit=${1:?usage: golden.sh COMMIT}
here=$PWD/internal/test/golden
data=$here/testdata/$commit
[ ! -e "$data" ] || { echo "$data exists, and data of a release never change; remove it to write it again" >&2; exit 1; }
clients=(web/client/src mobile/src sdk/python/src sdk/kotlin/src/main sdk/swift/Sources sdk/dart/lib)
git diff --quiet "$commit" -- "${clients[@]}" ||
	{ echo "the clients are recorded in this tree, so ${clients[*]} must be those of $commit" >&2; exit 1; }
make web/node_modules/.done mobile/node_modules/.done "$PWD/bin/sdk/python/.done" swift-build bin/dart/rider bin/dart/page.js
mkdir -p "$data"

source=$(mktemp -d)
trap 'rm -rf "$source"' EXIT
git archive "$commit" | tar -x -C "$source"
(cd "$source" && go build -o "$source/madang" ./cmd/madang)
cat "$source/storage/command/testdata/forms.txt" "$source/storage/testdata/forms.txt" >"$data/forms.txt"
cp "$here/testdata/make/commands_test.go.txt" "$source/storage/command/golden_commands_test.go"
for name in main record; do
	cp "$here/testdata/make/${name}_test.go.txt" "$source/storage/golden_${name}_test.go"
done
# record_test.go defines the Apply that the tests call.
results=$(sed -n 's/^func (s \*Store) Apply(.*) (\(.*\), error) {$/\1/p' "$source/storage/apply.go")
sed -i "s/RESULTS/$results/" "$source/storage/golden_record_test.go"
sed -i 's/^func (s \*Store) Apply(/func (s *Store) apply(/' "$source/storage/apply.go"

# Skips tests that apply megabytes to reach a limit, and those with thousands of random logs.
cd "$source"
MADANG_GOLDEN=$data go test -vet=off -count=1 -run '^TestEveryCommand$' ./storage/command
MADANG_GOLDEN=$data go test -vet=off -count=1 -timeout 60m ./storage -rapid.seed=1 -rapid.checks=30 \
	-skip '^Fuzz|ApplyIsDeterministic|TestWritesPerMessage|TestPowerCut|TestMentionsAreLimited'
cd - >/dev/null
MADANG_GOLDEN=$data MADANG_GOLDEN_BINARY=$source/madang go test -vet=off -count=1 -tags real -run '^TestMake$' ./internal/test/golden

export MADANG_GOLDEN=$data MADANG=$source/madang
(cd web/client && npm run prepack)
node --test web/test/golden/record-*.mjs
(cd mobile && npm test -- --testMatch '**/golden/record.ts')
# With MADANG_GOLDEN, these tests record before they check.
bin/sdk/python/bin/pytest --quiet -p no:cacheprovider sdk/python/tests/test_{frozen,golden}.py
mvn --batch-mode --quiet --file sdk/kotlin test -Dtest=FrozenTest,GoldenTest
for sdk in swift dart; do
	MADANG_SDK=$sdk node --test web/test/sdks/{frozen,golden,golden-messenger}.test.mjs
done
MADANG_SDK=kotlin node --test web/test/sdks/golden-messenger.test.mjs
ls -l "$data"
