#!/usr/bin/env bash
# Tests on emulated machines, which have cgroup version 2 alone and WireGuard. They run a Debian kernel in qemu, and
# need no KVM.
#   test-v2.sh [PART...]    without a name: all but small, and trixie, which differs little from bookworm
#     bookworm, trixie      the Debian packages on Debian 12 and 13 with systemd (tests/cgroup-v2/systemd)
#     runtime               the container runtime (tests/cgroup-v2/runtime)
#     cluster               a cluster on three hosts (tests/cgroup-v2/cluster)
#     paused                an agent whose machine is paused and resumed (tests/cgroup-v2/paused.sh)
#     power                 a server whose machine loses its power (tests/cgroup-v2/power)
#     standby               a standby and an owner of a volume that lose their power (tests/cgroup-v2/standby.sh)
#     reboots               three workers with systemd that reboot under requests (tests/cgroup-v2/reboots.sh)
#     shared                uploads in a shared volume of three workers that reboot and fail (tests/cgroup-v2/shared.sh)
#     storage               NFS, SMB, AppArmor and the memory of all containers (tests/cgroup-v2/storage)
#     isolation             tests of isolation and egress (tests/cgroup-v2/isolation); SANDBOX=1 adds gVisor
#     small                 MINUTES=20 of deploys on a machine with 512 MB (tests/cgroup-v2/small)
# KERNEL=PACKAGE chooses another kernel of Debian's; VERBOSE=1 shows the guest's console.
set -euo pipefail
cd "$(dirname "$0")/../.."
scripts/setup.sh v2
cache=.cache/v2 bin=${ORC_BIN:-out/bin}
mkdir -p $cache
[ -x "$bin/orc-runtime" ] || { echo "test-v2: $bin/orc-runtime is missing: make publish" >&2; exit 1; }

