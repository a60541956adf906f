#!/usr/bin/env bash
# Runs the same Docker CLI against dockerd and Orchestrator in turn. Prints medians and ratios.
#   run: `docker run --rm` on the default network, ROUNDS times
#   up: `docker compose up -d` of SERVICES services with a new network, COMPOSE_ROUNDS times
#   ps: `docker ps` with CONTAINERS running containers, ROUNDS times
#   build: `docker build` of a context with 500 files, unchanged and with one changed file, COMPOSE_ROUNDS times
# ORC_BIN names a directory with other programs than out/bin.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/sdk.sh
. scripts/testing/isolated.sh
. integration/checks.sh
peer=$(scripts/docker-peer.sh)
isolate orc-bench-docker "${BENCH_DIR:-/var/tmp}" "$@"

rounds=${ROUNDS:-21} compose_rounds=${COMPOSE_ROUNDS:-5} services=${SERVICES:-10} containers=${CONTAINERS:-200}
bin=$(realpath "${ORC_BIN:-out/bin}")
engines=(docker orc) image=localhost/busybox:1
unset "${!DOCKER_@}" "${!COMPOSE_@}" "${!OTEL_@}"
export DOCKER_CONFIG=$dir/config PATH=$peer/bin:$PATH COMPOSE_FILE=$dir/compose.yml COMPOSE_PROJECT_NAME=bench

on() { docker -H "unix://$dir/$1-run/docker.sock" "${@:2}"; } # ENGINE ARGS...
quietly() { on "$@" >"$dir/client.log" 2>&1 || fail "$*: $(tail -n 5 "$dir/client.log")"; }
has_running() { [ "$(on "$1" ps -q | wc -l)" = "$2" ] || fail "$1 does not run $2 containers"; }

prepare() {
  local i
  # Otherwise dockerd would use the containerd of this machine, if one runs.
  mount -t tmpfs none /run
  mkdir -p "$dir"/{config,docker-run,image/bin}
  ln -s "$peer/cli-plugins" "$dir/config/"
  echo '{}' >"$dir/daemon.json"
  cp /bin/busybox "$dir/image/bin/"
  for i in true sleep; do ln -s busybox "$dir/image/bin/$i"; done
  mkdir -p "$dir/context/src"
  for i in $(seq 500); do head -c 4096 /dev/urandom >"$dir/context/src/$i"; done
  printf '%s\n' "FROM $image" 'RUN ["/bin/true"]' 'COPY src /src' 'RUN ["/bin/true"]' >"$dir/context/Dockerfile"
  echo services: >"$COMPOSE_FILE"
  for i in $(seq "$services"); do echo "  s$i: {image: '$image', command: /bin/sleep 3600}"; done >>"$COMPOSE_FILE"
}

answers() { on "$1" info || { tail -n 3 "$dir/$1.log"; return 1; }; }
# Each engine has its own network, so that the links and firewall rules of one do not slow the other.
start() { # ENGINE CMD...
  unshare --net sh -c 'ip link set lo up && exec "$@"' - "${@:2}" </dev/null >"$dir/$1.log" 2>&1 &
  await "answer from $1" answers "$1"
  tar -C "$dir/image" -c . | quietly "$1" import - $image
}

timed() { # CASE ENGINE ARGS...
  local start end
  # The disk must not be at work for the engine before.
  sync -f "$dir"
  start=${EPOCHREALTIME/[.,]/}
  quietly "${@:2}"
  end=${EPOCHREALTIME/[.,]/}
  echo $((end - start)) >>"$dir/$1-$2.times"
}
measure_run() { timed run "$1" run --rm $image /bin/true; }
measure_ps() { timed ps "$1" ps; }
measure_up() {
  timed up "$1" compose up -d
  has_running "$1" "$services"
  quietly "$1" compose down -t 0
}
measure_build() { timed build "$1" build -t built "$dir/context"; }
measure_change() {
  echo "$EPOCHREALTIME" >"$dir/context/src/1"
  timed change "$1" build -t built "$dir/context"
}
in_turns() { # CASE ROUNDS
  local round engine
  for ((round = 0; round <= $2; round++)); do
    for engine in "${engines[@]}"; do "measure_$1" "$engine"; done
    # The first round fills caches, so it does not count.
    [ $round -gt 0 ] || rm "$dir/$1"-*.times
  done
}

fill() { # ENGINE
  seq "$containers" |
    xargs -P 4 -I{} docker -H "unix://$dir/$1-run/docker.sock" run -d --name c{} $image /bin/sleep 3600 >/dev/null
  has_running "$1" "$containers"
}

median() { # CASE ENGINE
  sort -n "$dir/$1-$2.times" | awk '{ v[NR] = $1 } END { print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2000 }'
}
report() { # CASE ROUNDS GOAL NAME
  awk -v rounds="$2" -v goal="$3" -v name="$4" -v d="$(median "$1" docker)" -v o="$(median "$1" orc)" \
    'BEGIN { printf "%-32s %6d %8.1f %13.1f %6.2f %5.1f\n", name, rounds, d, o, o / d, goal }'
}

prepare
start docker dockerd --config-file "$dir/daemon.json" --data-root "$dir/docker" --exec-root "$dir/docker-run" \
  --host "unix://$dir/docker-run/docker.sock" --exec-opt native.cgroupdriver=cgroupfs \
  --cgroup-parent /orc-bench-docker-peer
start orc "$bin/orcd" dev --data-dir "$dir/orc" --run-dir "$dir/orc-run" --cgroup-parent orc-bench-docker
in_turns run "$rounds"
in_turns up "$compose_rounds"
in_turns build "$compose_rounds"
in_turns change "$compose_rounds"
for engine in "${engines[@]}"; do fill "$engine"; done
in_turns ps "$rounds"

echo "Docker API, median ms; Docker $(on docker version -f '{{.Server.Version}}'), $(on docker compose version)"
printf '%-32s %6s %8s %13s %6s %5s\n' command rounds Docker Orchestrator ratio goal
report run "$rounds" 0.4 "docker run --rm"
report ps "$rounds" 0.8 "docker ps, $containers containers"
report up "$compose_rounds" 0.4 "docker compose up, $services services"
report build "$compose_rounds" 0.5 "docker build, unchanged"
report change "$compose_rounds" 0.5 "docker build, one changed file"
