#!/bin/sh
# Downloads a release of Orchestrator, verifies its signature, and installs it. Starts nothing.
#   sh install.sh                  as root on Linux: all programs. For other users and on macOS: orc alone
#   sh install.sh --client         orc alone
#   sh install.sh --version 1.2.3  this release instead of the latest one
# Variables: PREFIX (installs there, without a package manager), ORC_RELEASES (the address of a mirror).
# All commands are within one pair of braces, so the shell runs nothing of a script that was cut short.
{
set -eu
address=${ORC_RELEASES:-'@ADDRESS@'}
address=${address%/}
own_version='@VERSION@'
public_key='@PUBLIC_KEY@'
openpgp_key='@OPENPGP_KEY@'

refuse() { echo "install.sh: $1" >&2; echo "install.sh: nothing was installed" >&2; exit 1; }
has() { command -v "$1" >/dev/null 2>&1; }
is_root() { [ "$(id -u)" -eq 0 ]; }
is_version() { [ "$(printf '%s\n' "$1" | grep -xE '[0-9]{1,9}(\.[0-9]{1,9}){2}' | head -n 1)" = "${1:-none}" ]; }
is_older() { [ "$(printf '%s\n' "$1" "$2" | sort -t. -k1,1n -k2,2n -k3,3n | head -n 1)" != "$2" ]; }
free_kilobytes() { df -Pk "$1" | sed -nE '2s/.* ([0-9]+) +[0-9]+% .*/\1/p'; }
refuse_if_full() { # DIRECTORY
  [ "$(free_kilobytes "$1")" -gt 1024 ] || refuse "the disk of $1 is full; make room, or name another one with TMPDIR"
}

requirements() {
  sh -s -- "$@" >&2 <<'END_OF_REQUIREMENTS'
@REQUIREMENTS@
END_OF_REQUIREMENTS
}

read_arguments() {
  client='' version=''
  while [ $# -gt 0 ]; do
    case $1 in
      --client) client=--client ;;
      --version) version=${2:-}; is_version "$version" || refuse "--version needs a release such as 1.2.3"; shift ;;
      *) echo "usage: install.sh [--client] [--version 1.2.3]" >&2; exit 2 ;;
    esac
    shift
  done
  [ -n "$address" ] || refuse "this release was made without an address; name the address in ORC_RELEASES"
  case ${PREFIX:-/} in /*) ;; *) refuse "PREFIX=$PREFIX is not an absolute path" ;; esac
}

find_platform() {
  case $(uname -s) in
    Linux) system=linux ;;
    Darwin) system=macos ;;
    *) refuse "this script is for Linux and macOS; for Windows, download orc from $address/$own_version/" ;;
  esac
  case $(uname -m) in
    x86_64) architecture=amd64 processor=x86_64 ;;
    aarch64 | arm64) architecture=arm64 processor=aarch64 ;;
    *) refuse "this machine has the architecture $(uname -m), but Orchestrator needs x86-64 or arm64" ;;
  esac
}

# Programs in /usr/local would hide those of a package, so such a machine keeps its way.
choose_way() {
  prefix=${PREFIX:-/usr/local}
  if ! is_root; then client=--client prefix=${PREFIX:-${HOME:?is empty; set PREFIX}/.local}; fi
  if [ $system = linux ] && is_root && [ -z "${PREFIX:-}" ] && [ ! -e /usr/local/bin/orc ]; then
    if has apt-get && has dpkg-deb; then way=apt prefix=/usr; return; fi
    if has dnf; then way=dnf prefix=/usr; return; fi
  fi
  way=archive
  # orc and orcd of one machine must stay at the same release.
  [ -z "$client" ] || [ ! -e "$prefix/bin/orcd" ] ||
    refuse "$prefix/bin also has orcd; run this as root, without --client"
  [ $system = linux ] && [ -z "$client" ] || way='file'
}

check_machine() {
  [ $system = linux ] || return 0
  case $way in apt | dnf) set -- --with-packages ;; esac
  requirements --allow-image $client "$@" || refuse "this machine cannot run Orchestrator"
}

# A minimal Debian has neither curl nor wget, but apt can download files.
fetch() { # URL FILE
  if has curl; then
    curl --fail --silent --show-error --location --connect-timeout 30 --speed-limit 1 --speed-time 60 \
      --max-time 3600 --output "$2" "$1"
  elif has wget; then
    timeout 3600 wget --no-verbose --tries 1 --timeout 60 --output-document "$2" "$1"
  elif [ -x /usr/lib/apt/apt-helper ]; then
    timeout 3600 /usr/lib/apt/apt-helper -qq -o Acquire::Retries=0 download-file "$1" "$2"
  else
    echo "this machine has neither curl nor wget; install one of them"
    return 1
  fi
}

download() { # PATH MEGABYTES
  target=$work/${1##*/}
  said=$(trap '' XFSZ; ulimit -f $(($2 * 2048)); fetch "$address/$1" "$target" 2>&1) && return
  refuse_if_full "$work"
  [ ! -f "$target" ] || [ "$(wc -c <"$target")" -lt $(($2 * 1048576)) ] || refuse "$address/$1 is larger than $2 MB"
  refuse "the download of $address/$1 has failed or was cut short: $said"
}

