#!/usr/bin/env bash
# Runs every test suite and ends with one line for all: N passed, N failed, N skipped.
set -uo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh build test v2 || exit 1
. scripts/sdk.sh
scripts/publish.sh || exit 1
scripts/images.sh busybox debian postgres || exit 1
scripts/seaweedfs.sh || exit 1
# Build the first release for the tests of upgrades. An error is ignored here, because these tests report it.
scripts/release.sh 90d4c25 >/dev/null
dotnet build Orchestrator.sln -c Release -v quiet -nologo || exit 1
# The servers that the kill matrix starts hundreds of times, compiled as the product is: they start in a fraction of the time.
dotnet publish tests/Orchestrator.StoreHost -c Release -o out/publish/store-host -v quiet -nologo || exit 1
export STORE_HOST_PROGRAM=$PWD/out/publish/store-host/Orchestrator.StoreHost

# The launch stress, at a length that the fast suite has no time for.
export ORC_LAUNCHES=${ORC_LAUNCHES:-300}

passed=0 failed=0 skipped=0
echo "== lint"
if scripts/lint.sh; then passed=1; else failed=1; fi
failures=$(mktemp)
trap 'rm -f "$failures"' EXIT
# What failed and why, from a suite's log: it is said once more at the end, where it is looked for.
reasons() { awk '/^    [^ ].*\[FAIL\]$/ { left = 8 } /^ ? ? ? ?[^ ]/ && !/\[FAIL\]$/ { left = 0 } left-- > 0' "$1"; }
program_of() { echo "$1/bin/Release/net10.0/$(basename "$1")"; }
# A suite that hangs is a failed suite, and the others still run.
run() { timeout --kill-after=30 1500 "$(program_of "$1")" -noColor -noLogo 2>&1; }
suite() { # DIRECTORY
  local began=$SECONDS log
  [ -e "$(program_of "$1")" ] || { echo "no such suite: $1"; failed=$((failed + 1)); return; }
  echo "== $(basename "$1")"
  log=$(mktemp)
  run "$1" | tee "$log"
  echo "== $(basename "$1") took $((SECONDS - began)) s"
  tally "$(basename "$1")" "$log"
}
tally() { # PROJECT LOG
  local totals
  totals=$(grep -E "^ +$1 +Total: " "$2" | tail -1 | tr -d ',')
  reasons "$2" >>"$failures"
  if [[ $totals =~ Total:\ ([0-9]+)\ Errors:\ ([0-9]+)\ Failed:\ ([0-9]+)\ Skipped:\ ([0-9]+) ]]; then
    passed=$((passed + BASH_REMATCH[1] - BASH_REMATCH[3] - BASH_REMATCH[4]))
    failed=$((failed + BASH_REMATCH[2] + BASH_REMATCH[3]))
    skipped=$((skipped + BASH_REMATCH[4]))
  else
    { echo "    $1 ended without a summary, after:"; tail -5 "$2"; } | tee -a "$failures"
    failed=$((failed + 1))
  fi
  rm -f "$2"
}

read -ra suites <<<"${SUITES:-}"
beside=
if [ ${#suites[@]} -eq 0 ]; then
  suites=(tests/Orchestrator.{Tests,Conformance,Durability} integration/Orchestrator.{Machine,Integration})
  # The integration tests mostly wait, so the simulator uses the processors that they leave. It has a clock of its own.
  beside=tests/Orchestrator.Simulation
fi
for project in "${suites[@]}"; do
  if [ -n "$beside" ] && [ "$project" = integration/Orchestrator.Integration ]; then
    beside_log=$(mktemp)
    nice -n 19 bash -c "$(declare -f program_of run); run $beside" >"$beside_log" &
  fi
  [ -d "$project" ] && suite "$project"
done
if [ -n "$beside" ]; then
  wait
  echo "== $(basename "$beside")"
  cat "$beside_log"
  tally "$(basename "$beside")" "$beside_log"
fi

# The runtime and a cluster on cgroup version 2, in emulated machines: their cases count like a suite's.
if [ -z "${SUITES:-}" ]; then
  # Alone: what is emulated beside other programs is too slow for its own deadlines.
  echo "== cgroup version 2"
  log=$(mktemp)
  scripts/test-v2.sh 2>&1 | tee "$log"
  counts=$(grep '^version 2:' "$log")
  grep '^not ok' "$log" >>"$failures"
  rm -f "$log"
  if [[ $counts =~ ([0-9]+)\ passed,\ ([0-9]+)\ failed ]]; then
    passed=$((passed + BASH_REMATCH[1])) failed=$((failed + BASH_REMATCH[2]))
  else
    echo "    the emulated machines ended without a summary" | tee -a "$failures"
    failed=$((failed + 1))
  fi
fi

if [ -s "$failures" ]; then echo "== Failed"; cat "$failures"; fi
echo "$passed passed, $failed failed, $skipped skipped"
[ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
