#!/usr/bin/env bash
# Builds the programs of an earlier release from the repository's history, and prints their directory. The test of
# upgrades and the records of stored data use these programs. They are built only once. orc and orcd need the .NET
# runtime, because compiling them ahead of time would take minutes.
#   scripts/tools/release.sh COMMIT|last [--single-files]
# With --single-files, each program is one file, so that `orc upgrade` can replace it. orc then contains the runtime.
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/releases.sh
name=${1:?usage: release.sh COMMIT|last}
[ "$name" != last ] || name=$last_release
commit=$(git rev-parse --verify --quiet "$name^{commit}") || {
  echo "release.sh: the commit $name is not in the history of this clone; run: git fetch --unshallow" >&2
  exit 1
}
. scripts/sdk.sh
made=$PWD/out/releases/${commit:0:8}${2:+-single}
if [ -x "$made/bin/orc-runtime" ]; then echo "$made/bin"; exit; fi

rm -rf "$made"
mkdir -p "$made/source"
# The dashboard needs the examples, the scripts and the files of npm, which the first releases do not all have.
needed=(src scripts deploy manifests Directory.{Build,Packages}.props {global,package,package-lock,tsconfig}.json)
git ls-tree --name-only "$commit" "${needed[@]}" | xargs git archive "$commit" | tar -C "$made/source" -x
cd "$made/source"
export RunAnalyzers=false EnforceCodeStyleInBuild=false CppCompilerAndLinker=gcc ObjCopyName=objcopy
{
  dotnet publish src/Orchestrator.Runtime -c Release -o "$made/runtime" -v quiet -nologo
  for project in Daemon Cli; do
    # The sandbox of a Git source takes a single file for a native program, and gives it no runtime.
    [[ -n ${2:-} && $project = Cli ]] && contained=true || contained=false
    dotnet publish "src/Orchestrator.$project" -c Release -p:PublishAot=false --self-contained $contained \
      ${2:+-p:PublishSingleFile=true -p:TreatWarningsAsErrors=false} -o "$made/bin" -v quiet -nologo
  done
} >&2
# orc-runtime is copied last. If it exists, the next call knows that all programs are complete.
install -m 755 "$made/runtime/orc-runtime" "$made/bin/"
rm -rf "$made/source" "$made/runtime"
echo "$made/bin"