# The file "latest" has no signature, so a server could name an old release with known faults.
choose_version() {
  [ -z "$version" ] || return 0
  download latest 1
  version=$(head -c 100 "$work/latest" | tr -d '\r')
  is_version "$version" || refuse "$address/latest names no release; check the address"
  for known in "$own_version" "$("$prefix/bin/orc" --version 2>/dev/null || true)"; do
    ! is_version "$known" || ! is_older "$version" "$known" || refuse "$address/latest names the release $version, \
which is older than $known; to install it all the same, add --version $version"
  done
}

# Debian always has gpgv or sqv, because apt needs one. The arguments of sqv depend on its version.
is_signed() {
  if has openssl; then
    download "$version/SHA256SUMS.sig" 1
    echo "$public_key" >"$work/key.pem"
    openssl dgst -sha256 -verify "$work/key.pem" -signature "$sums.sig" "$sums" >/dev/null 2>&1
    return
  fi
  has gpgv || has sqv || refuse "nothing here can verify a signature; install openssl or gpgv"
  download "$version/SHA256SUMS.gpg" 1
  echo "$openpgp_key" | base64 -d >"$work/key.gpg"
  if has gpgv; then
    gpgv --homedir "$work" --keyring "$work/key.gpg" "$sums.gpg" "$sums"
  else
    sqv --keyring "$work/key.gpg" --signature-file "$sums.gpg" "$sums" ||
      sqv --keyring "$work/key.gpg" "$sums.gpg" "$sums"
  fi >/dev/null 2>&1
}

download_checksums() {
  sums=$work/SHA256SUMS
  download "$version/SHA256SUMS" 1
  is_signed && return
  refuse_if_full "$work"
  refuse "the signature of $address/$version/SHA256SUMS is wrong: the file was changed, or signed with another key"
}

# The signed names contain the release and the architecture, so no other signed file can pass for this one.
download_verified() { # NAME
  expected=$(while read -r digest name; do [ "$name" != "$1" ] || echo "$digest"; done <"$sums")
  [ -n "$expected" ] || refuse "the signed list of the release $version has no $1, which this machine needs"
  echo "Downloading $1"
  download "$version/$1" 1024
  if has sha256sum; then found=$(sha256sum <"$work/$1"); else found=$(shasum -a 256 <"$work/$1"); fi
  [ "${found%% *}" = "$expected" ] || refuse "the checksum of $1 is wrong: the download was cut short or changed"
}

# On a full disk, dpkg would install one package and fail at the next. The first 30 MB are for libraries.
check_room() { # FILE...
  needed=30720
  for file; do needed=$((needed + $(dpkg-deb --field "$file" Installed-Size))); done
  for directory in /usr:$needed /var/lib:10240 /etc:1024; do
    [ "$(free_kilobytes "${directory%:*}")" -ge "${directory#*:}" ] ||
      refuse "the disk of ${directory%:*} is too full; the packages need $((${directory#*:} / 1024)) MB there"
  done
}

