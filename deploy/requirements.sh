#!/bin/sh
# Checks that this machine can run Orchestrator. Prints one sentence for each miss, and then exits with 1.
#   --with-packages   a library may be absent, because a package manager will install it
#   --client          checks only what orc needs
#   --allow-image     this may be a chroot or an image: without a running systemd, an old kernel is only a warning
# The packages and orc embed this script, so it needs no other file, reads no input, and works without root.
# Incremental backups also need restic 0.14 or later on the servers. They are optional, so it is not checked here.
set -u
PATH=$PATH:/usr/sbin:/sbin
LC_ALL=C
export LC_ALL
with_packages='' client='' allow_image='' status=0
for argument; do
  case $argument in
    --with-packages) with_packages=1 ;;
    --client) client=1 ;;
    --allow-image) allow_image=1 ;;
    *) echo "usage: requirements.sh [--with-packages] [--client] [--allow-image]" >&2; exit 2 ;;
  esac
done

miss() { echo "$1"; status=1; }
too_old() { echo "This machine has $1 $2, but Orchestrator needs $1 $3 or later."; } # NAME FOUND NEEDED
is_older() { [ "$(printf '%s\n' "$2" "$1" | sort -t. -k1,1n -k2,2n -k3,3n -s | head -n 1)" != "$2" ]; } # FOUND NEEDED
first_version() { grep -oE '[0-9]+(\.[0-9]+)+' | head -n 1; }

# A chroot may see the /run of its host.
runs_systemd() { [ -d /run/systemd/system ] && ! systemd-detect-virt --quiet --chroot 2>/dev/null; }

# Prints the file that the loader would choose.
find_library() { # NAME
  {
    echo "${LD_LIBRARY_PATH:-}" | tr : '\n' | sed -n "s|.\$|&/$1|p"
    ldconfig -p 2>/dev/null | sed -n "s/^[[:space:]]*$1 (.*64.*) => //p"
  } | while read -r file; do [ ! -e "$file" ] || echo "$file"; done | head -n 1
}

check_system() {
  case $(uname -sm) in
    'Linux x86_64' | 'Linux aarch64') ;;
    *) miss "This machine has $(uname -sm), but Orchestrator needs Linux on x86-64 or arm64."; return 1 ;;
  esac
  [ "$(getconf LONG_BIT 2>/dev/null)" != 32 ] ||
    miss "This machine has a system of 32 bits, but Orchestrator needs one of 64 bits."
}

check_kernel() {
  found=$(uname -r | first_version)
  is_older "$found" 5.12 || return 0
  if [ -n "$allow_image" ] && ! runs_systemd; then
    echo "$(too_old Linux "$found" 5.12) The installation goes on, because this may be an image." >&2
  else
    miss "$(too_old Linux "$found" 5.12)"
  fi
}

check_glibc() {
  found=$(getconf GNU_LIBC_VERSION 2>/dev/null | first_version)
  if [ -z "$found" ]; then
    miss "This machine has another C library than glibc, but Orchestrator needs glibc 2.34 or later."
  elif is_older "$found" 2.34; then
    miss "$(too_old glibc "$found" 2.34)"
  fi
}

check_openssl() {
  [ -z "$with_packages$(find_library libssl.so.3)" ] || return 0
  if [ -n "$(find_library libssl.so.1.1)" ]; then
    miss "This machine has OpenSSL 1.1, but Orchestrator needs OpenSSL 3."
  else
    miss "This machine has no OpenSSL, but Orchestrator needs OpenSSL 3 (the package libssl3 or openssl-libs)."
  fi
}

# The library's file name does not tell its version. Only a library with support for JSON has the version as a string.
nftables_version() { # FILE
  tr '\0' '\n' <"$1" | grep -axE '[01]\.[0-9]{1,2}\.[0-9]{1,2}(\.[0-9]{1,2})?' ||
    dpkg-query -W -f '${Version}' libnftables1 2>/dev/null ||
    rpm -qf --qf '%{VERSION}' "$1" 2>/dev/null | grep '^[0-9]'
}

check_nftables() {
  library=$(find_library libnftables.so.1)
  if [ -z "$library" ]; then
    [ -n "$with_packages" ] || miss "This machine has no libnftables, but Orchestrator needs libnftables 0.9.8 or \
later (the package libnftables1 or nftables)."
    return 0
  fi
  found=$(nftables_version "$library" | first_version)
  [ -z "$found" ] || ! is_older "$found" 0.9.8 || miss "$(too_old libnftables "$found" 0.9.8)"
}

# During `orc upgrade`, orcd runs already, and its user may have started it without systemd.
check_systemd() {
  [ -n "$allow_image${ORCHESTRATOR_UPGRADE:-}" ] || runs_systemd ||
    miss "This machine runs no systemd, but Orchestrator needs it to start orcd."
}

{
  check_system || exit 1
  check_glibc
  check_openssl
  [ -n "$client" ] || { check_kernel; check_nftables; check_systemd; }
} </dev/null
exit $status
