# shellcheck shell=bash
# Functions for .ci/run, nightly.sh and stress.sh.
set -o pipefail

step_logs=$(mktemp -d)
background=
trap '[ -z "$background" ] || kill -- "-$background" 2>/dev/null || true; print_failures; rm -rf "$step_logs"' EXIT

# step runs a command and prints how long it took. It returns the command's exit code.
step() {
	local start=$SECONDS status=0 log
	log=$(mktemp "$step_logs/step.XXXXXX") # a step in the background needs another file
	echo "=== $*"
	"$@" 2>&1 | tee "$log" || status=$?
	end_step "$*" "$start" $status "$log"
}

# end_step records a step by its name, start, exit code and output. It returns the exit code.
end_step() {
	echo "=== $1: $((SECONDS - $2)) s, exit code $3"
	printf '%6d s  %s\n' $((SECONDS - $2)) "$1" >>"$step_logs/times"
	[ "$3" -eq 0 ] || {
		echo "=== this step has failed: $1"
		# A linter or a compiler prints no summary.
		sed -n '/^FAILED /,/^  repeat: /p' "$4" | grep . || tail -n 20 "$4"
	} >>"$step_logs/failures"
	return "$3"
}

print_times() { echo "=== all steps: $SECONDS s" && cat "$step_logs/times"; }

has_failures() { [ -e "$step_logs/failures" ]; }

# print_failures repeats the failures as the last lines of the script.
print_failures() { ! has_failures || cat "$step_logs/failures"; }

# in_background starts a function that runs steps. The end of the script ends it.
in_background() {
	set -m # the job gets a process group, so that it can be ended as a whole
	"$@" >"$step_logs/background" 2>&1 &
	background=$!
	set +m
}

# await_background waits for that function and prints its output. Its steps have recorded their own failures.
await_background() {
	local status=0
	wait "$background" || status=$?
	background=
	cat "$step_logs/background"
	return $status
}
