#!/usr/bin/env bash
# Checks the form of all source files in seconds: formatting, line width, function length, one type in a file, the
# order of folders, names, the shared ways, and shell scripts. known.txt and known-scripts.txt in
# tests/Orchestrator.Lint list what is older than these rules, so only new violations fail.
#   --prune: removes from known.txt what has been mended
set -uo pipefail
cd "$(dirname "$0")/.."
. scripts/sdk.sh
. scripts/releases.sh
lint=tests/Orchestrator.Lint
failed=0
scripts=(scripts/{,*/}*.sh bench/{,*/}*.sh integration/{,*/}*.sh .ci/run)
for script in "${scripts[@]}"; do bash -n "$script" || failed=1; done
printf '%s\n' "${scripts[@]}" | grep -vxFf $lint/known-scripts.txt |
  xargs shellcheck --shell bash --external-sources --severity warning --format gcc || failed=1
{ scripts/npm.sh && node_modules/.bin/biome ci --error-on-warnings --colors=off; } || failed=1
formatted=(src/ tests/ integration/ bench/)
if unreleased=$(unreleased_files); then mapfile -t formatted < <(grep '\.cs$' <<<"$unreleased"); fi
[ ${#formatted[@]} -eq 0 ] ||
  dotnet format whitespace . --folder --verify-no-changes --include "${formatted[@]}" || failed=1
built=$(dotnet build $lint -c Release -v quiet -nologo) || { echo "$built"; exit 1; }
$lint/bin/Release/net10.0/Orchestrator.Lint . "$@" || failed=1
exit $failed
