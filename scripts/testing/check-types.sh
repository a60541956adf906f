#!/usr/bin/env bash
# Checks all TypeScript against the types that are generated from the OpenAPI file of the given orcd.
#   check-types.sh [ORCD]
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/sdk.sh
scripts/npm.sh
mkdir -p out/api
"${1:-src/Orchestrator.Daemon/bin/Release/net10.0/orcd}" openapi >out/api/openapi.json
node_modules/.bin/openapi-typescript out/api/openapi.json -o out/api/schema.d.ts >/dev/null
node_modules/.bin/tsc
