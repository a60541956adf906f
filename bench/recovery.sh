#!/usr/bin/env bash
# Prints how soon a cluster recovers from failures, beside the goals, and fails if a goal is missed. The tests that
# cause these failures measure the times, but do not judge them. healing.sh adds a comparison with Swarm.
set -uo pipefail
cd "$(dirname "$0")/.."
. scripts/sdk.sh
. scripts/testing/suites.sh
shown=without_routine
scripts/setup.sh build test && scripts/images.sh busybox || exit 1
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh || exit 1
for project in tests/Orchestrator.Control.Tests integration/Orchestrator.Integration; do
  { dotnet build $project -c Release -v quiet -nologo && suite $project -trait Bench=recovery -showLiveOutput; } \
    >>"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
done
bench/healing.sh >>"$work/log" 2>&1 || { cat "$work/log"; exit 1; }
grep -oE 'goal (held|missed): .*' "$work/log" | awk '!seen[$0]++' && ! grep -q 'goal missed' "$work/log"
