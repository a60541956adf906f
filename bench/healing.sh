#!/usr/bin/env bash
# Measures both sides of healing, for Orchestrator and then for Docker Swarm, on the same hosts. Each has three replicas
# on three workers. It counts the replicas that dropouts replace, and times the requests that a power loss fails.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/sdk.sh
. bench/swarm.sh
scripts/setup.sh demo swarm
scripts/images.sh busybox
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
dotnet build integration/Orchestrator.Link -c Release -v quiet -nologo >/dev/null

dir=${BENCH_DIR:-/tmp/orc-bench-healing}
lab=integration/lab.sh
registry=10.99.0.254:5000
dropouts=(2 4 6 8 10)
program='mkdir /w; hostname >/w/index.html; exec httpd -f -p 80 -h /w'
ms() { echo $(($(date +%s%N) / 1000000)); }
await() { local end=$((SECONDS + 120)); until "$@"; do [ $SECONDS -lt $end ] || exit 1; sleep 0.2; done; } # CMD...

orc_replicas() { $lab orc "$dir" ps web --all | awk 'NR > 1 { print $1 }' | sort; }
swarm_replicas() { swarm 1 service ps -q web | sort; }
swarm_runs() { [ "$(swarm 1 service ps web --format '{{.CurrentState}}' | grep -c ^Running)" -eq 3 ]; }
answers() { $lab run "$dir" client curl -fs --max-time 0.5 -o /dev/null http://10.99.0.11:8080/; }

# The pause lets TCP recover, so that two dropouts are not one.
count_needless() { # LISTER
  local seconds before
  before=$($1)
  for seconds in "${dropouts[@]}"; do
    $lab link "$dir" agent3 "drop=${seconds}000"
    sleep $((seconds + 15))
  done
  comm -13 <(echo "$before") <($1) | wc -l
}

# Prints the milliseconds from the loss to the start of the last failed request.
time_failures() {
  local lost last=0 began
  lost=$(ms)
  $lab cut "$dir" agent3
  while began=$(($(ms) - lost)); [ $began -lt 30000 ]; do
    if answers; then sleep 0.05; else last=$began; fi
  done
  echo $last
}

# Swarm balances with IPVS, which not every kernel has. It stops sending to a node when it calls that node down.
time_swarm_down() {
  local lost
  lost=$(ms)
  $lab cut "$dir" agent3
  await eval 'swarm 1 node ls --format "{{.Status}}" | grep -q Down'
  echo $(($(ms) - lost))
}

measure_ours() {
  cat >"$dir/web.yaml" <<END
name: web
services:
  web: {image: "$registry/busybox:1", command: [sh, -c, "$program"], ports: ["8080:80"], deploy: {replicas: 3}}
END
  $lab orc "$dir" apply -f "$dir/web.yaml" >/dev/null
  await answers
  ours=("$(count_needless orc_replicas)" "$(time_failures)")
  for host in agent{1,2,3} server{1,2,3}; do $lab reset "$dir" $host; done
}

measure_swarm() {
  start_swarm worker
  swarm 1 service create -d --name web --replicas 3 "$registry/busybox:1" sh -c "$program" >/dev/null
  await swarm_runs
  $lab link "$dir" agent3 rtt=80
  theirs=("$(count_needless swarm_replicas)" "$(time_swarm_down)")
}

$lab down "$dir"
trap 'stop_swarm; $lab down "$dir"' EXIT
$lab up "$dir" 3 3
$lab push "$dir" busybox:1 .cache/images/busybox.tar --cmd sh >/dev/null 2>&1
$lab link "$dir" agent3 rtt=80
measure_ours
measure_swarm
verdict() { if [ "$1" -le "$2" ]; then echo "goal held"; else echo "goal missed"; fi; } # VALUE MOST
echo "$(verdict "${ours[0]}" 0): dropouts of ${dropouts[*]} s replace ${ours[0]} replicas (none; Swarm: ${theirs[0]})"
echo "$(verdict "${ours[1]}" 4000): a power loss fails requests for ${ours[1]} ms (at most 4000 ms;" \
  "Swarm calls the node down after ${theirs[1]} ms)"
