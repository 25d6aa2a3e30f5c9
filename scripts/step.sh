# shellcheck shell=bash
# Functions for .ci/run and nightly.sh.

# step runs a command and prints how long it took. It returns the command's exit code.
step() {
	local start=$SECONDS status=0
	echo "=== $*"
	"$@" || status=$?
	echo "=== $*: $((SECONDS - start)) s, exit code $status"
	return $status
}

# in_background starts a command at the lowest priority. The end of the script ends it.
in_background() {
	background_output=$(mktemp)
	set -m # the job gets a process group, so that it can be ended as a whole
	nice -n 19 "$@" >"$background_output" 2>&1 &
	background=$!
	set +m
	trap 'kill -- -$background 2>/dev/null || true; rm -f "$background_output"' EXIT
}

# await_background waits for that command, prints its output and returns its exit code.
await_background() {
	local status=0
	step wait "$background" || status=$?
	cat "$background_output"
	return $status
}
