#!/usr/bin/env bash
# Checks the form of all source files in seconds: formatting, line width, function length, one type in a file, the
# order of folders, shell syntax. tests/Orchestrator.Lint/known.txt lists violations from before these rules: only new
# ones fail.
#   --prune: removes from that list what has been mended
set -uo pipefail
cd "$(dirname "$0")/.."
. scripts/sdk.sh
lint=tests/Orchestrator.Lint
failed=0
for script in scripts/*.sh integration/{,*/}*.sh .ci/run; do bash -n "$script" || failed=1; done
{ scripts/npm.sh && node_modules/.bin/biome ci --error-on-warnings --colors=off; } || failed=1
dotnet format whitespace . --folder --verify-no-changes --include src/ tests/ integration/ bench/ || failed=1
# The linter has its own output directory, because the gate builds the solution at the same time.
built=$(dotnet build $lint -c Release --artifacts-path out/lint -v quiet -nologo -p:RunAnalyzers=false) ||
  { echo "$built"; exit 1; }
out/lint/bin/Orchestrator.Lint/release/Orchestrator.Lint . "$@" || failed=1
exit $failed
