# shellcheck shell=bash
# Functions for .ci/run, nightly.sh and stress.sh.
set -o pipefail

step_times=
step_logs=$(mktemp -d)
background=
trap '[ -z "$background" ] || kill -- "-$background" 2>/dev/null || true; print_failures; rm -rf "$step_logs"' EXIT

# step runs a command and prints how long it took. It returns the command's exit code.
step() {
	local start=$SECONDS status=0
	echo "=== $*"
	"$@" 2>&1 | tee "$step_logs/step" || status=$?
	end_step "$*" "$start" $status "$step_logs/step"
}

# end_step records a step by its name, start, exit code and output. It returns the exit code.
end_step() {
	echo "=== $1: $((SECONDS - $2)) s, exit code $3"
	step_times+=$(printf '\n%6d s  %s' $((SECONDS - $2)) "$1")
	[ "$3" -eq 0 ] || {
		echo "=== this step has failed: $1"
		# A linter or a compiler prints no summary.
		sed -n '/^FAILED /,/^  repeat: /p' "$4" | grep . || tail -n 20 "$4"
	} >>"$step_logs/failures"
	return "$3"
}

print_times() { echo "=== all steps: $SECONDS s$step_times"; }

has_failures() { [ -e "$step_logs/failures" ]; }

# print_failures repeats the failures as the last lines of the script.
print_failures() { ! has_failures || cat "$step_logs/failures"; }

# in_background starts a command at the lowest priority. The end of the script ends it.
in_background() {
	background_name=$*
	set -m # the job gets a process group, so that it can be ended as a whole
	nice -n 19 "$@" >"$step_logs/background" 2>&1 &
	background=$!
	set +m
}

# await_background waits for that command, prints its output and returns its exit code.
await_background() {
	local start=$SECONDS status=0
	wait "$background" || status=$?
	background=
	cat "$step_logs/background"
	end_step "the rest of $background_name" "$start" $status "$step_logs/background"
}