newest_kernel() {
  apt-cache depends linux-image-cloud-amd64 2>/dev/null | awk '/Depends: linux-image/ { print $2; exit }'
}
package=${KERNEL:-$(newest_kernel)}
[ -n "$package" ] || { apt-get update >/dev/null && package=$(newest_kernel); }
[ -n "$package" ] || {
  echo "test-v2: Debian offers no linux-image-cloud-amd64 here; name a kernel with KERNEL=PACKAGE" >&2
  exit 1
}
kernel=$cache/$package
if [ ! -d "$kernel" ]; then
  echo "fetching $package (once, cached in $cache)"
  download=$(mktemp -d)
  (cd "$download" && { apt-get download "$package" || { apt-get update && apt-get download "$package"; }; }) \
    >"$download/log" 2>&1 || { cat "$download/log" >&2; exit 1; }
  rm -rf "$kernel.new"
  dpkg -x "$download"/*.deb "$kernel.new"
  mv "$kernel.new" "$kernel"
  rm -rf "$download"
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
passed=0 failed=0

modules() {
  local name
  for name in "$@"; do find "$kernel" -name "$name.ko" -exec cp {} "$work/root/modules/" \;; done
}

pack() { (cd "$work/root" && find . | cpio --quiet -o -H newc | gzip -1) >"$work/initrd"; }

# qemu emulates vector instructions, the HPET clock and the defences against CPU flaws slowly. It also translates a
# program again for each random address. So guests have a plain processor and these settings.
speed="mitigations=off init_on_alloc=0 norandmaps tsc=reliable"

# Boots what is in root/, which powers itself off after a line "counts: N passed, N failed".
boot() { # NAME SECONDS MEGABYTES [QEMU ARGS...]
  local name=$1 seconds=$2 memory=$3
  shift 3
  pack
  timeout --kill-after=10 "$seconds" qemu-system-x86_64 -accel tcg,thread=multi -cpu qemu64 -m "$memory" -smp 2 \
    -nodefaults -no-user-config -display none -no-reboot -serial stdio -kernel "$kernel"/boot/vmlinuz-* \
    -initrd "$work/initrd" -append "console=ttyS0 quiet panic=-1 hugepages=4 $speed" "$@" \
    </dev/null >"$work/console" 2>&1 || true
  tr -d '\r' <"$work/console" >"$work/lines"
  count "$name"
}

# Adds up what the cases said.
count() { # NAME
  local name=$1
  if [ -n "${VERBOSE:-}" ]; then cat "$work/lines"; else grep -E '^(ok|not ok) ' "$work/lines" || true; fi
  if [[ $(grep '^counts: ' "$work/lines") =~ ([0-9]+)\ passed,\ ([0-9]+)\ failed ]]; then
    passed=$((passed + BASH_REMATCH[1])) failed=$((failed + BASH_REMATCH[2]))
  else
    echo "not ok $name: it ended without its counts, after:"
    tail -20 "$work/lines"
    failed=$((failed + 1))
  fi
}

begin() {
  rm -rf "$work/root" "$work/disk"
  mkdir -p "$work/root/bin" "$work/root/modules"
  install -m 755 "$(type -P busybox)" "$work/root/bin/busybox"
}

runtime() {
  begin
  install -m 755 "$bin/orc-runtime" "$work/root/bin/orc-runtime"
  install -m 755 tests/cgroup-v2/init "$work/root/init"
  install -m 644 tests/cgroup-v2/runtime "$work/root/cases"
  modules configfs null_blk
  boot runtime 400 1024
}

# Prepares a guest with Debian and the programs, which runs a file of tests/cgroup-v2.
prepare_guest() { # CASES [IMAGE]
  scripts/images.sh busybox "${2:-guest}"
  begin
  mkdir -p "$work/root/project/out/bin" "$work/disk"
  cp "$bin"/{orcd,orc,orc-runtime} "$work/root/project/out/bin/"
  cp "tests/cgroup-v2/$1" "$work/root/project/cases"
  install -m 755 tests/cgroup-v2/init-disk "$work/root/init"
  modules virtio_ring virtio virtio_pci_legacy_dev virtio_pci_modern_dev virtio_pci virtio_blk
  make_archive .cache/images/busybox.tar busybox:1 "$work/disk/busybox-image.tar"
  make_disk ".cache/images/${2:-guest}.tar"
}

cluster() {
  prepare_guest cluster
  cp .cache/images/busybox.tar "$work/root/project/out/bin/"
  install -D -t "$work/root/project/integration" integration/lab.sh
  gcc -static -Os -o "$work/root/project/sctp" tests/cgroup-v2/sctp.c
  chmod u+w "$work/root/project/out/bin/busybox.tar"
  tar -C "$work/root/project" --append -f "$work/root/project/out/bin/busybox.tar" ./sctp
  boot cluster 700 2500 -drive "file=$work/disk.img,if=virtio,format=raw,cache=unsafe"
}

# A disk with Debian's programs and what lies in disk/ already.
make_disk() { # TAR [SIZE]
  tar -C "$work/disk" -xf "$1"
  cp -r "$kernel/lib/modules" "$work/disk/lib/"
  chroot "$work/disk" depmod "$(ls "$kernel/lib/modules")"
  rm -f "$work/disk.img"
  truncate -s "${2:-3G}" "$work/disk.img"
  PATH=$PATH:/usr/sbin:/sbin mke2fs -q -t ext4 -d "$work/disk" "$work/disk.img"
}

# As `docker save` writes it.
make_archive() { # ROOTFS NAME FILE
  local layer
  layer=$(sha256sum "$1" | cut -d' ' -f1)
  mkdir "$work/archive"
  cp "$1" "$work/archive/layer.tar"
  printf '{"architecture":"amd64","os":"linux","config":{},"rootfs":{"type":"layers","diff_ids":["sha256:%s"]}}' \
    "$layer" >"$work/archive/config.json"
  printf '[{"Config":"config.json","RepoTags":["%s"],"Layers":["layer.tar"]}]' "$2" >"$work/archive/manifest.json"
  tar -C "$work/archive" -cf "$3" manifest.json config.json layer.tar
  rm -r "$work/archive"
}

# Makes a release archive for `orc upgrade`. Each program gets one more byte, because equal programs are not replaced.
make_release() { # FILE
  local program
  mkdir -p "$work/release/bin"
  for program in orc orcd orc-runtime; do
    { cat "$bin/$program"; echo; } >"$work/release/bin/$program"
    chmod +x "$work/release/bin/$program"
  done
  PROGRAMS=$work/release/bin QUICK=1 PACKAGES=$work/release/packages VERSION=100 scripts/releasing/package.sh >/dev/null
  tar -C "$work" -cf - release | gzip -1 >"$1"
  rm -r "$work/release"
}

# Prepares a guest in which systemd runs a file of tests/cgroup-v2. Its disk has the Debian packages.
prepare_systemd() { # IMAGE CASES
  local units=$work/disk/etc/systemd/system unit
  scripts/images.sh busybox "$1"
  begin
  mkdir -p "$units"/{multi-user,network-online}.target.wants "$work/root/project"
  PROGRAMS=$bin QUICK=1 PACKAGES=$work/disk/packages/first scripts/releasing/package.sh >/dev/null
  cp tests/cgroup-v2/{orc-cases,uplink}.service "$units/"
  # Nobody logs in, and each of these costs seconds.
  for unit in getty@tty1 serial-getty@ttyS0 systemd-logind e2scrub_reap; do ln -s /dev/null "$units/$unit.service"; done
  ln -s ../orc-cases.service "$units/multi-user.target.wants/"
  ln -s ../uplink.service "$units/network-online.target.wants/"
  cp "tests/cgroup-v2/$2" "$work/disk/cases"
  make_archive .cache/images/busybox.tar busybox:1 "$work/disk/busybox-image.tar"
  install -m 755 tests/cgroup-v2/init-disk "$work/root/init"
  modules virtio_ring virtio virtio_pci_legacy_dev virtio_pci_modern_dev virtio_pci virtio_blk
}

# The Debian packages, on a machine that is restarted in between.
packages() { # IMAGE
  prepare_systemd "$1" systemd
  PROGRAMS=$bin QUICK=1 PACKAGES=$work/disk/packages/second VERSION=99 scripts/releasing/package.sh >/dev/null
  make_release "$work/disk/packages/release.tar.gz"
  make_disk ".cache/images/$1.tar"
  boot "$1" 400 1500 -drive "file=$work/disk.img,if=virtio,format=raw,cache=unsafe"
  boot "$1 after its restart" 400 1500 -drive "file=$work/disk.img,if=virtio,format=raw,cache=unsafe"
}
bookworm() { packages guest; }
trixie() { packages trixie; }

small() {
  local minutes=${MINUTES:-20}
  scripts/setup.sh peers
  scripts/images.sh postgres
  prepare_systemd guest small
  echo "$minutes" >"$work/disk/minutes"
  make_archive .cache/images/postgres.tar postgres:1 "$work/disk/postgres-image.tar"
  make_disk .cache/images/guest.tar 10G
  boot small $((minutes * 60 + 900)) 512 -drive "file=$work/disk.img,if=virtio,format=raw,cache=unsafe"
}

power() {
  prepare_guest power
  boot "power" 300 1500 -drive "file=$work/disk.img,if=virtio,format=raw,cache=unsafe"
  boot "power after the cut" 300 1500 -drive "file=$work/disk.img,if=virtio,format=raw,cache=unsafe"
}

storage() {
  prepare_guest storage storage
  boot storage 900 2000 -drive "file=$work/disk.img,if=virtio,format=raw,cache=unsafe"
}

# Linux 6.1 maps the ids of fewer file systems than later kernels. ORC_NODE_TESTS names tests that are built already.
isolation() {
  local tests=${ORC_NODE_TESTS:-tests/Orchestrator.Node.Tests/bin/Release/net10.0} tree=$work/disk/tree
  . scripts/sdk.sh
  [ -n "${ORC_NODE_TESTS:-}" ] || dotnet build tests/Orchestrator.Node.Tests -c Release -v quiet -nologo
  scripts/images.sh guest
  begin
  mkdir -p "$work/root/project" "$tree"/{dotnet,out/bin,.cache/runsc}
  cp -r "$DOTNET_ROOT"/{host,shared} "$tree/dotnet/"
  cp -r "$tests" "$tree/tests"
  cp "$bin/orc-runtime" "$tree/out/bin/"
  cp Orchestrator.sln "$tree/"
  [ -z "${SANDBOX:-}" ] || cp "$(scripts/runsc.sh)/runsc" "$tree/.cache/runsc/"
  cp tests/cgroup-v2/isolation "$work/root/project/cases"
  install -m 755 tests/cgroup-v2/init-disk "$work/root/init"
  modules virtio_ring virtio virtio_pci_legacy_dev virtio_pci_modern_dev virtio_pci virtio_blk
  make_disk .cache/images/guest.tar 8G
  boot isolation 1500 2000 -drive "file=$work/disk.img,if=virtio,format=raw,cache=unsafe"
}

# The server and a second agent run here, so the guest can be paused.
paused() {
  scripts/setup.sh v2 demo
  prepare_guest paused
  pack
  ORC_BIN=$(realpath "$bin") tests/cgroup-v2/paused.sh \
    "$kernel"/boot/vmlinuz-* "$work/initrd" "$work/disk.img" >"$work/lines" 2>&1 || true
  count paused
}

standby() {
  scripts/setup.sh test peers
  prepare_guest standby
  scripts/images.sh postgres
  pack
  ORC_BIN=$(realpath "$bin") tests/cgroup-v2/standby.sh \
    "$kernel"/boot/vmlinuz-* "$work/initrd" "$work/disk.img" "$speed" >"$work/lines" 2>&1 || true
  count standby
}

# Three workers with systemd, whose server and clients run here.
with_workers() { # SCRIPT
  prepare_systemd guest worker
  cp tests/cgroup-v2/worker-uplink.service "$work/disk/etc/systemd/system/uplink.service"
  make_disk .cache/images/guest.tar
  pack
  ORC_BIN=$(realpath "$bin") "tests/cgroup-v2/$1.sh" \
    "$kernel"/boot/vmlinuz-* "$work/initrd" "$work/disk.img" "$speed" >"$work/lines" 2>&1 || true
  count "$1"
}
reboots() { scripts/setup.sh test && with_workers reboots; }
shared() { scripts/setup.sh test peers && scripts/images.sh webdav && with_workers shared; }

# The parts run in turn, because each emulated machine keeps two processors busy.
[ $# -gt 0 ] || set -- bookworm runtime cluster paused power standby reboots shared storage isolation
for part in "$@"; do
  began=$SECONDS
  $part
  echo "$part took $((SECONDS - began)) s"
done
echo "version 2: $passed passed, $failed failed"
[ "$failed" -eq 0 ]
