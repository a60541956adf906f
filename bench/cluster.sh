#!/usr/bin/env bash
# What a large cluster costs with everything between: three real servers (ORC_BIN, or out/bin) with Raft and its flushes, and simulated agents that speak to them
# as real ones do. Options: --nodes N --replicas N,N (one change is measured at each size).
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/sdk.sh
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
dotnet build bench/Orchestrator.Bench -c Release -v quiet -nologo
exec bench/Orchestrator.Bench/bin/Release/net10.0/Orchestrator.Bench cluster "$@"
