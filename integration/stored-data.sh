#!/usr/bin/env bash
# Records the data directory of a release in integration/stored/, or checks that the programs open it whole.
# DIR becomes a lab, which `lab.sh down DIR` removes. The recorded keys belong to no real cluster.
#   ORC_BIN=$(scripts/release.sh COMMIT) stored-data.sh record VERSION DIR
#   stored-data.sh check VERSION DIR
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
bin=${ORC_BIN:-$root/out/bin}
verb=$1 version=$2 dir=$3
archive=$root/integration/stored/$version.tar.gz
disk=$dir/disks/server1/root
registry=10.99.0.254:5000

# From 0.3.0 on, the data is that of a server and two workers: agent1 owns a volume whose standby is agent2.
case $version in
  0.[12].0) workers=0 archive_root=$disk ;;
  *) workers=2 archive_root=$dir/disks ;;
esac

lab() { "$root/integration/lab.sh" "$1" "$dir" "${@:2}"; }
fail() { echo "stored data: $*" >&2; exit 1; }

# The programs run at a fixed date, because the recorded certificates would otherwise expire.
set_date() { # DATE
  at_date=(env -C /srv FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0
    "LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketimeMT.so.1)" "FAKETIME=$(($(date -d "$1" +%s) - $(date +%s)))")
}
orc() { lab run server1 "${at_date[@]}" "$bin/orc" "$@" </dev/null; }
start() { # HOST ARGS of orcd...
  "$root/integration/lab.sh" run "$dir" "$1" "${at_date[@]}" "$bin/orcd" "${@:2}" --insecure-registry $registry \
    </dev/null >>"$dir/$1/log" 2>&1 &
  echo $! >"$dir/$1/pid"
  disown
}
start_node() { start "$@" --run-dir "$dir/$1/run" --cgroup-parent "$(cat "$dir/prefix")-$1"; } # HOST ARGS of orcd...
start_server() { start server1 server --advertise 10.99.0.1; }
start_worker() { start_node "$1" agent --join 10.99.0.1:4600 --pool-size 256M "${@:2}"; } # HOST FLAGS...
join() { start_worker "$1" --token "$(orc cluster info --tokens -o json | grep -oP 'agentToken": *"\K[^"]+')"; } # HOST
expect() { # PATTERN ARGS of orc...
  local deadline=$((SECONDS + 60)) said
  until said=$(orc "${@:2}" 2>&1) && [[ $said =~ $1 ]]; do
    [ $SECONDS -lt $deadline ] || fail "orc ${*:2}: expected $1, found: $said"
    sleep 0.2
  done
}

# The service borrows the machine's busybox, so that the recorded image is small.
apply() { # EDITION
  cat >"$disk/srv/compose.yaml" <<END
name: shop
services:
  db:
    image: $registry/text:1
    command: [/busybox, sleep, "100000"]
    stop_signal: SIGKILL
    environment: {EDITION: $1}
    volumes: ["data:/data", "/bin/busybox:/busybox:ro"]
    secrets: [password]
    configs: [motd]
volumes: {data: }
secrets: {password: {file: ./password}}
configs: {motd: {content: "config "}}
END
  orc apply -f compose.yaml
}

apply_standby() {
  cat >"$disk/srv/bank.yaml" <<END
name: bank
services:
  db:
    image: $registry/text:1
    command: [/busybox, sleep, "100000"]
    stop_signal: SIGKILL
    volumes: ["data:/data", "/bin/busybox:/busybox:ro"]
volumes: {data: {x-orc-standby: {keep: 90d}}}
END
  orc apply -f bank.yaml
}

# Writes into the volume with the standby, and waits until a copy has this text.
write_copied() { # TEXT
  local history=/var/lib/orchestrator/volumes/.pool/history/bank_data deadline
  expect '^$' exec bank/db.1 /busybox sh -c "printf $1 >/data/file"
  deadline=$((SECONDS + 60))
  until grep -qs "$1" "/proc/$(lab pid agent2)/root$history"/*/file; do
    [ $SECONDS -lt $deadline ] || fail "the standby gets no copy of \"$1\""
    sleep 0.2
  done
  expect 'agent2, [0-9.]+ s behind' volume ls
}

# The first text is from an earlier day, so that its snapshot stays.
record_standby() {
  set_date 2025-05-30
  start_server
  expect leader cluster info
  join agent1
  expect NODE_READY node ls -o json
  apply_standby
  join agent2
  write_copied earlier
  lab blackout
  set_date 2025-06-01
  start_server
  start_worker agent1
  start_worker agent2
  write_copied latest
}

record() {
  local host places=(server1/root/{srv,var/lib/orchestrator} agent{1,2}/root/var/lib/orchestrator)
  printf 'image ' >"$dir/text"
  printf 'a test secret' >"$disk/srv/password"
  tar -C "$dir" -cf "$dir/text.tar" text
  lab push text:1 "$dir/text.tar"
  if [ $workers -gt 0 ]; then record_standby; else set_date 2025-06-01; start_node server1 dev; fi
  expect NODE_READY node ls -o json
  apply first
  apply second
  orc exec shop/db.1 /busybox sh -c 'printf "volume " >/data/file'
  [ "$version" = 0.1.0 ] || orc cluster backup cluster.backup --password-file password
  # Free blocks of a pool would make the archive large.
  for host in $(seq -f 'agent%g' $workers); do lab run "$host" fstrim /var/lib/orchestrator/volumes/.pool; done
  lab blackout
  [ $workers -gt 0 ] || places=(srv var/lib/orchestrator)
  tar -C "$archive_root" --xattrs --xattrs-include='*' --numeric-owner --sparse -czf "$archive" "${places[@]}"
}

check() {
  local show=(exec shop/db.1 /busybox sh -c 'echo $EDITION $(/busybox cat /text /data/file /motd /run/secrets/*)')
  set_date 2025-06-02
  tar -C "$archive_root" --xattrs --xattrs-include='*' --numeric-owner -xzf "$archive"
  if [ $workers -gt 0 ]; then check_standby; else start_node server1 dev; fi
  expect '^second image volume config a test secret$' "${show[@]}"
  orc rollout undo shop/db --to 1
  expect '^first image volume config a test secret$' "${show[@]}"
  [ "$version" = 0.1.0 ] || check_backup
  echo "the data is whole"
}

# The standby is read while the owner is off, because the owner would replace a copy that does not open.
check_standby() {
  start_server
  start_worker agent2
  expect 'agent2, [^(]+ behind' volume ls
  expect_snapshot agent2 0s latest
  start_worker agent1
  expect '^latest$' exec bank/db.1 /busybox cat /data/file
  expect_snapshot agent1 2025-05-31T00:00:00Z earlier
  write_copied continued
}

expect_snapshot() { # HOST TIME TEXT
  local found
  expect "on $1 has the files" volume restore bank_data --at "$2" --to "$3" --node "$1"
  found=$(orc volume snapshot "$3" -o - | tar -xO --wildcards '*file')
  [ "$found" = "$3" ] || fail "the snapshot of $2 on $1: expected $3, found: $found"
}

check_backup() {
  lab kill server1
  start server1 server --data-dir /srv/new --advertise 10.99.0.1 \
    --restore cluster.backup --restore-password-file password
  expect 'EDITION.*second' --context new/admin.json service ls -o json
  expect password --context new/admin.json secret ls
}

ORC_LAB_OWN_FILES=1 lab net 1 $workers
"$verb"
