#!/usr/bin/env bash
# Runs tests, and ends with the line "N passed, N failed". CONTRIBUTING.md says what the gate and each part cover.
#   test.sh                  the gate, which ends at its first failed step
#   test.sh slow [PART...]   slow parts; without a name, those that the changes since the commit $SINCE concern
#   test.sh all              the gate, and then all slow parts
set -uo pipefail
cd "$(dirname "$0")/.."
[ "$(id -u)" -eq 0 ] || { echo "test: containers need root; \`make unit\` runs the tests that need none" >&2; exit 1; }
. scripts/sdk.sh
rm -rf out/test-results
. scripts/suites.sh
. scripts/slow-parts.sh
# A run must not depend on the settings of an earlier experiment.
unset ORC_GOLDEN ORC_SEARCH ORC_LAB STORE_HOST_PROGRAM

# Runs functions at the same time. They form a pipeline, because background jobs would ignore Ctrl-C.
together() { # FUNCTION...
  [ $# -gt 1 ] || { "$1"; return; }
  { "$1" </dev/null >&3 3>&- | together "${@:2}" </dev/null 3>&-; } 3>&1
}

compile() { quietly dotnet build Orchestrator.sln -c Release -v quiet -nologo; }
fetch_tools() {
  quietly scripts/setup.sh test site headers && quietly scripts/images.sh busybox && quietly scripts/runsc.sh &&
    quietly scripts/conda.sh git
}
lint() { quietly scripts/lint.sh && count 1 0; }
check_site() { quietly scripts/site.sh && count 1 0; }
check_dashboard() { quietly scripts/check-types.sh && count 1 0 && dashboard_suite; }

# Some processes run as other users, who may not be allowed to read the clone. So the tests use a copy.
publish_quickly() {
  quietly scripts/publish.sh --quick && cp -r out/quick "$ORC_BIN" && chmod -R a+rX "$work"
}

short() { suite "$1" -trait- 'Part=*' "${@:2}"; } # DIRECTORY [OPTION...]
units() { local subject; for subject; do short "tests/Orchestrator.$subject.Tests" || return; done; }

test_commands() { check_site && check_dashboard && units Http Cli; }
test_failures() { short integration/Orchestrator.Integration -trait Timers=shipped; }

test_machines() {
  short tests/Orchestrator.Control.Tests -maxThreads 8 && units Node && short tests/Orchestrator.Conformance
}

test_cluster() {
  short integration/Orchestrator.Integration -trait- Timers=shipped && ORC_ROUNDS=1 short tests/Orchestrator.Durability
}

# These tests wait for nothing, so they take only the time in which the others leave the processors idle.
test_decisions() { renice 19 $BASHPID >/dev/null && units Model Images && short tests/Orchestrator.Simulation; }

gate() {
  export ORC_BIN=$work/bin
  step "build and lint" 200 together fetch_tools lint compile &&
    step "programs, dashboard and commands" 180 together publish_quickly test_commands &&
    step "decisions, machines and cluster" 500 together test_decisions test_machines test_cluster &&
    step "a cluster with short timers, alone" 60 test_failures
}

scripts/setup.sh build || exit 1
case ${1:-gate} in
  gate) gate ;;
  slow) run_parts "${@:2}" ;;
  all) gate && run_parts "${parts[@]}" ;;
  *) echo "test: unknown argument $1; expected slow or all" >&2; exit 2 ;;
esac
summarize
