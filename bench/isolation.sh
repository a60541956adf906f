#!/usr/bin/env bash
# Times `run --rm` of /bin/true on the default network at each level of isolation, and with Docker and the same runsc.
# The cases take turns, ROUNDS times. ORC_BIN names a directory with other programs than out/bin.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/sdk.sh
. scripts/testing/isolated.sh
. integration/checks.sh
peer=$(scripts/docker-peer.sh)
runsc=$(scripts/runsc.sh)
isolate orc-bench-isolation "${BENCH_DIR:-/var/tmp}" "$@"

rounds=${ROUNDS:-21} image=localhost/busybox:1
bin=$(realpath "${ORC_BIN:-out/bin}")
unset "${!DOCKER_@}" "${!OTEL_@}"
export DOCKER_CONFIG=$dir/config PATH=$peer/bin:$runsc:$PATH ORC_ENGINE=$dir/orc-run/engine.sock

on() { docker -H "unix://$dir/$1-run/docker.sock" "${@:2}"; } # ENGINE ARGS...
run_none() { "$bin/orc" run --rm $image /bin/true; }
run_user() { "$bin/orc" run --rm --isolation user $image /bin/true; }
run_sandbox() { on orc run --rm --runtime runsc $image /bin/true; }
run_docker() { on docker run --rm --runtime runsc $image /bin/true; }

start() { # ENGINE CMD...
  unshare --net sh -c 'ip link set lo up && exec "$@"' - "${@:2}" </dev/null >"$dir/$1.log" 2>&1 &
  await "answer from $1" on "$1" info
  tar -C "$dir/image" -c . | on "$1" import - $image >/dev/null
}

measure() { # CASE
  local start=${EPOCHREALTIME/[.,]/}
  "run_$1" >"$dir/client.log" 2>&1 || fail "$1: $(tail -n 5 "$dir/client.log")"
  echo $((${EPOCHREALTIME/[.,]/} - start)) >>"$dir/$1.times"
  # The kernel removes the container's network afterwards, which must not slow the next case.
  sleep 0.2
}

median() { # CASE
  sort -n "$dir/$1.times" | awk '{ v[NR] = $1 } END { print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2000 }'
}
report() { # CASE OTHER-CASE OTHER-NAME GOAL
  awk -v level="$1" -v name="$3" -v goal="$4" -v own="$(median "$1")" -v other="$(median "$2")" \
    'BEGIN { printf "%-8s %8.1f  %-18s %8.1f %6.2f %5.1f\n", level, own, name, other, own / other, goal }'
}

# Otherwise dockerd would use the containerd of this machine, if one runs.
mount -t tmpfs none /run
mkdir -p "$dir"/{config,docker-run,image/bin}
cp /bin/busybox "$dir/image/bin/true"
# This runsc refuses its own network stack on new kernels.
printf '{"runtimes": {"runsc": {"path": "%s", "runtimeArgs": ["--network=host"]}}}' "$runsc/runsc" >"$dir/daemon.json"
start docker dockerd --config-file "$dir/daemon.json" --data-root "$dir/docker" --exec-root "$dir/docker-run" \
  --host "unix://$dir/docker-run/docker.sock" --exec-opt native.cgroupdriver=cgroupfs \
  --cgroup-parent /orc-bench-isolation-peer
start orc "$bin/orcd" dev --data-dir "$dir/orc" --run-dir "$dir/orc-run" --cgroup-parent orc-bench-isolation
cases=(none user sandbox docker)
for name in "${cases[@]}"; do await "a first run of $name" "run_$name"; done
# The two pairs run apart, because the keeper's launcher ends when it is idle during the slow runs.
for ((round = 0; round < rounds; round++)); do measure none; measure user; done
for ((round = 0; round < rounds; round++)); do measure sandbox; measure docker; done

echo "run --rm of /bin/true, medians of $rounds; $(runsc --version | sed -n 1p)"
printf '%-8s %8s  %-18s %8s %6s %5s\n' level ms beside ms ratio goal
report user none "no isolation" 1.2
report sandbox docker "Docker with runsc" 1.0
