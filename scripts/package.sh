#!/bin/sh
# Builds an archive for each platform into dist/, and for Linux also a .deb, an .rpm and an image.
# It adds the files for Kubernetes and the checksums.
# The same commit, Go version and certificates give the same files.
#   IMAGE      name of the image, without a tag
#   CA_BUNDLE  file with the certificate authorities for the image; by default Mozilla's, from Debian's ca-certificates
# usage: scripts/package.sh PROGRAM-VERSION SYSTEM/ARCHITECTURE...
set -eu
cd "$(dirname "$0")/.."
umask 022

program_version=$1
shift
image=${IMAGE:-madang}
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
export SOURCE_DATE_EPOCH

version=$(echo "$program_version" | tr - '~') # 1.0.0~rc1 sorts before 1.0.0
tag=$(echo "$version" | tr '+~' '--')

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
rm -rf dist
mkdir dist

# pack runs tar so that its output depends only on names, modes and contents.
pack() { tar --format=gnu --sort=name --mtime="@$SOURCE_DATE_EPOCH" --numeric-owner "$@"; }

build_image() { # binary, architecture
	layer=$work/layer-$2
	install -D -m 0755 "$1" "$layer/usr/bin/madang"
	scripts/licenses.sh "$layer/usr/share/doc/madang"
	mkdir -p "$layer/etc/ssl/certs" "$layer/var/lib"
	# The bundle in /etc would also have the private authorities of this machine.
	if [ -n "${CA_BUNDLE:-}" ]; then cat "$CA_BUNDLE"; else cat /usr/share/ca-certificates/mozilla/*.crt; fi >"$layer/etc/ssl/certs/ca-certificates.crt"
	echo 'madang:x:65532:65532::/var/lib/madang:' >"$layer/etc/passwd"
	echo 'madang:x:65532:' >"$layer/etc/group"
	pack -C "$layer" --owner=0 --group=0 -cf "$layer.tar" etc usr var
	# A new volume takes the owner of its directory.
	mkdir -m 0700 "$layer/etc/madang" "$layer/var/lib/madang"
	pack -C "$layer" --owner=65532 --group=65532 -rf "$layer.tar" etc/madang var/lib/madang
	go -C deploy/container run . -layer "$layer.tar" -arch "$2" -name "$image:$tag" -version "$program_version" \
		-time "$SOURCE_DATE_EPOCH" -out "$layer.image"
	pack -C "$layer.image" --owner=0 --group=0 -cf "dist/madang-image-$2.tar" blobs index.json manifest.json oci-layout
}

build_archive() { # folder in $work, system
	scripts/licenses.sh "$work/$1"
	install -m 0644 deploy/madang.example.yaml CHANGELOG.md "$work/$1"
	if [ "$2" = windows ]; then
		touch -d "@$SOURCE_DATE_EPOCH" "$work/$1"/*
		(cd "$work" && find "$1" -type f | LC_ALL=C sort | TZ=UTC zip -q -X -@ "$1.zip")
		mv "$work/$1.zip" dist
	else
		pack -C "$work" --owner=0 --group=0 -I 'gzip -n' -cf "dist/$1.tar.gz" "$1"
	fi
}

for platform; do
	system=${platform%/*} arch=${platform#*/}
	folder=madang-$program_version-$system-$arch
	GOOS=$system GOARCH=$arch CGO_ENABLED=0 go build -trimpath -ldflags "-s -w -X main.version=$program_version" -o "$work/$folder/" ./cmd/madang
	build_archive "$folder" "$system"
	[ "$system" = linux ] || continue
	binary=$work/$folder/madang
	scripts/install.sh "$binary" "$work/tree-$arch"
	find "$work/tree-$arch" -exec touch -d "@$SOURCE_DATE_EPOCH" {} +
	for format in deb rpm; do
		ARCH=$arch VERSION=$version TREE=$work/tree-$arch bin/nfpm package --config deploy/packages/nfpm.yaml --packager $format --target dist
	done
	build_image "$binary" "$arch"
done
sed "s|image: madang:latest|image: $image:$tag|" deploy/kubernetes/madang.yaml >dist/madang-kubernetes.yaml
sed "s|image: madang:latest|image: $image:$tag|" deploy/kubernetes/restore.yaml >dist/madang-kubernetes-restore.yaml
(cd dist && sha256sum madang* >SHA256SUMS && ls)
