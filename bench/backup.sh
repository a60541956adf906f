#!/usr/bin/env bash
# Measures whole and incremental backups of a volume in use, into a directory. SIZE_MB is the size of its five files.
# One change rewrites 1 % in ten ranges, and another one rewrites 1 % in scattered pages of 8 KiB.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/sdk.sh
scripts/setup.sh test
scripts/images.sh busybox
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
dir=$(mktemp -d -p /var/tmp)
. integration/standby/common.sh
trap 'lab down' EXIT
bytes=$((${SIZE_MB:-5000} * 1000000))

# Hexadecimal noise compresses to about a half, and has no repetitions that restic could find.
write_pages() { # all|ranges|scattered
  python3 - "$data" "$bytes" "$1" <<'END'
import os, random, sys
directory, count, kind = sys.argv[1], int(sys.argv[2]) // 5 // 8192, sys.argv[3]
random.seed(kind)
for number in range(5):
    pages = {
        "all": range(count),
        "ranges": [start + page for start in (count // 4, count * 3 // 4) for page in range(count // 200)],
        "scattered": random.sample(range(count), count // 100),
    }[kind]
    file = os.open(f"{directory}/table{number}", os.O_WRONLY | os.O_CREAT)
    for page in pages:
        os.pwrite(file, random.randbytes(4096).hex().encode(), page * 8192)
    os.fsync(file)
END
}

stored_bytes() { find "$dir/place" -type f -printf '%s\n' | awk '{ sum += $1 } END { printf "%.0f", sum }'; }
node_bytes() { lab run agent1 ip -j -s link show eth0 | jq '.[0].stats64.tx.bytes'; }
schedule() { orc volume backup schedule db_data "$dir/place" --at yearly --password-file "$dir/password" "$@"; }
sums() { (cd "$data" && cksum table*); }

measure() { # WHAT CMD...
  local stored sent began ms
  stored=$(stored_bytes) sent=$(node_bytes) began=$(now_ms)
  "${@:2}" >/dev/null
  ms=$(($(now_ms) - began)) stored=$(($(stored_bytes) - stored)) sent=$(($(node_bytes) - sent))
  : "${whole_ms:=$ms}" "${base_bytes:=$stored}"
  echo "$ms $whole_ms $stored $base_bytes $sent" | awk -v what="$1" '{
    printf "%-24s %6.1f s (%3.0f %%) %7.1f MB to the place (%5.1f %%) %6.0f MB from the node to the leader\n",
      what, $1 / 1000, 100 * $1 / $2, $3 / 1e6, 100 * $3 / $4, $5 / 1e6 }'
}

lab up 1 1
lab push busybox:1 .cache/images/busybox.tar --cmd sh >/dev/null
apply <<END
name: db
services:
  db: {image: "$registry/busybox:1", command: sleep 1000000, stop_signal: SIGKILL, volumes: ["data:/data"]}
volumes: {data: }
END
data=$(find "$dir/agent1/data" -path '*/db_data/_data' -print -quit | grep .)
mkdir "$dir/place"
echo "a long password" >"$dir/password"
write_pages all

echo "$((bytes / 1000000)) MB with $(restic version | cut -d' ' -f1,2)"
echo "times compare with the whole backup, and the sizes of changes with the first incremental one"
measure "whole" schedule
measure "first incremental" schedule --incremental
# restic compresses better, so a comparison with the size of the whole backup would flatter it.
base_bytes=$(du -sb "$dir/place/restic" | cut -f1)
write_pages ranges
measure "1 % in ten ranges" orc volume backup now db_data
write_pages scattered
measure "1 % in scattered pages" orc volume backup now db_data

expected=$(sums)
rm "$data"/table*
began=$(now_ms)
orc volume backup restore db_data --stop >"$dir/restore.log" 2>&1 || fail "$(<"$dir/restore.log")"
echo "the restore of the last one takes $(($(now_ms) - began)) ms"
expect "the restored files" "$expected" "$(sums)"
