#!/usr/bin/env bash
# Builds images: Docker, podman and Orchestrator in turn, ROUNDS times. Prints medians and ratios.
#   unchanged: a Dockerfile with 10 steps, of which nothing has changed since the last build
#   copy: COPY of 10,000 files that no earlier build had
#   run: 5 RUN steps that must run
# ORC_BIN names a directory with other programs than out/bin.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/testing/isolated.sh
docker=$(scripts/docker-peer.sh)
isolate orc-bench-build "${BENCH_DIR:-/var/tmp}" "$@"

rounds=${ROUNDS:-7}
bin=$(realpath "${ORC_BIN:-out/bin}")
export DOCKER_HOST=unix://$dir/docker.sock DOCKER_CONFIG=$dir/docker-config PATH=$docker/bin:$PATH
export ORC_ENGINE=$dir/orc-run/engine.sock ORC_CONTEXT=$dir/orc/admin.json
ip link set lo up
mkdir -p /var/lib/containers "$dir"/{podman-cache,docker-config,base/bin,ten/src,copy,run}
mount --bind "$dir/podman-cache" /var/lib/containers
ln -s "$docker/cli-plugins" "$dir/docker-config/"

run() { # NAME CMD...
  local name=$1
  shift
  "$@" </dev/null >"$dir/$name.log" 2>&1 &
  echo $! >"$dir/$name.pid"
}
await() { # NAME CMD...
  local name=$1 deadline=$((SECONDS + 60))
  shift
  until "$@" >/dev/null 2>&1; do
    if [ $SECONDS -ge $deadline ] || ! kill -0 "$(cat "$dir/$name.pid")" 2>/dev/null; then
      echo "bench-build: $name does not answer" >&2
      tail -5 "$dir/$name.log" >&2
      exit 1
    fi
    sleep 0.1
  done
}
run dockerd dockerd --data-root "$dir/docker" --exec-root "$dir/docker-run" --pidfile "$dir/docker-run.pid" \
  --host "$DOCKER_HOST" --bridge none --iptables=false
run orcd "$bin/orcd" dev --data-dir "$dir/orc" --run-dir "$dir/orc-run" --cgroup-parent orc-bench-build
await dockerd docker info
await orcd "$bin/orc" image ls

podman_() {
  TMPDIR=$dir podman --root "$dir/podman" --runroot "$dir/podman-run" --tmpdir "$dir/podman-tmp" \
    --storage-driver overlay --cgroup-manager cgroupfs "$@"
}
build_docker() { docker build -q --network none -t "$1" "$2"; }
build_podman() { podman_ build -q --network host --layers --isolation chroot -t "$1" "$2"; }
build_orc() { "$bin/orc" build -q --network none -t "$1" "$2"; }

# The base image is made from busybox, because there is no registry.
cp /bin/busybox "$dir/base/bin/"
for name in sh cat echo mkdir touch rm ls; do ln -s busybox "$dir/base/bin/$name"; done
printf 'FROM scratch\nCOPY bin /bin/\nENV PATH=/bin\nCMD ["sh"]\n' >"$dir/base/Dockerfile"
cat >"$dir/ten/Dockerfile" <<'DOCKERFILE'
FROM localhost/base
ENV APP=/srv/app
WORKDIR /srv/app
RUN mkdir -p lib && echo one > lib/one
COPY requirements.txt .
RUN cat requirements.txt > lib/installed
COPY src ./src/
RUN echo built > lib/built
EXPOSE 8080
CMD ["cat", "lib/built"]
DOCKERFILE
echo flask >"$dir/ten/requirements.txt"
for i in $(seq 50); do echo "print($i)" >"$dir/ten/src/$i.py"; done
printf 'FROM localhost/base\nCOPY . /files/\n' >"$dir/copy/Dockerfile"

# Each round has other contents, so that no program has them in its cache.
fill() { # ROUND
  python3 - "$dir/copy" "$1" <<'PYTHON'
import os, random, sys
random.seed(sys.argv[2])
for directory in range(100):
    os.makedirs(f"{sys.argv[1]}/{directory}", exist_ok=True)
    for file in range(100):
        with open(f"{sys.argv[1]}/{directory}/{file}", "wb") as f:
            f.write(random.randbytes(300) * random.randint(1, 20))
PYTHON
  { echo "FROM localhost/base"; for i in 1 2 3 4 5; do echo "RUN echo $1.$i > /$i"; done; } >"$dir/run/Dockerfile"
}

measure() { # PROGRAM CASE
  local start end
  # The disk must not be at work for the program before.
  sync -f "$dir"
  # The shell's own clock is used, because starting `date` would take a tenth of the shortest build.
  start=${EPOCHREALTIME/[.,]/}
  "build_$1" "localhost/$2" "$dir/$2" >/dev/null 2>"$dir/build.log" ||
    { echo "bench-build: $1" >&2; cat "$dir/build.log" >&2; exit 1; }
  end=${EPOCHREALTIME/[.,]/}
  echo $((end - start)) >>"$dir/$1-$2.times"
}
median() { # PROGRAM CASE
  sort -n "$dir/$1-$2.times" |
    awk '{ v[NR] = $1 } END { print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2000 }'
}

programs=(docker podman orc)
cases=(ten copy run)
for program in "${programs[@]}"; do measure "$program" base; done
fill warm
for case in "${cases[@]}"; do
  for program in "${programs[@]}"; do measure "$program" "$case"; done
done
rm -f "$dir"/*.times
for ((round = 0; round < rounds; round++)); do
  fill "$round"
  for case in "${cases[@]}"; do
    for program in "${programs[@]}"; do measure "$program" "$case"; done
  done
done
docker_version=$(dockerd --version | awk '{ print $3 }' | tr -d ,)
echo "build, median ms of $rounds; Docker $docker_version, $(podman --version)"
printf '%-30s %8s %8s %13s %18s\n' build Docker podman Orchestrator "ratio to faster"
declare -A says=([ten]="10 steps, nothing changed" [copy]="COPY of 10,000 new files" [run]="5 RUN steps")
for case in "${cases[@]}"; do
  awk -v name="${says[$case]}" \
    -v d="$(median docker $case)" -v p="$(median podman $case)" -v o="$(median orc $case)" \
    'BEGIN { printf "%-30s %8d %8d %13d %18.3f\n", name, d, p, o, o / (d < p ? d : p) }'
done
