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
unset ORC_GOLDEN ORC_SEARCH ORC_LAB
export STORE_HOST_PROGRAM=$PWD/out/store-host/Orchestrator.StoreHost

# Runs a command that mostly waits beside one that needs the processors.
beside() { # BACKGROUND CMD...
  local pid status=0
  "$1" &
  pid=$!
  "${@:2}" || status=$?
  wait $pid && return $status
}

compile() { dotnet build Orchestrator.sln -c Release -v quiet -nologo; }
fetch_tools() { scripts/setup.sh test && scripts/images.sh busybox; }
check_types() { scripts/check-types.sh && count 1 0; }
lint() { scripts/lint.sh && count 1 0; }

# Some processes run as other users, who may not be allowed to read the clone. So the tests use a copy.
publish_quickly() {
  scripts/publish.sh --quick orc-runtime orcd orc store-host || return
  export ORC_BIN=$work/bin
  cp -r out/quick "$ORC_BIN" && chmod -R a+rX "$work"
}

short() { suite "$1" -trait- 'Part=*' "${@:2}"; } # DIRECTORY [OPTION...]
units() { local subject; for subject; do short "tests/Orchestrator.$subject.Tests" || return; done; }

gate() {
  step "lint" 60 lint &&
    step "build with analyzers" 240 beside fetch_tools compile &&
    step "types of TypeScript" 30 check_types &&
    step "programs" 180 publish_quickly &&
    step "model, images, HTTP and commands" 120 units Model Images Http Cli &&
    step "simulator with fixed seeds" 60 short tests/Orchestrator.Simulation &&
    step "servers" 90 short tests/Orchestrator.Control.Tests -maxThreads 8 &&
    step "nodes" 120 units Node &&
    step "container runtime" 40 short tests/Orchestrator.Conformance &&
    ORC_ROUNDS=1 step "killed and paused servers" 40 short tests/Orchestrator.Durability &&
    step "stored data and a real cluster" 240 short integration/Orchestrator.Integration
}

scripts/setup.sh build || exit 1
case ${1:-gate} in
  gate) gate ;;
  slow) run_parts "${@:2}" ;;
  all) gate && run_parts "${parts[@]}" ;;
  *) echo "test: unknown argument $1; expected slow or all" >&2; exit 2 ;;
esac
summarize
