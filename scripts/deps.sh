#!/bin/sh
# Checks that the programs are there which a make target needs besides Go. With --install it installs their Debian packages.
# usage: scripts/deps.sh [--install] all | [test] [race] [unit] [browser] [engines] [chaos] [peers] [clients] [swift] [android] [services] [packages] [release]
set -eu

installs=
[ "${1:-}" != --install ] || { installs=1; shift; }
[ "${1:-}" != all ] || set -- test race unit browser engines chaos peers clients swift android services packages release

missing=
need() { # command, packages that contain it
	command -v "$1" >/dev/null 2>&1 && return
	shift
	missing="$missing $*"
}

for what in "${@:-test}"; do
	case $what in
	test)
		need curl curl
		need jq jq
		need openssl openssl
		need mosquitto_sub mosquitto-clients
		[ -x /usr/sbin/mosquitto ] || need mosquitto mosquitto # for the test of a bridge
		need node nodejs
		need npm npm
		need python3 python3
		;;
	race) need gcc gcc libc6-dev ;;
	unit) [ "$(uname)" != Linux ] || need systemd-analyze systemd ;;
	browser)
		need node nodejs
		need npm npm
		command -v chromium-browser >/dev/null 2>&1 || command -v google-chrome >/dev/null 2>&1 || need chromium chromium
		# The tests are faster with this, but not every system has it.
		[ -z "$installs" ] || ! apt-cache show chromium-headless-shell >/dev/null 2>&1 || need chromium-headless-shell chromium-headless-shell
		;;
	engines)
		command -v firefox >/dev/null 2>&1 || need firefox-esr firefox-esr # Ubuntu has only the first name
		need WebKitWebDriver webkit2gtk-driver
		need chromedriver chromium-driver
		need Xvfb xvfb
		need xdotool xdotool
		;;
	chaos)
		[ -x /usr/sbin/ip ] || [ -x /sbin/ip ] || need ip iproute2
		[ -x /usr/sbin/mkfs.ext4 ] || [ -x /sbin/mkfs.ext4 ] || need mkfs.ext4 e2fsprogs
		;;
	peers)
		# It is in /usr/sbin, which may not be in the PATH.
		[ -x /usr/sbin/mosquitto ] || need mosquitto mosquitto
		# The comparison runs without these, and reports ejabberd as not measured.
		if [ -n "$installs" ]; then
			[ -x /usr/sbin/ejabberdctl ] || missing="$missing ejabberd"
			ls -d /usr/lib/erlang/lib/p1_pgsql-* >/dev/null 2>&1 || missing="$missing erlang-p1-pgsql"
			ls /usr/lib/postgresql/*/bin/initdb >/dev/null 2>&1 || missing="$missing postgresql"
		fi
		;;
	clients)
		need javac default-jdk-headless
		need mvn maven
		python3 -m pip --version >/dev/null 2>&1 || missing="$missing python3-pip"
		python3 -c 'import ensurepip' 2>/dev/null || missing="$missing python3-venv"
		need openssl openssl
		;;
	android)
		need javac default-jdk-headless
		need mvn maven
		need aapt aapt
		[ -e /usr/share/android-framework-res/framework-res.apk ] || missing="$missing android-framework-res"
		need zipalign zipalign
		need apksigner apksigner
		;;
	services)
		need exiftool libimage-exiftool-perl
		need mogrify imagemagick
		need ffmpeg ffmpeg
		need vips libvips-tools
		need promtool prometheus
		need pebble pebble
		[ "$(uname)" != Linux ] || [ -x /usr/sbin/postfix ] || need postfix postfix
		[ "$(uname)" != Linux ] || need strace strace # slows a node's disk
		need openssl openssl
		need java default-jdk-headless # for Keycloak
		need mvn maven
		[ -x /usr/sbin/haproxy ] || need haproxy haproxy
		[ -e /usr/lib/nginx/modules/ngx_stream_module.so ] || missing="$missing nginx libnginx-mod-stream"
		need node nodejs
		need npm npm
		[ "$(uname)" != Linux ] || [ -x /usr/sbin/ip ] || [ -x /sbin/ip ] || need ip iproute2
		;;
	swift) command -v swift >/dev/null 2>&1 || [ -x /usr/sbin/debootstrap ] || need debootstrap debootstrap ;;
	release)
		need zip zip
		;;
	packages)
		[ -x /usr/sbin/debootstrap ] || need debootstrap debootstrap
		[ -x /usr/sbin/runc ] || need runc runc
		[ -x /usr/sbin/ip ] || [ -x /sbin/ip ] || need ip iproute2
		[ -d /usr/share/ca-certificates/mozilla ] || missing="$missing ca-certificates"
		need systemd-nspawn systemd-container
		need umoci umoci
		need pebble pebble
		need certutil libnss3-tools
		need mosquitto_sub mosquitto-clients
		need rpm rpm
		need openssl openssl
		;;
	*)
		echo "deps.sh: unknown group $what; one of test race unit browser engines chaos peers clients swift android services packages release" >&2
		exit 2
		;;
	esac
done
[ -n "$missing" ] || exit 0

if [ -z "$installs" ]; then
	echo "deps.sh: this target needs the Debian packages$missing; run make deps DEPS='$*', or install them yourself" >&2
	exit 1
fi
if ! command -v apt-get >/dev/null 2>&1; then
	echo "deps.sh: these are missing, and this system has no apt-get to install them:$missing" >&2
	exit 1
fi
as_root=
if [ "$(id -u)" -ne 0 ]; then
	if ! command -v sudo >/dev/null 2>&1; then
		echo "deps.sh: not root and no sudo; ask an administrator to run: apt-get install$missing" >&2
		exit 1
	fi
	as_root=sudo
fi
case "$missing " in *" postfix "*)
	if [ -e /usr/sbin/sendmail ]; then
		echo "deps.sh: postfix would replace the mail server of this machine; use another machine, or install postfix yourself" >&2
		exit 1
	fi
	# Without a configuration the package starts no service. The tests bring their own.
	echo 'postfix postfix/main_mailer_type select No configuration' | $as_root debconf-set-selections
	;;
esac
temporary=
trap '[ -z "$temporary" ] || $as_root rm -f $temporary' EXIT
trap 'exit 1' HUP INT TERM
while_installing() { # file, content, mode; a file that exists stays as it is
	[ ! -e "$1" ] || return 0
	temporary="$temporary $1"
	printf '%b\n' "$2" | $as_root env install -D -m "$3" /dev/stdin "$1"
}
# The comparison starts its own ejabberd and PostgreSQL, so their packages must start no service and create no cluster.
case "$missing " in *" ejabberd "* | *" erlang-p1-pgsql "* | *" postgresql "*)
	[ -e /usr/lib/erlang/bin/epmd ] || missing="$missing erlang-base"
	while_installing /usr/sbin/policy-rc.d '#!/bin/sh\nexit 101' 755
	while_installing /etc/postgresql-common/createcluster.d/madang.conf 'create_main_cluster = false' 644
	;;
esac
echo "deps.sh: installing$missing" >&2
install() {
	# shellcheck disable=SC2086 # a list of words
	$as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends $missing >&2
}
# The package lists may be missing or out of date.
install || { $as_root apt-get update >&2 && install; }
# Debian starts a new mosquitto as a service, on the port that make run needs.
case "$missing " in *" mosquitto "*) $as_root systemctl disable --now mosquitto >/dev/null 2>&1 || true ;; esac
case "$missing " in *" prometheus "*) $as_root systemctl disable --now prometheus >/dev/null 2>&1 || true ;; esac
case "$missing " in *" postfix "*) $as_root systemctl disable --now postfix >/dev/null 2>&1 || true ;; esac
case "$missing " in *" ejabberd "*) $as_root systemctl disable --now ejabberd >/dev/null 2>&1 || true ;; esac
case "$missing " in *" erlang-base "*) $as_root systemctl disable --now epmd.socket epmd >/dev/null 2>&1 || true ;; esac
