#!/usr/bin/env bash
# Pulls an image from a registry on this machine and unpacks it: Docker, podman and Orchestrator in turn, ROUNDS times,
# each with an empty store. One image has 200 MB in four layers, the other has 2,000 small files. Medians and ratios.
# ORC_BIN names a directory with other programs than out/bin.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/testing/isolated.sh
docker=$(scripts/docker-peer.sh)
isolate orc-bench-image "${BENCH_DIR:-/var/tmp}" "$@"

rounds=${ROUNDS:-7}
bin=$(realpath "${ORC_BIN:-out/bin}")
registry=127.0.0.1:5000
export DOCKER_HOST=unix://$dir/docker.sock DOCKER_CONFIG=$dir/docker-config PATH=$docker/bin:$PATH
export ORC_ENGINE=$dir/orc-run/engine.sock ORC_CONTEXT=$dir/orc/admin.json
ip link set lo up
# podman remembers the blobs of registries outside its store.
mkdir -p /var/lib/containers "$dir"/{podman-cache,docker-config,registry,large,small}
mount --bind "$dir/podman-cache" /var/lib/containers
ln -s "$docker/cli-plugins" "$dir/docker-config/"
# podman reads DOCKER_CONFIG too, and fails without this file.
echo "{}" >"$dir/docker-config/config.json"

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
      echo "bench-image: $name does not answer" >&2
      tail -5 "$dir/$name.log" >&2
      exit 1
    fi
    sleep 0.1
  done
}

cat >"$dir/registry.yml" <<END
version: 0.1
log: {level: error, accesslog: {disabled: true}}
storage: {filesystem: {rootdirectory: $dir/registry}}
http: {addr: $registry}
END
run registry docker-registry serve "$dir/registry.yml"
run dockerd dockerd --data-root "$dir/docker" --exec-root "$dir/docker-run" --pidfile "$dir/docker-run.pid" \
  --host "$DOCKER_HOST" --bridge none --iptables=false
run orcd "$bin/orcd" dev --data-dir "$dir/orc" --run-dir "$dir/orc-run" --cgroup-parent orc-bench-image
await registry curl -sf "http://$registry/v2/"
await dockerd docker info
await orcd "$bin/orc" image ls

# Records of random words compress to about a third, as programs and libraries do.
python3 - "$dir" <<'END'
import random, sys
random.seed(1)
words = [random.randbytes(random.randint(3, 12)) for _ in range(2000)]
data = lambda size: b"".join(random.choices(words, k=size // 7 + 1))[:size]
for layer in range(4):
    for file in range(50):
        open(f"{sys.argv[1]}/large/{layer}-{file}", "wb").write(data(1 << 20))
for file in range(2000):
    open(f"{sys.argv[1]}/small/{file}", "wb").write(data(random.randint(100, 8000)))
END
printf 'FROM scratch\nCOPY 0-* /0/\nCOPY 1-* /1/\nCOPY 2-* /2/\nCOPY 3-* /3/\n' >"$dir/large/Dockerfile"
printf 'FROM scratch\nCOPY . /files/\n' >"$dir/small/Dockerfile"
for image in large small; do
  docker build -q -t "$registry/$image:1" "$dir/$image" >"$dir/build.log" 2>&1 || { cat "$dir/build.log" >&2; exit 1; }
  docker push -q "$registry/$image:1" >/dev/null
  rm -rf "${dir:?}/$image"
done

podman_() {
  podman --root "$dir/podman" --runroot "$dir/podman-run" --tmpdir "$dir/podman-tmp" --storage-driver overlay "$@"
}
pull_docker() { docker pull -q "$1"; }
pull_podman() { podman_ pull -q --tls-verify=false "$1"; }
pull_orc() { "$bin/orc" image pull -q "$1"; }
# BuildKit's cache would keep the layers that it has built.
empty_docker() { docker image prune -af && docker builder prune -af; }
empty_podman() { podman_ rmi -af; }
empty_orc() { "$bin/orc" image prune -af; }

measure() { # PROGRAM IMAGE
  local start end
  "empty_$1" >/dev/null 2>&1
  # The disk must not be at work for the program before.
  sync -f "$dir"
  start=$(date +%s%N)
  "pull_$1" "$registry/$2:1" >/dev/null 2>"$dir/pull.log" || { cat "$dir/pull.log" >&2; exit 1; }
  end=$(date +%s%N)
  echo $(((end - start) / 1000000)) >>"$dir/$1-$2.times"
}
median() { # PROGRAM IMAGE
  sort -n "$dir/$1-$2.times" | awk '{ v[NR] = $1 } END { print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2 }'
}

programs=(docker podman orc)
for image in large small; do
  for program in "${programs[@]}"; do measure "$program" "$image"; done
done
rm -f "$dir"/*.times
for ((round = 0; round < rounds; round++)); do
  for image in large small; do
    for program in "${programs[@]}"; do measure "$program" "$image"; done
  done
done
docker_version=$(dockerd --version | awk '{ print $3 }' | tr -d ,)
echo "pull and unpack, median ms of $rounds; Docker $docker_version, $(podman --version)"
printf '%-22s %8s %8s %13s %18s\n' image Docker podman Orchestrator "ratio to faster"
declare -A says=([large]="200 MB in 4 layers" [small]="2,000 small files")
for image in large small; do
  awk -v name="${says[$image]}" \
    -v d="$(median docker $image)" -v p="$(median podman $image)" -v o="$(median orc $image)" \
    'BEGIN { printf "%-22s %8d %8d %13d %18.2f\n", name, d, p, o, o / (d < p ? d : p) }'
done
