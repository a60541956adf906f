#!/usr/bin/env bash
# Measures the memory and the CPU time of three servers, and of an agent with COUNT idle replicas. The CPU time includes
# heartbeats and Raft, so it is an upper bound for the cost of the history.
set -euo pipefail
cd "$(dirname "$0")/.."
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
scripts/images.sh busybox
count=${COUNT:-100} seconds=60
dir=$(mktemp -d /tmp/orc-d.XXXXXX)
lab() { integration/lab.sh "$1" "$dir" "${@:2}"; }
ticks() { awk '{ print $14 + $15 }' "/proc/$(lab pid "$1")/stat"; } # HOST
trap 'lab down' EXIT

lab up 3 1 >/dev/null
lab push busybox:1 "$PWD/.cache/images/busybox.tar" >/dev/null 2>&1
echo "services: {idle: {image: '10.99.0.254:5000/busybox:1', command: sleep 9999, deploy: {replicas: $count}}}" \
  >"$dir/compose.yaml"
lab orc apply --name bench -f "$dir/compose.yaml" >/dev/null 2>&1
sleep 20
declare -A before
for host in server{1,2,3} agent1; do before[$host]=$(ticks $host); done
sleep $seconds
printf '%-28s %10s %10s %14s\n' "daemon, $count replicas" "RSS MB" "dirty MB" "% of a core"
for host in server{1,2,3} agent1; do
  awk -v host=$host -v ticks=$(($(ticks $host) - before[$host])) -v seconds=$seconds '
    /^Rss:/ { rss = $2 } /^Private_Dirty:/ { dirty = $2 }
    END { printf "%-28s %10.1f %10.1f %14.2f\n", host, rss / 1024, dirty / 1024, ticks / seconds }' \
    "/proc/$(lab pid $host)/smaps_rollup"
done
