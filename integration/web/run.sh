#!/usr/bin/env bash
# Compiles a program of this directory, and runs it in the network of a lab's laptop.
#   run.sh LAB_DIRECTORY PROGRAM ARGS...
set -euo pipefail
cd "$(dirname "$0")/../.."
export LAB_DIRECTORY=$1 LAB_SCRIPT=$PWD/integration/lab.sh
compiled=$PWD/out/web-tests/$2.mjs
scripts/npm.sh
node_modules/.bin/esbuild "integration/web/$2.ts" --bundle --packages=external --platform=node --format=esm \
  --log-level=warning --outfile="$compiled"
ulimit -n hard
exec "$LAB_SCRIPT" run "$1" client timeout 280 node "$compiled" "${@:3}"
