#!/usr/bin/env bash
# Runs tests, and ends with the line "N passed, N failed". CONTRIBUTING.md says what the gate and each part cover.
#   test.sh                  the gate. A step runs all of its suites, and a failed step ends the gate
#   test.sh slow [PART...]   slow parts; without a name, those that the changes since the commit $SINCE concern
#   test.sh all              the gate, and then all slow parts
set -uo pipefail
cd "$(dirname "$0")/.."
[ "$(id -u)" -eq 0 ] || { echo "test: containers need root; \`make unit\` runs the tests that need none" >&2; exit 1; }
. scripts/sdk.sh
rm -rf out/test-results
. scripts/testing/suites.sh
. scripts/testing/slow-parts.sh
# A run must not depend on the settings of an earlier experiment.
unset ORC_GOLDEN ORC_SEARCH ORC_LAB STORE_HOST_PROGRAM

# Runs functions at the same time. They form a pipeline, because background jobs would ignore Ctrl-C.
together() { # FUNCTION...
  [ $# -gt 1 ] || { "$1"; return; }
  { "$1" </dev/null >&3 3>&- | together "${@:2}" </dev/null 3>&-; } 3>&1
}

compile() { compiler quietly dotnet build Orchestrator.sln -c Release -v quiet -nologo; }
fetch_tools() {
  quietly scripts/setup.sh test site headers && quietly scripts/images.sh busybox && quietly scripts/runsc.sh &&
    quietly scripts/conda.sh git
}
lint() { check scripts/lint.sh; }
check_site() { check scripts/releasing/site.sh; }
check_dashboard() { check scripts/testing/check-types.sh; dashboard_suite; }

# Some processes run as other users, who may not be allowed to read the clone. So the tests use a copy.
publish_quickly() {
  quietly scripts/publish.sh --quick && cp -r out/quick "$ORC_BIN" && chmod -R a+rX "$work"
}

short() { suite "$1" -trait- 'Part=*' "${@:2}"; } # DIRECTORY [OPTION...]
unit() { short "tests/Orchestrator.$1.Tests" "${@:2}"; } # SUBJECT [OPTION...]

# A suite counts its own failures, so the next one runs in any case.
test_commands() {
  check_site
  check_dashboard
  unit Http
  unit Cli
  unit Images
  short tests/Orchestrator.Simulation -maxThreads 1
}

test_machines() {
  unit Control -maxThreads 4
  unit Node
  short tests/Orchestrator.Conformance
  unit Model -maxThreads 1
}

test_cluster() {
  short integration/Orchestrator.Integration -trait- Detects=failures
  ORC_ROUNDS=1 short tests/Orchestrator.Durability
}

test_failures() { short integration/Orchestrator.Integration -trait Detects=failures; }

gate() {
  export ORC_BIN=$work/bin
  step "build and lint" 200 together fetch_tools lint compile &&
    step "programs, commands and simulator" 300 together publish_quickly test_commands &&
    step "machines, decisions and cluster" 600 together test_machines test_cluster &&
    step "a cluster that fails, alone" 120 test_failures
}

scripts/setup.sh lint || exit 1
case ${1:-gate} in
  gate) gate ;;
  slow) run_parts "${@:2}" ;;
  all) gate && run_parts "${parts[@]}" ;;
  *) echo "test: unknown argument $1; expected slow or all" >&2; exit 2 ;;
esac
summarize
