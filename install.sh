#!/bin/sh
# Compiles Orchestrator and installs it, with packages for the machines of a cluster. It first installs what the build
# needs, so it needs Debian 12, Ubuntu 24.04 or a later release, and root or sudo. Starts nothing.
#   ./install.sh [--client]                       in a clone
#   sh install.sh [--client] GIT_URL [BRANCH]     anywhere
# With --client, only orc and the packages are installed.
# Variables: PREFIX (default: /usr/local), DESTDIR (puts the files below this directory), PROGRAMS (directory of ready
# programs), DOTNET_INSTALLER (URL of Microsoft's dotnet-install.sh).
# All commands are within one pair of braces, so the shell runs nothing of a script that was cut short.
{
set -eu
refuse() { echo "install.sh: $1" >&2; exit 1; }
has() { command -v "$1" >/dev/null 2>&1; }

as_root() {
  if [ "$(id -u)" -eq 0 ]; then "$@"; return; fi
  has sudo || refuse "this step needs root, and the machine has no sudo: $*"
  sudo "$@"
}

need_packages() { # PACKAGE...
  missing=''
  for package; do
    dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing="$missing $package"
  done
  [ -n "$missing" ] || return 0
  echo "Installing$missing"
  set -- env DEBIAN_FRONTEND=noninteractive apt-get install -qq -o DPkg::Lock::Timeout=300 \
    --no-install-recommends $missing
  as_root "$@" >/dev/null 2>&1 || { as_root apt-get -qq update && as_root "$@" >/dev/null; }
}

install_from_url() { # URL [BRANCH]
  has git || need_packages git ca-certificates
  git clone --quiet --depth 1 ${2:+--branch "$2"} -- "$1" "$work/source" || refuse "git cannot clone this URL"
  [ -f "$work/source/Orchestrator.sln" ] || refuse "this repository has no sources of Orchestrator"
  sh "$work/source/install.sh" $client
}

# In the source tree, this command fails unless an SDK suits global.json.
has_sdk() { dotnet --version >/dev/null 2>&1; }

# Debian has no SDK, and that of Ubuntu is too old. This one is only for the build, so it stays in the user's cache.
get_sdk() {
  sdk=${XDG_CACHE_HOME:-$HOME/.cache}/orchestrator-sdk
  band=$(sed -n 's/.*"version": "\([0-9]*\.[0-9]*\.[0-9]\).*/\1/p' global.json)
  export DOTNET_ROOT="$sdk/lib/dotnet" PATH="$sdk/lib/dotnet:$PATH"
  [ -e "$sdk/complete" ] && has_sdk && return
  rm -rf "$sdk"
  echo "Installing the .NET SDK into $sdk"
  if has micromamba; then
    micromamba create --yes --prefix "$sdk" --override-channels --channel conda-forge \
      "dotnet-sdk >=${band}00,<${band%.*}.999" >"$work/log" 2>&1 ||
      refuse "micromamba cannot install the SDK: $(tail -n 8 "$work/log")"
  else
    need_packages curl ca-certificates
    curl --fail --silent --show-error --location --max-time 300 --max-filesize 10000000 --output "$work/dotnet.sh" \
      "${DOTNET_INSTALLER:-https://dot.net/v1/dotnet-install.sh}" &&
      bash "$work/dotnet.sh" --channel "${band}xx" --install-dir "$DOTNET_ROOT" --no-path ||
      refuse "the SDK cannot be downloaded; install the .NET SDK ${band}00 or later, and run this command again"
  fi
  hash -r
  has_sdk || refuse "the SDK in $sdk does not run: $(dotnet --version 2>&1 | head -n 5)"
  touch "$sdk/complete"
}

prepare_build() {
  # The SDK then needs no ICU, whose package has another name in each release of Debian.
  export DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
  export MSBUILDDISABLENODEREUSE=1
  need_packages ca-certificates
  has_sdk || get_sdk
  scripts/setup.sh build 2>/dev/null || as_root env "PATH=$PATH" scripts/setup.sh build
  node -e 'process.exit(parseInt(process.versions.node) < 18 ? 1 : 0)' ||
    refuse "this machine has Node.js $(node --version), but the build needs Node.js 18 or later"
}

# The nearest directory that exists decides.
may_write() { if [ -e "$1" ]; then [ -w "$1" ]; else may_write "$(dirname "$1")"; fi; }

put_in_place() {
  set -- env "PREFIX=$prefix" "DESTDIR=$destination" "PROGRAMS=$programs" "SHARED=$work/share" deploy/install.sh $client
  if [ -n "$client$destination" ] && may_write "$destination$prefix"; then "$@"; else as_root "$@"; fi
}

absolute() { [ -z "$1" ] || realpath -m "$1"; }

install_from_clone() {
  destination=$(absolute "${DESTDIR:-}") programs=$(absolute "${PROGRAMS:-}")
  cd "$(dirname "$0")"
  [ -f Orchestrator.sln ] || refuse "this script is not in a clone; run: sh install.sh GIT_URL"
  [ -n "$destination" ] || sh deploy/requirements.sh --allow-image --with-packages $client >&2 || exit 1
  [ -n "$client$destination" ] || need_packages libnftables1
  prepare_build
  if [ -z "$programs" ]; then
    echo "Compiling takes about a quarter of an hour."
    scripts/publish.sh
    programs=$PWD/out/bin
  fi
  mkdir "$work/share"
  scripts/releasing/components.sh >"$work/share/components.txt"
  PROGRAMS=$programs SHARED=$work/share PACKAGES=$work/packages scripts/releasing/package.sh >/dev/null
  mv "$work/packages" "$work/share/"
  put_in_place
  echo "To make a cluster of other machines, run: orc cluster init USER@HOST"
}

main() {
  client='' prefix=${PREFIX:-/usr/local}
  [ "${1:-}" != --client ] || { client=--client; shift; }
  case $#:${1:-} in [012]:-* | [!012]*) echo "usage: install.sh [--client] [GIT_URL [BRANCH]]" >&2; exit 2 ;; esac
  case $prefix in /*) ;; *) refuse "PREFIX=$prefix is not an absolute path" ;; esac
  has apt-get || refuse "the build needs Debian or Ubuntu; on this machine, install a release"
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM
  # The SDK and npm keep their packages in the home directory.
  [ -w "${HOME:-}" ] || { export HOME="$work/home"; mkdir "$HOME"; }
  if [ $# -gt 0 ]; then install_from_url "$@"; else install_from_clone; fi
}

main "$@"
}
