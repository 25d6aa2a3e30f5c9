#!/bin/sh
# Installs the servers that make test-services needs from conda-forge into bin/services, unless they are in the PATH.
# usage: scripts/services.sh [kubernetes | engines], for the programs of other targets
set -eu
cd "$(dirname "$0")/.."

prefix=$PWD/bin/services
missing=
need() { # command, package that contains it
	[ -x "$prefix/bin/$1" ] || command -v "$1" >/dev/null 2>&1 || missing="$missing $2"
}

if [ "${1:-}" = kubernetes ]; then # for make test-packages
	prefix=$PWD/bin/kubernetes
	need kube-apiserver kubernetes-server=1.34.3
	need kubectl kubernetes-client=1.34.3
	need etcd etcd
	need() { :; } # none of the servers below
elif [ "${1:-}" = engines ]; then # for make test-engines
	prefix=$PWD/bin/engines
	need geckodriver geckodriver=0.37.1
	need() { :; }
fi

need weed seaweedfs=4.18
need minio minio-server=2025.01.20.14.49.07
need ntfy ntfy=2.21.0
need mailpit mailpit=1.30.1

[ -n "$missing" ] || exit 0
if ! command -v micromamba >/dev/null 2>&1; then
	echo "services.sh: these packages of conda-forge are missing, and so is micromamba, which installs them:$missing" >&2
	echo "Install micromamba (https://mamba.readthedocs.io), or put the programs of these packages in the PATH." >&2
	exit 1
fi
echo "services.sh: installing$missing" >&2
action=create
[ ! -d "$prefix/conda-meta" ] || action=install
# shellcheck disable=SC2086 # a list of words
micromamba "$action" --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge $missing >&2
