#!/usr/bin/env bash
# Searches a real cluster for sequences of faults and commands that lose data. DataSearchTests names its variables.
set -euo pipefail
cd "$(dirname "$0")/../.."
[ "$(id -u)" -eq 0 ] || { echo "search-data: containers need root: sudo make search-data" >&2; exit 1; }
scripts/setup.sh build test
. scripts/sdk.sh
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
tests=integration/Orchestrator.Integration
dotnet build $tests -c Release -v quiet -nologo
exec $tests/bin/Release/net10.0/Orchestrator.Integration -noLogo -noColor -class '*.DataSearchTests'
