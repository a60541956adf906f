#!/usr/bin/env bash
# Measures waking, the memory of sleeping previews, and a preview of a large PostgreSQL with and without a standby.
# PREVIEWS and SCALE change the sizes. SCALE=340 gives a database of 5 GB. Arguments choose parts: wake, memory, data.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/sdk.sh
scripts/setup.sh test peers
scripts/images.sh busybox postgres
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
dir=$(mktemp -d)
. integration/standby/common.sh
. integration/standby/database.sh
trap 'lab down' EXIT

median() { sort -n | awk '{ all[NR] = $1 } END { print all[int((NR + 1) / 2)] }'; }
apply_again() { local file; file=$(<"$dir/laptop/standby.yaml"); apply "$@" <<<"$file"; } # FLAG...
all_sleep() { ! orc ps | tail -n +2 | grep -v ' sleeping '; }
request_ms() { lab run client curl -fsS -o /dev/null -w '%{time_total}' "$@" | awk '{ print int($1 * 1000) }'; }

deploy_page() {
  apply <<END
name: wiki
services:
  web:
    image: $registry/busybox:1
    command: httpd -f -h /etc
    stop_signal: SIGKILL
    ports: ["8080:80"]
    x-orc-http: {host: wiki.test, port: 80}
    x-orc-sleep: 1s
END
}

measure_wake() {
  local port
  deploy_page
  for port in 80 8080; do
    for _ in $(seq 11); do
      await sleep all_sleep
      request_ms -H 'Host: wiki.test' "http://10.99.0.11:$port/hosts" >>"$dir/asleep$port"
      request_ms -H 'Host: wiki.test' "http://10.99.0.11:$port/hosts" >>"$dir/awake$port"
    done
  done
  echo "a request through a route takes $(median <"$dir/asleep80") ms asleep, and $(median <"$dir/awake80") ms awake"
  echo "through a published port, it takes $(median <"$dir/asleep8080") and $(median <"$dir/awake8080") ms"
}

# The daemons return free memory to the kernel only after a quiet time.
settled_memory() {
  local host
  await sleep all_sleep
  sleep 45
  for host in server1 agent1 agent2; do
    ip netns pids "$(<"$dir/prefix")-$host" | xargs -I PID cat /proc/PID/smaps_rollup |
      awk -v host=$host '/^Pss:/ { sum += $2 } END { printf " %s %d MB", host, sum / 1024 }'
  done
}

measure_memory() {
  local count=${PREVIEWS:-100} number
  deploy_page
  orc stack allow wiki previews:1000 >/dev/null
  # Each worker must have run a replica, so that the difference leaves out the code that this loads.
  for number in 1 2 3 4; do apply_again --preview "first-$number"; done
  echo "memory of all processes (PSS):$(settled_memory)"
  for number in $(seq "$count"); do apply_again --preview "pr-$number"; done
  echo "with $count more sleeping previews:$(settled_memory)"
  orc stack rm --wait wiki >/dev/null
}

measure_copy() { # STACK STANDBY
  local began size port
  deploy_database "$1" "$2" 5432
  client pgbench -iq -s "${SCALE:-340}" 2>/dev/null
  sql checkpoint
  [ "$2" = false ] || patience=600 await_copy "$1_data"
  orc stack allow "$1" preview:data preview:ports >/dev/null
  began=$(now_ms)
  apply_again --preview copy
  port=$(orc preview ls "$1" -o json | jq -r '.[0].addresses[0]')
  size=$(PGPORT=${port%/*} sql "select pg_size_pretty(pg_database_size('postgres'))")
  echo "a preview of $size with x-orc-standby: $2 answers after $(($(now_ms) - began)) ms"
  orc preview rm "$1.copy" >/dev/null
  measure_release "$1" "$2"
  orc stack rm --wait "$1" >/dev/null
}

# Adds a job to the stack, once without and once with a rehearsal. The database stays as it is.
measure_release() { # STACK STANDBY
  local began flags file=$dir/laptop/standby.yaml
  sed -i "s|^services:|&\n  job: {image: $registry/busybox:1, restart: 'no', command: 'true'}|" "$file"
  for flags in --wait --rehearse; do
    sed -i "s|command: 'true|& $flags|" "$file"
    began=$(now_ms)
    apply_again "$flags"
    echo "a release with $flags and x-orc-standby: $2 takes $(($(now_ms) - began)) ms"
  done
}

# The snapshots of the loading would otherwise need several times the room of the database.
measure_data() { measure_copy cloned "{keep: 1m}"; measure_copy copied false; }

lab up 1 2
lab push busybox:1 .cache/images/busybox.tar --cmd sh >/dev/null
[ $# -gt 0 ] || set -- wake memory data
for part; do "measure_$part"; done
