#!/bin/sh
# Installs Orchestrator on this machine, without a package manager and without a network. Starts nothing.
#   install.sh              in the unpacked archive; `make install` calls it in a source tree
#   install.sh --remove     stops the units and removes what was installed, but neither data nor settings
# Variables: PREFIX (default: /usr/local), DESTDIR (puts the files below this directory), PROGRAMS (directory of the
# three programs).
set -eu
here=$(cd "$(dirname "$0")" && pwd)
prefix=${PREFIX:-/usr/local} root=${DESTDIR:-} programs=${PROGRAMS:-$here/bin}
case $prefix in
  /usr | /usr/local) lib=$prefix/lib units=$lib/systemd/system ;;
  /*) lib=/etc units=/etc/systemd/system ;; # systemd looks in no other place
  *) echo "install.sh: PREFIX=$prefix is not an absolute path" >&2; exit 2 ;;
esac
presets=${units%/*}/system-preset
examples=$prefix/share/doc/orchestrator/examples
all="orc orcd orc-runtime"

# Programs that run cannot be overwritten, and no start may find half a file.
put() { # MODE FILE DESTINATION
  mkdir -p "$root${3%/*}"
  install -m "$1" "$2" "$root$3.new"
  mv -f "$root$3.new" "$root$3"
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
  rm -rf "$root$examples"
  rmdir "$root${examples%/*}" 2>/dev/null || true
  if is_live; then systemctl daemon-reload; fi
  echo "Orchestrator is removed. Its settings are still in /etc/orchestrator, and its data in /var/lib/orchestrator."
}

add() {
  for program in $all; do
    [ -x "$programs/$program" ] || { echo "install.sh: $programs/$program is missing" >&2; exit 1; }
  done
  # If the disk is full, all programs stay as they are, because those of two releases may not work together.
  mkdir -p "$root$prefix/bin"
  for program in $all; do install -m 755 "$programs/$program" "$root$prefix/bin/$program.new"; done
  for program in $all; do mv -f "$root$prefix/bin/$program.new" "$root$prefix/bin/$program"; done
  # A power failure during `orc upgrade` may leave copies of the old programs. While that of orcd exists, no other
  # upgrade can begin.
  for program in orcd orc orc-runtime; do rm -f "$root$prefix/bin/$program.before-upgrade"; done
  for unit in orcd-server.service orcd-agent.service orcd-wireguard.service; do
    sed "s|/usr/local/bin/|$prefix/bin/|" "$here/systemd/$unit" >"$work/$unit"
    put 644 "$work/$unit" "$units/$unit"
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

need_root
if [ "${1:-}" = --remove ]; then remove; exit; fi
[ $# -eq 0 ] || { echo "usage: install.sh [--remove]" >&2; exit 2; }
work=$(mktemp -d)
trap 'rm -rf "$work"; for program in $all; do rm -f "$root$prefix/bin/$program.new"; done' EXIT
add
if is_live; then
  systemctl daemon-reload
  # This fails if any file of the machine in sysctl.d has a wrong line.
  /lib/systemd/systemd-sysctl --prefix=/fs/inotify --prefix=/net/ipv4/neigh --prefix=/net/ipv6/neigh --prefix=/vm ||
    true
  for unit in orcd-server orcd-agent; do
    ! systemctl --quiet is-active $unit || echo "$unit still runs the earlier release. Run: systemctl restart $unit"
  done
fi
[ -n "$root" ] || echo "The programs are in $prefix/bin. To begin a cluster, run: systemctl enable --now orcd-server"
