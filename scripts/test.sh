#!/usr/bin/env bash
# Runs every test suite and ends with one line for all: N passed, N failed, N skipped. SUITES names the directories of
# some suites instead. The time of each step is printed, and out/test-results has the time of each test.
set -uo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh build test v2 || exit 1
. scripts/sdk.sh
. scripts/suites.sh

# Compilers and tests end too soon to gain from the profiling of the JIT compiler.
export DOTNET_TieredPGO=0
export STORE_HOST_PROGRAM=$PWD/out/publish/store-host/Orchestrator.StoreHost
# The launch stress is longer here than in `make unit`.
export ORC_LAUNCHES=${ORC_LAUNCHES:-300}
unit=tests/Orchestrator.Tests simulation=tests/Orchestrator.Simulation integration=integration/Orchestrator.Integration
large_layer='*.ShareTests.A_small_change_of_a_large_layer*'
first_release='*.UpgradeTests.A_cluster_of_the_first_release*'

# These steps wait for downloads or use only one processor, so they run beside the compiler.
fetch() {
  scripts/images.sh busybox debian postgres guest && scripts/seaweedfs.sh || return
  # The tests of upgrades need the first release. An error is ignored here, because these tests report it.
  scripts/release.sh 90d4c25 >/dev/null || true
}

compile() {
  dotnet build Orchestrator.sln -c Release -v quiet -nologo && scripts/publish.sh orc-runtime || return
  # The kill matrix starts this server hundreds of times, so it is compiled ahead of time like the product.
  dotnet publish tests/Orchestrator.StoreHost -c Release -o out/publish/store-host -v quiet -nologo
}

prepare() {
  fetch &
  compile || { wait; exit 1; }
  wait $! || exit 1
  if scripts/lint.sh; then passed=1; else failed=1; fi
}

# The first suites do not need orcd and orc. So the processor time that they leave is used to compile these programs.
suites_of_parts() {
  nice -n 19 scripts/publish.sh orcd &
  local daemon=$!
  suite tests/Orchestrator.Conformance
  suite tests/Orchestrator.Durability
  nice -n 19 scripts/publish.sh orc &
  # The launch stress collects garbage without a pause, which would stall all other tests of its process.
  suite $unit -class '*.LaunchStressTests'
  wait $daemon || { wait; exit 1; }
  suite $unit -class- '*.LaunchStressTests'
  wait $! || exit 1
}

# The integration tests mostly wait, so the simulator runs beside them. It has a clock of its own.
suites_of_programs() {
  suite integration/Orchestrator.Machine
  { renice -n 19 -p $BASHPID >/dev/null; run $simulation; } >"$logs/simulation" &
  suite $integration -method- "$large_layer" -method- "$first_release"
  wait
  cat "$logs/simulation"
  tally "$(basename $simulation)" "$logs/simulation"
  # This test runs alone, because its six nodes need all processors to unpack their layers in time.
  suite $integration -method "$large_layer"
  # This test runs alone, because a restarted agent must connect before the servers count its node as down.
  suite $integration -method "$first_release"
}

# Emulated machines run alone, because they would miss their deadlines beside other programs.
emulated_machines() {
  scripts/test-v2.sh 2>&1 | tee "$logs/v2"
  grep '^not ok' "$logs/v2" >>"$failures"
  if [[ $(grep '^version 2:' "$logs/v2") =~ ([0-9]+)\ passed,\ ([0-9]+)\ failed ]]; then
    passed=$((passed + BASH_REMATCH[1])) failed=$((failed + BASH_REMATCH[2]))
  else
    echo "    the emulated machines ended without a summary" | tee -a "$failures"
    failed=$((failed + 1))
  fi
}

step "build and lint" prepare
if [ -n "${SUITES:-}" ]; then
  scripts/publish.sh || exit 1
  for project in $SUITES; do suite "$project"; done
else
  suites_of_parts
  suites_of_programs
  step "cgroup version 2" emulated_machines
fi
summarize
