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

lab() { "$root/integration/lab.sh" "$1" "$dir" "${@:2}"; }
fail() { echo "stored data: $*" >&2; exit 1; }

# The programs run at a fixed date, because the recorded certificates would otherwise expire.
set_date() { # DATE
  on_host=("$root/integration/lab.sh" run "$dir" server1 env -C /srv FAKETIME_DONT_FAKE_MONOTONIC=1
    FAKETIME_FORCE_MONOTONIC_FIX=0
    "LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketimeMT.so.1)" "FAKETIME=$(($(date -d "$1" +%s) - $(date +%s)))")
}
orc() { "${on_host[@]}" "$bin/orc" "$@" </dev/null; }
start() { # ARGS of orcd...
  "${on_host[@]}" "$bin/orcd" "$@" --insecure-registry $registry </dev/null >>"$dir/server1/log" 2>&1 &
  echo $! >"$dir/server1/pid"
  disown
}
start_machine() { start dev --run-dir "$dir/server1/run" --cgroup-parent "$(cat "$dir/prefix")-server1"; }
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

record() {
  set_date 2025-06-01
  printf 'image ' >"$dir/text"
  printf 'a test secret' >"$disk/srv/password"
  tar -C "$dir" -cf "$dir/text.tar" text
  lab push text:1 "$dir/text.tar"
  start_machine
  expect NODE_READY node ls -o json
  apply first
  apply second
  orc exec shop/db.1 /busybox sh -c 'printf "volume " >/data/file'
  [ "$version" = 0.1.0 ] || orc cluster backup cluster.backup --password-file password
  lab power-off server1
  tar -C "$disk" --xattrs --xattrs-include='*' --numeric-owner --sparse -czf "$archive" srv var/lib/orchestrator
}

check() {
  local show=(exec shop/db.1 /busybox sh -c 'echo $EDITION $(/busybox cat /text /data/file /motd /run/secrets/*)')
  set_date 2025-06-02
  tar -C "$disk" --xattrs --xattrs-include='*' --numeric-owner -xzf "$archive"
  start_machine
  expect '^second image volume config a test secret$' "${show[@]}"
  orc rollout undo shop/db --to 1
  expect '^first image volume config a test secret$' "${show[@]}"
  [ "$version" = 0.1.0 ] || check_backup
  echo "the data is whole"
}

check_backup() {
  lab kill server1
  start server --data-dir /srv/new --advertise 10.99.0.1 --restore cluster.backup --restore-password-file password
  expect 'EDITION.*second' --context new/admin.json service ls -o json
  expect password --context new/admin.json secret ls
}

ORC_LAB_OWN_FILES=1 lab net 1 0
"$verb"
