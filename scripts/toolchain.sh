#!/bin/sh
# Runs a command with the tools of Swift or Dart. It takes those in the PATH, or else those that --install has put into the cache.
# usage: scripts/toolchain.sh swift|dart COMMAND...
#        scripts/toolchain.sh swift|dart --install
set -eu

language=$1
shift
cache=${XDG_CACHE_HOME:-$HOME/.cache}/madang
dart_version=3.12.1

refuse() { echo "toolchain.sh: $1" >&2; exit 1; }

if command -v "$language" >/dev/null 2>&1; then
	[ "$1" = --install ] || exec "$@"
	exit
fi

case $language in
swift)
	root=$cache/swift-trixie
	if [ "$1" = --install ]; then
		[ -d "$root" ] || [ "$(id -u)" -eq 0 ] || refuse "swift is not in the PATH; install Swift 6, or run this as root on Debian"
		[ -d "$root" ] || "$(dirname "$0")/deps.sh" swift
		DEBIAN_RELEASE=trixie exec "$(dirname "$0")/debian-root.sh" "$root" swiftlang,swiftlang-dev,libc6-dev,libstdc++-14-dev,git,ca-certificates
	fi
	# Only this command sees the /usr of Debian 13. All other paths stay as they are.
	# shellcheck disable=SC2016 # the inner shell replaces the names
	PATH=/usr/bin:$PATH exec unshare --mount sh -ec '
		for path in /etc/alternatives /etc/ld.so.cache /usr; do mount --bind "$0$path" "$path"; done
		exec "$@"' "$root" "$@"
	;;
dart)
	root=$cache/dart-$dart_version
	[ "$1" = --install ] || PATH=$root/bin:$PATH exec "$@"
	[ ! -e "$root/version" ] || exit 0
	command -v micromamba >/dev/null 2>&1 || refuse "dart is not in the PATH; install Dart, or micromamba (https://mamba.readthedocs.io)"
	rm -rf "$root"
	micromamba create --yes --quiet --prefix "$root" --override-channels --channel conda-forge "dart-sdk=$dart_version" >&2
	# dart analyze reads this file, which the package lacks.
	echo "$dart_version" >"$root/version"
	;;
*) refuse "the language must be swift or dart" ;;
esac
