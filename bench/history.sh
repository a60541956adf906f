#!/usr/bin/env bash
# Measures the dashboard's first page, the size of the history, a search in logs, and the cost of collecting.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/sdk.sh
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
dotnet build bench/Orchestrator.Bench -c Release -v quiet -nologo
scripts/npm.sh
page=out/web-tests/first-page.mjs
node_modules/.bin/esbuild integration/web/first-page.ts --bundle --packages=external --platform=node --format=esm \
  --log-level=warning --outfile=$page
dir=$(mktemp -d /tmp/orc-history.XXXXXX)
trap 'rm -rf "$dir"' EXIT
bench/Orchestrator.Bench/bin/Release/net10.0/Orchestrator.Bench history "${ORC_BIN:-out/bin}/orcd" $page "$dir"
bench/daemons.sh
