#!/usr/bin/env bash
# Makes the files of an arm64 machine with Debian 12, once, and prints the name of the archive.
# The scripts of Debian's packages are arm64 programs, so qemu runs them. It is registered with binfmt_misc in a user
# namespace, which leaves this machine as it is. That needs Linux 6.7.
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/debian.sh
image=$PWD/.cache/images/arm64.tar
machine=systemd,libnftables1,libssl3,ca-certificates,openssh-server,iproute2,kmod,procps
tools=busybox-static,runc,gcc,libc6-dev,gcc-arm-linux-gnueabihf,tini

if [ "${1:-}" = inside ]; then
  emulator=$(unpacked bookworm "$native" qemu-user-static)
  mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
  sed "s|:/usr/libexec/|:$emulator/usr/libexec/|" "$emulator/usr/lib/binfmt.d/qemu-aarch64.conf" \
    >/proc/sys/fs/binfmt_misc/register
  mmdebstrap --quiet --mode=root --skip=check/qemu --architectures=arm64 --variant=apt --include="$machine,$tools" \
    --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/man/*' bookworm "$image.new.tar"
  mv "$image.new.tar" "$image"
  exit
fi

if [ ! -s "$image" ]; then
  echo "making image arm64 (once, cached in .cache/images)" >&2
  mkdir -p "${image%/*}"
  unpacked bookworm "$native" qemu-user-static >/dev/null
  # Only a process outside the namespace can map all users. The child says when it is ready for that, and then waits.
  coproc unshare --user --mount sh -c 'echo; read -r _ && exec scripts/tools/arm64-image.sh inside >&2'
  child=$COPROC_PID
  read -r -u "${COPROC[0]}"
  for map in uid_map gid_map; do echo '0 0 65536' >"/proc/$child/$map"; done
  echo >&"${COPROC[1]}"
  wait "$child"
fi
echo "$image"
