#!/usr/bin/env bash
# Makes the three programs as they ship, in out/bin. A program that is newer than all of its sources is skipped.
#   publish.sh [--quick | --for amd64|arm64] [PROGRAM...]
# With --for, the last line names the directory of the programs. Those for another architecture are in out/bin-ARCH.
# With --quick, out/quick gets programs that take less time to compile. That orcd is a ReadyToRun program, which needs
# the SDK's runtime. That orc is not optimized. The container runtime is always the one that ships.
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

# The switches are those of the programs that ship, so that code which needs reflection fails here, too.
publish_ready_to_run() { # PROGRAM FILE
  is_new "$2" "$1" && return
  echo "compiling $1"
  dotnet publish "${projects[$1]}" -c Release -r "$(runtime_of "$native")" --self-contained false \
    -o "$(dirname "$2")" -p:PublishAot=false -p:PublishReadyToRun=true -p:DynamicCodeSupport=false \
    -p:EventSourceSupport=false -p:JsonSerializerIsReflectionEnabledByDefault=false -v quiet -nologo
  touch "$2"
}

# Tests start orc very often, and a ReadyToRun program spends most of such a short life in the JIT compiler.
publish_unoptimized() { # PROGRAM FILE
  is_new "$2" "$1" && return
  echo "compiling $1"
  dotnet publish "${projects[$1]}" -c Release -o "out/publish/quick-$1" -p:IsQuick=true -v quiet -nologo
  install -D -m 755 "out/publish/quick-$1/$1" "$2"
}

publish_quickly() { # PROGRAM
  [ ! -L out/quick ] || rm out/quick
  case $1 in
    orc-runtime) publish "$1"; install -CD -m 755 "out/bin/$1" "out/quick/$1" ;;
    orc) publish_unoptimized "$1" out/quick/orc ;;
    orcd) publish_ready_to_run "$1" "out/quick/$1" ;;
  esac
}

action=publish target=
SqliteLibrary=/usr/lib/$(triplet_of "$native")/libsqlite3.a
export SqliteLibrary
case ${1:-} in
  --quick) action=publish_quickly; shift ;;
  --for) target=${2:?publish: --for needs amd64 or arm64}; shift 2 ;;
esac
[ "${target:-$native}" = "$native" ] || compile_for "$target"
[ $# -gt 0 ] || set -- orcd orc-runtime orc
for program in "$@"; do
  : "${projects[$program]:?publish: unknown program $program; one of: ${!projects[*]}}"
  compiler $action "$program"
done
[ -z "$target" ] || echo "$bin"
