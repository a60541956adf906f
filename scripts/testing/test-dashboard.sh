#!/usr/bin/env bash
# Runs the unit tests of the dashboard, which are the files *.test.ts beside its source. They need no browser.
set -euo pipefail
cd "$(dirname "$0")/../.."
source=src/Orchestrator.Web/Dashboard
target=out/dashboard-tests
scripts/npm.sh
rm -rf $target
mapfile -t tests < <(find $source -name '*.test.ts')
node_modules/.bin/esbuild "${tests[@]}" --bundle --platform=node --format=esm --inject:$source/test-browser.ts \
  --loader:.yaml=text --loader:.yml=text --external:yaml --sourcemap --log-level=warning --outdir=$target
mapfile -t programs < <(find $target -name '*.test.js' | sort)
exec timeout 120 node --enable-source-maps --test --test-reporter=tap "${programs[@]}"
