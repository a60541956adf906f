#!/bin/sh
# Installs Orchestrator on this machine, without a package manager and without a network. Starts nothing.
#   install.sh              in the unpacked archive; `make install` calls it in a source tree
#   install.sh --client     installs only orc, which needs no root if PREFIX is yours
#   install.sh --remove     stops the units and removes what was installed, but neither data nor settings
# Variables: PREFIX (default: /usr/local), DESTDIR (puts the files below this directory), PROGRAMS (directory of the
# three programs), SHARED (directory that becomes PREFIX/share/orchestrator).
set -eu
here=$(cd "$(dirname "$0")" && pwd)
prefix=${PREFIX:-/usr/local} root=${DESTDIR:-} programs=${PROGRAMS:-$here/bin} shared=${SHARED:-$here/share}
case $prefix in
  /usr | /usr/local) lib=$prefix/lib units=$lib/systemd/system ;;
  /*) lib=/etc units=/etc/systemd/system ;; # systemd looks in no other place
  *) echo "install.sh: PREFIX=$prefix is not an absolute path" >&2; exit 2 ;;
esac
presets=${units%/*}/system-preset
examples=$prefix/share/doc/orchestrator/examples
share=$root$prefix/share/orchestrator
all="orc orcd orc-runtime"
newline='
'
# These lists are variables, because a full disk could not hold them.
staged='' made=''

refuse() { echo "install.sh: $1" >&2; exit 1; }
make_directory() {
  [ ! -d "$1" ] || return 0
  make_directory "$(dirname "$1")"
  mkdir -m 755 "$1"
  made=$1$newline$made
}
# Each file is written beside its place first. If the disk is full, the machine then keeps the whole earlier release.
put() { # MODE FILE DESTINATION
  make_directory "$root${3%/*}"
  staged=$staged$root$3$newline
  install -m "$1" "$2" "$root$3.new"
}
put_shared() {
  [ -d "$shared" ] || return 0
  make_directory "${share%/*}"
  rm -rf "$share.new"
  cp -R "$shared" "$share.new"
  chmod -R u=rwX,go=rX "$share.new"
}
# Programs that run cannot be overwritten, and no start may find half a file, also after a power failure.
commit() {
  [ -n "$root" ] || printf %s "$staged" | while read -r file; do sync "$file.new"; done
  trap - EXIT
  printf %s "$staged" | while read -r file; do mv -f "$file.new" "$file"; done
  [ ! -d "$shared" ] || { rm -rf "$share"; mv "$share.new" "$share"; }
}
discard() {
  rm -rf "$share.new"
  printf %s "$staged" | while read -r file; do rm -f "$file.new"; done
  printf %s "$made" | while read -r directory; do rmdir "$directory"; done
  echo "install.sh: nothing was installed" >&2
}
is_live() { [ -z "$root" ] && [ -d /run/systemd/system ]; }
need_root() {
  [ -n "$root" ] || [ "$(id -u)" -eq 0 ] || { echo "install.sh: run this as root, or set DESTDIR" >&2; exit 1; }
}

remove() {
  if is_live; then systemctl disable --now orcd-agent orcd-server 2>/dev/null || true; fi
  if is_live; then systemctl disable --now orcd-wireguard 2>/dev/null || true; fi
  for program in $all; do rm -f "$root$prefix/bin/$program"; done
  rm -f "$root$units/orcd-agent.service" "$root$units/orcd-server.service" "$root$presets/80-orchestrator.preset" \
    "$root$lib/sysctl.d/60-orchestrator.conf" "$root$lib/systemd/networkd.conf.d/60-orchestrator.conf" \
    "$root/etc/needrestart/conf.d/orchestrator.conf" "$root$units/orcd-wireguard.service"
  rm -rf "$root$examples" "$share"
  rmdir "$root${examples%/*}" 2>/dev/null || true
  if is_live; then systemctl daemon-reload; fi
  echo "Orchestrator is removed. Its settings are still in /etc/orchestrator, and its data in /var/lib/orchestrator."
}

# The bytes 18 and 19 of an ELF file name its processor.
processor_of() { # FILE
  case $(od -An -tx1 -j18 -N2 "$1" 2>/dev/null | tr -d ' ') in
    3e00) echo x86_64 ;;
    b700) echo aarch64 ;;
    *) echo "an unknown processor" ;;
  esac
}

check() { # [--client]
  for program in $all; do [ -f "$programs/$program" ] || refuse "$programs/$program is missing"; done
  # Files below DESTDIR are for another machine. During `orc upgrade`, the new programs run already.
  [ -z "$root${ORCHESTRATOR_UPGRADE:-}" ] || return 0
  sh "$here/requirements.sh" --allow-image "$@" >&2 || exit 1
  for program in $all; do
    found=$(processor_of "$programs/$program")
    [ "$found" = "$(uname -m)" ] ||
      refuse "$programs/$program is made for $found, but this machine has $(uname -m); use the archive for this machine"
  done
}

put_programs() { for program in $all; do put 755 "$programs/$program" "$prefix/bin/$program"; done; }

put_settings() {
  for unit in orcd-server.service orcd-agent.service orcd-wireguard.service; do
    put 644 /dev/null "$units/$unit"
    sed "s|/usr/local/bin/|$prefix/bin/|" "$here/systemd/$unit" >"$root$units/$unit.new"
  done
  put 644 "$here/systemd/orchestrator.preset" "$presets/80-orchestrator.preset"
  put 644 "$here/config/sysctl.conf" "$lib/sysctl.d/60-orchestrator.conf"
  put 644 "$here/config/networkd.conf" "$lib/systemd/networkd.conf.d/60-orchestrator.conf"
  put 644 "$here/config/needrestart.conf" /etc/needrestart/conf.d/orchestrator.conf
  for file in server.env agent.env; do
    [ -e "$root/etc/orchestrator/$file" ] || put 644 "$here/config/$file" "/etc/orchestrator/$file"
  done
  for directory in ansible cloud-init firewall monitoring; do
    for file in "$here/$directory"/*; do put 644 "$file" "$examples/$directory/${file##*/}"; done
  done
}

case $#:${1:-} in
  0:) need_root ;;
  1:--client) all=orc ;;
  1:--remove) need_root; remove; exit ;;
  *) echo "usage: install.sh [--client | --remove]" >&2; exit 2 ;;
esac
trap discard EXIT
trap 'exit 1' HUP INT TERM
check "$@"
put_programs
put_shared
if [ "$all" = orc ]; then
  commit
  [ -n "$root" ] || echo "orc is in $prefix/bin."
  exit
fi
put_settings
commit
# A power failure during `orc upgrade` may leave copies of the old programs. While that of orcd exists, no other
# upgrade can begin.
for program in orcd orc orc-runtime; do rm -f "$root$prefix/bin/$program.before-upgrade"; done
if is_live; then
  systemctl daemon-reload
  # This fails if any file of the machine in sysctl.d has a wrong line.
  /lib/systemd/systemd-sysctl --prefix=/fs/inotify --prefix=/net/ipv4/neigh --prefix=/net/ipv6/neigh --prefix=/vm ||
    true
  for unit in orcd-server orcd-agent; do
    ! systemctl --quiet is-active $unit || echo "$unit still runs the earlier release. Run: systemctl restart $unit"
  done
fi
for program in git ssh; do
  [ -n "$root" ] || command -v $program >/dev/null || echo "To read Git sources, this machine also needs $program."
done
[ -n "$root" ] || echo "The programs are in $prefix/bin. To begin a cluster, run: orcd init"
