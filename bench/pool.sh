#!/usr/bin/env bash
# Measures PostgreSQL on each kind of pool beside ext4, without a cluster. Each pool sends a snapshot every few seconds.
# The benchmark formats no real disk: a loop device with direct I/O stands for the partition below each kind.
set -euo pipefail
cd "$(dirname "$0")/.."
if [ "${1:-}" != inside ]; then
  scripts/setup.sh test peers
  exec unshare --mount --net --pid --fork --mount-proc bench/pool.sh inside
fi
programs=/usr/lib/postgresql/15/bin kinds=(ext4 partition direct cached)
declare -A says=([ext4]="a plain volume on ext4" [partition]="btrfs on a partition"
  [direct]="btrfs in a file, with direct I/O" [cached]="btrfs in a file, without direct I/O")
disks=$(mktemp -d -p "${BENCH_DIR:-/var/tmp}")
trap 'rm -rf "$disks"' EXIT
mount -t tmpfs none /mnt
cd /mnt

as_postgres() { setpriv --reuid postgres --regid postgres --clear-groups "$programs/$1" "${@:2}"; }
median() { sort -n | awk '{ all[NR] = $1 } END { print all[int((NR + 1) / 2)] }'; }

mount_new() { # TYPE FILE DIRECT-IO DIRECTORY
  local device
  device=$(losetup --find --show --sector-size 4096 --direct-io="$3" "$2")
  case $1 in
    ext4) mkfs.ext4 -q -E nodiscard,lazy_itable_init=0 "$device" ;;
    btrfs) mkfs.btrfs --quiet --nodiscard --metadata single "$device" >/dev/null ;;
  esac
  mount --mkdir -o noatime,nodiscard "$device" "$4"
  losetup --detach "$device"
}

mount_file() { # KIND DIRECT-IO
  mount_new ext4 "$disks/$1" on "below-$1"
  fallocate -l 2500M "below-$1/pool"
  mount_new btrfs "below-$1/pool" "$2" "$1"
}

prepare() { # KIND
  # A partition has all its blocks, so the first write to each must cost no more than later ones.
  dd if=/dev/zero of="$disks/$1" bs=4M count=750 oflag=direct status=none
  case $1 in
    ext4) mount_new ext4 "$disks/$1" on "$1" ;;
    partition) mount_new btrfs "$disks/$1" on "$1" ;;
    direct) mount_file "$1" on ;;
    cached) mount_file "$1" off ;;
  esac
  if [ "$1" = ext4 ]; then mkdir "$1/data"; else btrfs -q subvolume create "$1/data"; fi
  chown postgres "$1" "$1/data"
  as_postgres initdb -D "$1/data" --auth trust --locale C -k --no-sync >/dev/null
  as_postgres pg_ctl -s -D "$1/data" -l /dev/null -o "-h '' -k /mnt/$1" start
  as_postgres pgbench -h "/mnt/$1" -iq -s 20 2>/dev/null
  [ "$1" = ext4 ] || btrfs -q subvolume snapshot -r "$1/data" "$1/last"
}

send_changes() { # KIND
  btrfs -q subvolume snapshot -r "$1/data" "$1/next"
  btrfs -q send -p "$1/last" "$1/next" | cat >/dev/null
  btrfs -q subvolume delete "$1/last"
  mv "$1/next" "$1/last"
}

measure() { # KIND
  sync
  as_postgres pgbench -h "/mnt/$1" -n -c 8 -T 10 | awk '/^tps/ { print int($3) }' >>"$1.rates" &
  while [ "$1" != ext4 ] && sleep 2 && kill -0 $! 2>/dev/null; do send_changes "$1"; done
  wait $!
}

for kind in "${kinds[@]}"; do prepare "$kind"; done
for _ in $(seq "${ROUNDS:-3}"); do
  for kind in "${kinds[@]}"; do measure "$kind"; done
done
for kind in "${kinds[@]}"; do
  printf '%-38s %6d/s %5.2f\n' "${says[$kind]}" "$(median <"$kind.rates")" \
    "$(paste "$kind.rates" ext4.rates | awk '{ print $1 / $2 }' | median)"
done
