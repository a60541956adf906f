#!/usr/bin/env bash
# Random kills and cuts on six hosts while stacks are applied, then everything must be as asked. ORC_CHAOS_SEED repeats what happened, as far as chance goes.
#   scripts/testing/chaos.sh [SECONDS]
set -euo pipefail
cd "$(dirname "$0")/../.."
[ "$(id -u)" -eq 0 ] || { echo "chaos: containers and network namespaces need root: sudo make chaos" >&2; exit 1; }
scripts/setup.sh build test
. scripts/sdk.sh
scripts/publish.sh --quick
scripts/images.sh busybox
dotnet build integration/Orchestrator.Integration -c Release -v quiet -nologo
export ORC_BIN=${ORC_BIN:-$PWD/out/quick} ORC_CHAOS_SECONDS=${1:-600}
export ORC_CHAOS_SEED=${ORC_CHAOS_SEED:-$RANDOM}
exec integration/Orchestrator.Integration/bin/Release/net10.0/Orchestrator.Integration -noLogo -noColor -showLiveOutput -class '*ChaosTests'
