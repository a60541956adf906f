#!/usr/bin/env bash
# Runs CI's unit tests and its simulator with coverlet, and lists what they never enter. Other processes, such as
# those of a lab or the container runtime, are not measured. The lists are in out/coverage.
set -uo pipefail
cd "$(dirname "$0")/../.." || exit
[ "$(id -u)" -eq 0 ] || { echo "coverage: without root, the tests of containers would be skipped" >&2; exit 1; }
. scripts/sdk.sh
export DOTNET_TieredPGO=0
results=$PWD/out/coverage measuring=tests/Coverage/Coverage.proj

# coverlet rewrites the assemblies, so it gets a copy. Tests find their files from a directory of this depth.
measure() { # PROJECT
  local name=Orchestrator.$1 status=0
  local copy=tests/$name/bin/Release/coverage
  rm -rf "$copy"
  cp -r "tests/$name/bin/Release/net10.0" "$copy"
  dotnet msbuild "$measuring" -t:Measure -p:Suite="$PWD/$copy/$name" -p:Result="$results/$1" -v:quiet -nologo \
    -nodeReuse:false >"$results/$1.build" 2>&1 || { status=$?; cat "$results/$1.build"; }
  rm -rf "$copy"
  grep -E '\[FAIL\]$|Total: ' "$results/$1.log"
  return "$status"
}

measure_all() { # PROJECT...
  local project status=0
  for project in "$@"; do measure "$project" || status=1; done
  return "$status"
}

scripts/setup.sh test headers && scripts/images.sh busybox && dotnet restore "$measuring" -v quiet || exit
compiler dotnet build Orchestrator.sln -c Release -v quiet -nologo || exit
rm -rf "$results"
mkdir -p "$results"
failed=0
# The two halves form a pipeline, because a background job would ignore Ctrl-C.
{ measure_all Control.Tests Model.Tests Http.Tests >&3 | measure_all Node.Tests Cli.Tests Images.Tests Simulation; } \
  3>&1 || failed=1
awk -v results="$results" -f scripts/testing/coverage.awk "$results"/*.info
exit "$failed"
