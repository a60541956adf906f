#!/usr/bin/env bash
# Measures the smallest cluster: a server and a worker with five replicas, a route and the dashboard.
# It prints the memory and the idle CPU time of each process, at first and after DEPLOYS deploys.
set -euo pipefail
cd "$(dirname "$0")/.."
scripts/setup.sh test
scripts/images.sh busybox
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
deploys=${DEPLOYS:-300} seconds=60
dir=$(mktemp -d)
. integration/standby/common.sh
trap 'lab down' EXIT

deploy() { # VERSION
  apply <<END
name: shop
services:
  web:
    image: $registry/busybox:1
    command: httpd -f -h /etc
    stop_signal: SIGKILL
    environment: {VERSION: "$1"}
    x-orc-http: {host: shop.test, port: 80}
    deploy: {replicas: 5, update_config: {parallelism: 0, monitor: 1ms}}
END
}

fetch() { lab run client curl -fsSk -o /dev/null "$@"; }
visit() {
  fetch -H 'Host: shop.test' http://10.99.0.11/hosts && fetch https://10.99.0.1:4603/ &&
    fetch -H "@$dir/header" https://10.99.0.1:4603/v1/Api/ListServices -d '{}'
}

processes() { local host; for host in server1 agent1; do ip netns pids "$(<"$dir/prefix")-$host"; done; }
name_of() { tr '\0' '\n' <"/proc/$1/cmdline" | grep -m 1 -xE 'server|agent|web|http|keeper' || echo other; } # PID
ticks_of() { awk '{ print $14 + $15 + $16 + $17 }' "/proc/$1/stat"; } # PID

report() { # TITLE
  local pid
  local -A before
  sleep 10
  for pid in $(processes); do before[$pid]=$(ticks_of "$pid"); done
  sleep $seconds
  printf '%-20s %8s %11s %12s\n' "$1" "PSS MB" "private MB" "% of a core"
  for pid in "${!before[@]}"; do
    echo "$(name_of "$pid") $(awk '/^Pss(_Anon)?:/ { printf "%s ", $2 }' "/proc/$pid/smaps_rollup")" \
      $(($(ticks_of "$pid") - before[$pid]))
  done | sort | awk -v seconds=$seconds '
    function row(name, pss, own, ticks) {
      printf "%-20s %8.1f %11.1f %12.2f\n", name, pss / 1024, own / 1024, ticks / seconds
    }
    { row($1, $2, $3, $4); pss += $2; own += $3; ticks += $4 }
    END { row("all", pss, own, ticks) }'
}

lab up 1 1
lab push busybox:1 .cache/images/busybox.tar --cmd sh >/dev/null
orc api enable >/dev/null
echo "authorization: Bearer $(orc token create bench --role viewer --ttl 2h 2>/dev/null)" >"$dir/header"
deploy 0
await "route and dashboard" visit
report "at first"
[ "$deploys" -gt 0 ] || exit 0
for version in $(seq "$deploys"); do deploy "$version"; await "route and dashboard" visit; done
report "after $deploys deploys"
