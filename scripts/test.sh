#!/usr/bin/env bash
# Runs tests, and ends with the line "N passed, N failed". CONTRIBUTING.md says what the gate and each part cover.
#   test.sh                  the gate. A step runs all of its suites, and a failed step ends the gate
#   test.sh rest             the tests that CI runs after the gate, with the same programs
#   test.sh changed          the tests of both that the changes since the commit $SINCE touch
#   test.sh slow [PART...]   slow parts; without a name, those that the changes since the commit $SINCE concern
#   test.sh all              the gate, the rest, and then all slow parts
set -uo pipefail
cd "$(dirname "$0")/.."
[ "$(id -u)" -eq 0 ] || { echo "test: containers need root; \`make unit\` runs the tests that need none" >&2; exit 1; }
. scripts/sdk.sh
. scripts/releases.sh
[ -n "${AFTER_GATE:-}" ] || rm -rf out/test-results
. scripts/testing/suites.sh
. scripts/testing/slow-parts.sh
. scripts/testing/changes.sh
. scripts/testing/released-examples.sh
# A run must not depend on the settings of an earlier experiment.
unset ORC_GOLDEN ORC_SEARCH ORC_LAB STORE_HOST_PROGRAM

# Runs functions at the same time. They form a pipeline, because background jobs would ignore Ctrl-C.
together() { # FUNCTION...
  [ $# -gt 1 ] || { "$1"; return; }
  { "$1" </dev/null >&3 3>&- | together "${@:2}" </dev/null 3>&-; } 3>&1
}

released_projects() {
  local changed
  changed=$(unreleased_files) || return 0
  git ls-files '*.csproj' | grep -vFf <(cut -sd/ -f1,2 <<<"$changed" | sed 's|$|/|'; echo none/) | xargs
}
compile() {
  ReleasedProjects=$(released_projects) compiler quietly dotnet build Orchestrator.sln -c Release -v quiet -nologo
}
fetch_tools() {
  quietly scripts/setup.sh test site headers && quietly scripts/images.sh busybox && quietly scripts/runsc.sh &&
    quietly scripts/conda.sh git
}
lint() { check scripts/lint.sh; }
check_dashboard() { check scripts/testing/check-types.sh; dashboard_suite; }

# Some processes run as other users, who may not be allowed to read the clone. So the tests use a copy.
publish() { # plain|quick [--no-build]
  quietly scripts/publish.sh "--$1" "${@:2}" && cp -rT "out/$1" "$ORC_BIN" && chmod -R a+rX "$work"
}
publish_quickly() { publish quick --no-build; }

# A test without a slow part is in the gate, unless it has the mark AfterGate.
short() { suite "$1" -trait- 'Part=*' "${chosen_side[@]}" "${@:2}"; } # DIRECTORY [OPTION...]
unit() { short "tests/Orchestrator.$1.Tests" "${@:2}"; } # SUBJECT [OPTION...]
chosen_side=()

# A suite counts its own failures, so the next one runs in any case.
test_without_programs() {
  lint
  check_dashboard
  unit Model -maxThreads 1
  unit Images
  unit Http
}

test_units() {
  unit Cli
  unit Node
  unit Control
  short tests/Orchestrator.Simulation -maxThreads 1
}

test_cluster() { short integration/Orchestrator.Integration -trait- Detects=failures; }

gate() {
  local chosen_side=(-trait- Gate=after)
  export ORC_BIN=$work/bin
  step "build" 300 together fetch_tools compile &&
    step "programs, lint and decisions" 240 together publish_quickly test_without_programs &&
    step "units, simulator and cluster" 180 together test_units test_cluster
}

test_servers() {
  unit Control -maxThreads 4
  unit Cli
  may_be_empty=1 unit Http
  may_be_empty=1 unit Images
  read_released_examples
  check scripts/releasing/site.sh
}

test_machines() {
  short tests/Orchestrator.Simulation -maxThreads 1
  unit Model -maxThreads 1
  unit Node
  suite tests/Orchestrator.Conformance -trait- 'Part=*'
}

test_failures() { suite integration/Orchestrator.Integration -trait- 'Part=*' -trait Detects=failures; }
test_kills() { ORC_ROUNDS=1 suite tests/Orchestrator.Durability -trait- 'Part=*'; }

# With AFTER_GATE, the gate has just passed. Its build and its programs are used, and its results count, too.
rest() {
  local chosen_side=(-trait Gate=after)
  export ORC_BIN=$work/bin
  if [ -n "${AFTER_GATE:-}" ]; then add_earlier_results; else step "build" 300 together fetch_tools compile; fi &&
    step "programs" 240 publish_quickly &&
    step "servers and machines" 600 together test_servers test_machines &&
    step "cluster and kills" 420 together test_cluster test_kills &&
    step "a cluster that fails, alone" 120 test_failures
}

scripts/setup.sh lint || exit 1
case ${1:-gate} in
  gate) gate ;;
  rest) rest ;;
  changed) test_changes "${SINCE:-HEAD}" ;;
  slow) run_parts "${@:2}" ;;
  all) gate && rest && run_parts "${parts[@]}" ;;
  *) echo "test: unknown argument $1; expected rest, changed, slow or all" >&2; exit 2 ;;
esac
summarize
