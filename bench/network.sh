#!/usr/bin/env bash
# What one backend that comes or goes costs a node with few and with many services: deciding, the kernel's part, and the same change as libnftables makes it.
# In a network namespace of its own; as root. Options: --services N,N --backends N (of each) --changes N.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/sdk.sh
dotnet build bench/Orchestrator.Bench -c Release -v quiet -nologo
exec bench/Orchestrator.Bench/bin/Release/net10.0/Orchestrator.Bench network "$@"
