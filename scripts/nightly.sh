#!/usr/bin/env bash
# Runs all checks, after make deps DEPS=all. Run it as root for all faults.
# A broken build ends the run. Any other failed step does not stop the others.
# STEPS names the steps to run. The name "failed" means each step that failed or did not finish in its last run.
# ROUNDS, DURATION and FUZZTIME set the rounds of faults, and the length of the soak tests and each fuzz target.
# WALK and SEARCH set the length of the random walk and of the fault search.
# SUITES names a checkout of eclipse/paho.mqtt.testing.
set -u
cd "$(dirname "$0")/.." || exit
. scripts/step.sh

# Each row has the make target that names the step, its phase, its groups of deps.sh, and its arguments for make.
table="
lint            | background |                  |
systems         | background |                  |
fuzz            | background |                  | FUZZTIME=${FUZZTIME:-2s}
vulnerabilities | shared     |                  |
test-sockets    | shared     |                  |
test-portable   | shared     |                  |
test-full       | shared     | test unit        |
race            | shared     | race             |
test-library    | shared     | test             |
ride            | shared     | test clients swift |
test-clients    | shared     | clients          |
test-sdks       | shared     | clients swift android browser |
test-services   | shared     | services browser |
conformance     | shared     | test             |
test-release    | shared     |                  |
test-packages   | shared     | packages browser |
crash           | shared     |                  | ROUNDS=${ROUNDS:-3}
upgrade         | shared     |                  | ROUNDS=${ROUNDS:-1}
growth          | shared     |                  | USERS=${USERS:-500}
walk            | shared     |                  | DURATION=${WALK:-30m}
fault-search    | shared     |                  | DURATION=${SEARCH:-30m}
chaos           | alone      | chaos            | ROUNDS=${ROUNDS:-1}
soak            | alone      | chaos            | DURATION=${DURATION:-1m}
soak-messenger  | alone      |                  | DURATION=${DURATION:-1m} USERS=${USERS:-500}
trace           | alone      |                  |
web             | alone      | test             |
test-docs       | alone      | browser          | -j2 --output-sync
test-browser    | alone      | browser          |
test-marketplace | alone     | browser          |
test-hosts      | alone      | browser          |
test-engines    | alone      | engines browser  |
test-mobile     | alone      | browser          | MADANG_TEST_SLOW=1
"
all=$(cut -d '|' -f 1 <<<"$table" | xargs)

# A step has a file in this directory from the start of a run until the step passes.
unfinished=bin/nightly

refuse() { echo "FAILED: $1" >&2; exit 2; }

# cell prints one column of the row of a step.
cell() { grep "^$1 " <<<"$table" | cut -d '|' -f "$2" | xargs; }

unfinished_steps() { for name in $all; do [ ! -e "$unfinished/$name" ] || echo "$name"; done | xargs; }

# is_default reports whether a run without STEPS has the step.
is_default() {
	case $1 in
	conformance) [ -n "${SUITES:-}" ] || { echo "SKIPPED: make conformance needs SUITES=DIR"; false; } ;;
	test-packages) [ "$(id -u)" -eq 0 ] || { echo "SKIPPED: make test-packages needs root"; false; } ;;
	crash) [ -n "${ROUNDS:-}" ] ;; # test-full runs three rounds
	esac
}

# run_phase runs the chosen steps of a phase, in the order of the table. More arguments are a command that starts make.
run_phase() {
	for name in $all; do
		[[ " $chosen " == *" $name "* && $(cell "$name" 2) == "$1" ]] || continue
		# shellcheck disable=SC2046 # a list of arguments
		step "${@:2}" make "$name" $(cell "$name" 4) && rm "$unfinished/$name"
	done
}

chosen=
for name in ${STEPS:-}; do
	if [ "$name" = failed ]; then
		[ -d $unfinished ] || refuse "STEPS=failed needs an earlier run; run make nightly first"
		chosen+=" $(unfinished_steps)"
	else
		[[ " $all " == *" $name "* ]] || refuse "$name is no step; STEPS must be failed, or some of: $all"
		chosen+=" $name"
	fi
done
if [ -z "$chosen" ]; then
	for name in $all; do ! is_default "$name" || chosen+=" $name"; done
fi
[ -n "${chosen// /}" ] || { echo "No step has failed or is unfinished."; exit; }

mkdir -p $unfinished || exit
for name in $chosen; do touch "$unfinished/$name"; done

groups=$(for name in $chosen; do cell "$name" 3; done | xargs -n 1 | sort -u | xargs)
# shellcheck disable=SC2086 # a list of groups
[ -z "$groups" ] || scripts/deps.sh $groups || exit
step make compile || exit

# Tests of real nodes mostly wait. Meanwhile the checks without timeouts use the idle processors.
in_background run_phase background nice -n 19
run_phase shared
await_background

# These steps limit or measure times, or start browsers. Each browser has its own process session, and Linux applies
# nice only within one (autogroup in sched(7)).
run_phase alone

print_times
[ -z "$(unfinished_steps)" ] || echo "=== make nightly STEPS=failed repeats: $(unfinished_steps)"
# A step in the background that is killed records no failure, but its file stays.
for name in $chosen; do [ ! -e "$unfinished/$name" ] || exit 1; done
