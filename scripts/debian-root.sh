#!/bin/sh
# Installs a minimal Debian with systemd, or with other packages, into a directory, unless the directory exists. It needs root.
# The release and the mirror are those that apt uses on this machine; DEBIAN_MIRROR and DEBIAN_RELEASE name others.
# With a release but no mirror, debootstrap takes its default.
# usage: scripts/debian-root.sh DIRECTORY [PACKAGE,...]
set -eu

root=$1
[ ! -d "$root" ] || exit 0

# shellcheck disable=SC2016 # apt replaces these names
source=$(apt-get indextargets --format '$(REPO_URI) $(CODENAME)' 'Label: Debian' 'Identifier: Packages' | grep -v -- '-[a-z]*$' | head -n 1)
mirror=${DEBIAN_MIRROR:-${source% *}}
release=${DEBIAN_RELEASE:-${source#* }}
if [ -z "$release" ]; then
	echo "debian-root.sh: apt knows no mirror of Debian; run apt-get update, or set DEBIAN_MIRROR and DEBIAN_RELEASE" >&2
	exit 1
fi

# The directory gets its name at the end, so an interrupted run is not taken for a complete one.
rm -rf --one-file-system "$root.partial"
mkdir -p "$root.partial"
PATH=$PATH:/usr/sbin:/sbin debootstrap --variant=minbase --include="${2:-systemd,systemd-sysv,dbus,curl,openssl}" "$release" "$root.partial" ${mirror:+"$mirror"} >&2
mv "$root.partial" "$root"
