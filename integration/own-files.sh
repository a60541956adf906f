#!/usr/bin/env bash
# Gives a machine of lab.sh its own root directory, and holds its namespaces until it is killed. The machine has the
# programs of this computer and a copy of its /etc, but none of its other files.
#   unshare --mount --uts own-files.sh NAME DISK MOUNT...
# DISK keeps the files of the machine. A MOUNT is "ro:PATH" or "rw:PATH", with ":TARGET" if the path differs there.
set -euo pipefail
name=$1 disk=$2
shift 2
root=$disk/root
umask 022

hostname "$name"
mkdir -p "$root"/{etc,home,mnt,root,run,srv,tmp,var/lib,var/tmp} "$disk"/{etc,work}
chmod 1777 "$root/tmp" "$root/var/tmp"
mount --bind "$root" "$root"
mount -t tmpfs -o mode=755 run "$root/run"
mount -t overlay etc -o "lowerdir=/etc,upperdir=$disk/etc,workdir=$disk/work" "$root/etc"
# No question for a name may leave the lab.
rm -f "$root/etc/resolv.conf"
echo "nameserver 10.99.0.254" >"$root/etc/resolv.conf"
for place in dev proc sys; do mount --mkdir --rbind "/$place" "$root/$place"; done
for place in bin lib lib64 sbin; do ln -sfn "usr/$place" "$root/$place"; done
# Mounts below /usr count, because they may replace a library for a test.
mount --mkdir --rbind -o ro /usr "$root/usr"
for entry; do
  IFS=: read -r mode path target <<<"$entry"
  mount --mkdir --bind -o "$mode" "$path" "$root${target:-$path}"
done
cd "$root"
pivot_root . .
umount --lazy .
cd /
touch "/run/booted-$$"
exec sleep infinity
