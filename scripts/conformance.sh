#!/bin/sh
# Runs the interoperability suites of Eclipse Paho against a new node of bin/madang.
# usage: scripts/conformance.sh DIR    (a checkout of eclipse/paho.mqtt.testing)
set -eu

suites=${1:?usage: make conformance SUITES=DIR}
[ ! -d "$suites/interoperability" ] || suites=$suites/interoperability
if [ ! -f "$suites/client_test5.py" ]; then
	echo "conformance.sh: $suites has no client_test5.py; name a checkout of eclipse/paho.mqtt.testing" >&2
	exit 2
fi

work=$(mktemp -d)
cat >"$work/acl" <<'ACL'
topic #
topic $TopicA/#
topic $client_test5/#
topic deny test/nosubscribe
ACL
bin/madang serve --dev --data-dir "$work/data" --set auth.guest=plain --set auth.acl_file="$work/acl" \
	--set limits.keepalive_max=60s --set listeners.mqtt.bind=127.0.0.1:0 --set listeners.web.bind=127.0.0.1:0 \
	--set listeners.ops.bind=127.0.0.1:0 >"$work/log" 2>&1 &
node=$!
trap 'kill $node; wait $node || true; rm -rf "$work"' EXIT
until ready=$(grep -o 'http://[0-9.:]*/readyz' "$work/log") && curl -sf "$ready" >/dev/null; do
	kill -0 $node || { cat "$work/log" >&2; exit 1; }
	sleep 0.1
done
port=$(sed -n 's|.* mqtt://[0-9.]*:\([0-9]*\).*|\1|p' "$work/log" | head -n 1)

# The suites pass their own flags on to unittest, which refuses them. And unittest finds will_message_test only by name.
run='
import runpy, sys, unittest
suite, port, *more = sys.argv[1:]
main = unittest.main
unittest.main = lambda: main(argv=[suite, "-v", "-b", "Test", *more])
sys.argv = [suite, "--hostname", "127.0.0.1", "-p", port]
runpy.run_path(suite, run_name="__main__")
'
cd "$suites"
status=0
timeout 600 python3 -B -W ignore -c "$run" client_test.py "$port" Test.will_message_test || status=1
timeout 600 python3 -B -W ignore -c "$run" client_test5.py "$port" || status=1
exit $status
