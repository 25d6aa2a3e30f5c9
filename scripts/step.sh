# shellcheck shell=bash
# step runs a command and prints how long it took. It returns the command's exit code.
step() {
	local start=$SECONDS status=0
	echo "=== $*"
	"$@" || status=$?
	echo "=== $*: $((SECONDS - start)) s, exit code $status"
	return $status
}