# Sets the names of the packages. The package with orcd needs the same release of the one with orc.
choose_packages() {
  packages=orchestrator-cli
  [ -n "$client" ] && [ ! -e /usr/bin/orcd ] || packages="orchestrator-cli orchestrator"
}

get() { DEBIAN_FRONTEND=noninteractive apt-get -y -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold "$@"; }

install_by_apt() {
  choose_packages
  for package in $packages; do
    download_verified "${package}_${version}_$architecture.deb"
    set -- "$@" "$work/${package}_${version}_$architecture.deb"
  done
  # Without package lists, apt would find no libraries, and skip recommended packages.
  apt-cache show btrfs-progs >/dev/null 2>&1 || get -qq update || true
  check_room "$@"
  get -qq install --allow-downgrades --download-only "$@" >/dev/null 2>&1 || get -qq update || true
  get install --allow-downgrades "$@" || { echo "install.sh: apt-get cannot install the packages" >&2; exit 1; }
}

# rpm checks the room for all packages before it installs one.
install_by_dnf() {
  choose_packages
  for package in $packages; do
    download_verified "$package-$version-1.$processor.rpm"
    set -- "$@" "$work/$package-$version-1.$processor.rpm"
  done
  dnf install -y --setopt=localpkg_gpgcheck=0 "$@" ||
    { echo "install.sh: dnf cannot install the packages" >&2; exit 1; }
}

install_by_archive() {
  name=orchestrator-$version-linux-$architecture
  download_verified "$name.tar.gz"
  tar -C "$work" -xzf "$work/$name.tar.gz" --exclude="$name/packages" ||
    { refuse_if_full "$work"; refuse "tar cannot unpack $name.tar.gz"; }
  PREFIX=$prefix sh "$work/$name/install.sh" >"$work/said" || exit 1
  sed '$d' "$work/said"
}

install_by_file() {
  name=orc-$version-$system-$architecture share=$prefix/share/orchestrator
  download_verified "$name"
  download_verified components.txt
  set -- "$share/releases-address" "$share/releases-key.pem" "$share/components.txt" "$prefix/bin/orc"
  {
    mkdir -p "$prefix/bin" "$share" && cp "$work/$name" "$4.new" && chmod 755 "$4.new" &&
      cp "$work/components.txt" "$3.new" && echo "$public_key" | cat >"$2.new" && echo "$address" | cat >"$1.new"
  } || { discard "$@"; refuse "orc cannot be written to $prefix; make room there, or name another place with PREFIX"; }
  "$4.new" --version >/dev/null || { discard "$@"; refuse "$name does not run on this machine"; }
  for file; do mv -f "$file.new" "$file"; done
}

discard() { # FILE...
  for file; do rm -f "$file.new" 2>/dev/null || true; done
  rmdir "$share" "$prefix/share" "$prefix/bin" 2>/dev/null || true
}

conclude() {
  if [ $way = file ] || [ -n "$client" ]; then
    echo "orc $version is in $prefix/bin. To make a cluster, run: orc cluster init USER@HOST"
  else
    echo "Orchestrator $version is in $prefix/bin. To begin a cluster on this machine, run: orcd init"
  fi
  case :$PATH: in
    *:"$prefix/bin":*) ;;
    *) echo "Add that directory to your PATH: export PATH=$prefix/bin:\$PATH" ;;
  esac
}

main() {
  read_arguments "$@"
  find_platform
  choose_way
  umask 022
  work=$(mktemp -d) || refuse "no temporary directory can be made; make room, or name another place with TMPDIR"
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM
  # apt reads the files as a user without rights.
  chmod 755 "$work"
  refuse_if_full "$work"
  check_machine
  choose_version
  download_checksums
  "install_by_$way"
  conclude
}

main "$@" </dev/null
}
