#!/bin/sh
# Prints the version of this source, in the form that cmd/cli/version.go gives to a plain go build.
# Only the unchanged commit with the release's tag has the bare number. Other commits add their time, so that packages sort by age.
set -eu
cd "$(dirname "$0")/.."

release=$(sed -n 's/^const Release = "\(.*\)"$/\1/p' internal/version/version.go)
# An unpacked archive can lie inside another project's repository.
if [ ! -e .git ] || ! commit=$(TZ=UTC git log -1 --abbrev=12 --date=format-local:%Y%m%d%H%M%S --format=%cd.%h 2>/dev/null); then
	echo "$release+unknown"
elif [ -n "$(git --no-optional-locks status --porcelain)" ]; then
	echo "$release+$commit.dirty"
elif [ -z "$(git tag --points-at HEAD "v$release")" ]; then
	echo "$release+$commit"
else
	echo "$release"
fi
