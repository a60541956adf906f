#!/usr/bin/env bash
# Makes the three programs as they ship, in out/bin. A program that is newer than all of its sources is skipped.
#   publish.sh [--for amd64|arm64] [PROGRAM...]
#   publish.sh --plain|--quick [--no-build]
# With --for, the last line names the directory of the programs. Those for another architecture are in out/bin-ARCH.
# The second form takes less time. Its programs come from one build, and need the SDK's runtime:
#   --plain     out/plain has orc and orcd as the C# compiler has left them
#   --quick     out/quick has programs that start sooner, for tests that start them often
#   --no-build  the solution has just been built
# The container runtime is always the one that ships, because it cannot run on the JIT compiler.
set -euo pipefail
cd "$(dirname "$0")/.."
export DOTNET_TieredPGO=0
. scripts/debian.sh
. scripts/sdk.sh
bin=out/bin options=()
declare -A projects=([orcd]=src/Orchestrator.Daemon [orc-runtime]=src/Orchestrator.Runtime [orc]=src/Orchestrator.Cli)

# Prints the directory of a project, and those of all projects that it needs.
sources_of() { # PROJECT
  local needed
  echo "$1"
  for needed in $(sed -n 's|.*<ProjectReference Include="\(.*\)/.*\.csproj.*|\1|p' "$1"/*.csproj); do
    sources_of "$(realpath --relative-to=. "$1/$needed")"
  done
}

is_new() { # FILE PROGRAM
  [ -e "$1" ] && [ -z "$(find $(sources_of "${projects[$2]}" | sort -u) {.,src}/Directory.*.props global.json \
    package-lock.json \( -name obj -o -name bin -o -name '*.md' \) -prune -o -type f -newer "$1" -print -quit)" ]
}

publish() { # PROGRAM
  local made=out/publish/$1${bin#out/bin}
  is_new "$bin/$1" "$1" && return
  echo "compiling $1 ahead of time"
  dotnet publish "${projects[$1]}" -c Release -o "$made" "${options[@]}" -v quiet -nologo
  install -D -m 755 "$made/$1" "$bin/$1"
}

# The cross compiler of gcc does not understand the options of the .NET SDK, so clang links the programs.
compile_for() { # ARCHITECTURE
  local triplet
  triplet=$(triplet_of "$1")
  scripts/setup.sh "cross-$1"
  bin=out/bin-$1
  options=(-r "$(runtime_of "$1")" -p:CppCompilerAndLinker=clang -p:ObjCopyName="$triplet-objcopy")
  SqliteLibrary=$(unpacked bookworm "$1" libsqlite3-dev)/usr/lib/$triplet/libsqlite3.a
}

built() { echo "${projects[$1]}/bin/Release/net10.0"; } # PROGRAM

# Without the runtime's name in its paths, the SDK finds the assemblies of the build.
publish_built() { # PROGRAM FILE [OPTION...]
  is_new "$2" "$1" && return
  echo "compiling $1 ahead of time"
  dotnet publish "${projects[$1]}" -c Release --no-build -p:AppendRuntimeIdentifierToOutputPath=false \
    -o "out/publish/quick-$1" "${@:3}" -v quiet -nologo
  install -D -m 755 "out/publish/quick-$1/$1" "$2"
}

# Copies the files of a build whose time differs from that of their copy, and prints the new copies.
copy_built() { # PROGRAM DIRECTORY
  local file from
  from=$(built "$1")
  while read -r file; do
    [[ $from/$file -nt $2/$file || $from/$file -ot $2/$file ]] || continue
    install -Dp -m 755 "$from/$file" "$2/$file"
    echo "$2/$file"
  done < <(find "$from" \( -name native -o -name 'linux-*' -o -name '*.xml' \) -prune -o -type f -printf '%P\n')
}

# The tests use little of the large packages, so compiling all of them would waste time.
make_ready_to_run() { # The input names the files.
  local assemblies assembly packages version
  local skipped='AWSSDK|BouncyCastle|MailKit|MimeKit|SharpCompress|Drawing|Zstd|runtimes/'
  mapfile -t assemblies < <(grep '\.dll$' | grep -vE "$skipped")
  [ ${#assemblies[@]} -gt 0 ] || return 0
  echo "compiling orcd for a quick start"
  packages=$(dotnet msbuild "${projects[orcd]}" -getProperty:NuGetPackageRoot)
  version=$(dotnet msbuild "${projects[orcd]}" -getProperty:BundledNETCoreAppPackageVersion)
  "$packages/microsoft.netcore.app.crossgen2.$(runtime_of "$native")/$version/tools/crossgen2" "${assemblies[@]}" \
    -O --single-file-compilation --out-near-input -r "$(built orcd)/*.dll" \
    -r "$DOTNET_ROOT/shared/Microsoft.NETCore.App/$version/*.dll" \
    -r "$DOTNET_ROOT/shared/Microsoft.AspNetCore.App/$version/*.dll" >/dev/null
  for assembly in "${assemblies[@]}"; do
    touch -r "$assembly" "${assembly%.dll}.ni.dll"
    mv "${assembly%.dll}.ni.dll" "$assembly"
  done
}

publish_plain() {
  copy_built orc out/plain >/dev/null
  copy_built orcd out/plain >/dev/null
}

# A ReadyToRun orc would spend most of its short life in the JIT compiler, so it is native, but not optimized.
publish_quick() {
  copy_built orcd out/quick | make_ready_to_run
  publish_built orc out/quick/orc -p:IsQuick=true
}

publish_from_one_build() { # plain|quick [--no-build]
  [ "${2:-}" = --no-build ] ||
    dotnet msbuild scripts/programs.slnf -restore -maxCpuCount -p:Configuration=Release -v:quiet -nologo
  publish_built orc-runtime out/bin/orc-runtime
  install -CD -m 755 out/bin/orc-runtime "out/$1/orc-runtime"
  "publish_$1"
}

target=
SqliteLibrary=/usr/lib/$(triplet_of "$native")/libsqlite3.a
export SqliteLibrary
case ${1:-} in
  --plain | --quick) compiler publish_from_one_build "${1#--}" "${2:-}"; exit ;;
  --for) target=${2:?publish: --for needs amd64 or arm64}; shift 2 ;;
esac
[ "${target:-$native}" = "$native" ] || compile_for "$target"
[ $# -gt 0 ] || set -- orcd orc-runtime orc
for program in "$@"; do
  : "${projects[$program]:?publish: unknown program $program; one of: ${!projects[*]}}"
  compiler publish "$program"
done
[ -z "$target" ] || echo "$bin"
