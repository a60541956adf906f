#!/usr/bin/env bash
# Moves an image with an 8 GB sparse file between Docker, podman, skopeo and Orchestrator, over a registry on this
# machine, and compares the file everywhere. Run this by hand: it takes up to an hour and 40 GB of disk, because Docker
# and podman write the holes of sparse files as zeros. CI compares a file of 100 MB (integration/course.sh).
# ORC_BIN names a directory with other programs than out/bin. PARTS names some of the checks.
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/testing/isolated.sh
isolate orc-large-files "${CHECK_DIR:-/var/tmp}" "$@"

bin=$(realpath "${ORC_BIN:-out/bin}")
parts=${PARTS:-orc_to_orc with_podman with_skopeo to_docker from_docker}
registry=127.0.0.1:5000
export DOCKER_HOST=unix://$dir/docker.sock DOCKER_CONFIG=$dir/docker-config DOCKER_BUILDKIT=0
export ORC_ENGINE=$dir/orc-run/engine.sock ORC_CONTEXT=$dir/orc/admin.json
ip link set lo up
# podman remembers the blobs of registries outside its store.
mkdir -p /var/lib/containers "$dir"/{podman-cache,docker-config,registry,files}
mount --bind "$dir/podman-cache" /var/lib/containers
echo '{}' >"$dir/docker-config/config.json"

fail() { echo "check-large-files: $*" >&2; tail -n 5 "$dir"/*.log >&2; exit 1; }
await() { # WHAT CMD...
  local deadline=$((SECONDS + 60)) what=$1
  shift
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $deadline ] || fail "$what does not answer"
    sleep 0.1
  done
}
cat >"$dir/registry.yml" <<END
version: 0.1
log: {level: error, accesslog: {disabled: true}}
storage: {filesystem: {rootdirectory: $dir/registry}}
http: {addr: $registry}
END
docker-registry serve "$dir/registry.yml" >"$dir/registry.log" 2>&1 &
dockerd --data-root "$dir/docker" --exec-root "$dir/docker-run" --pidfile "$dir/docker-run.pid" --host "$DOCKER_HOST" \
  --bridge none --iptables=false >"$dir/docker.log" 2>&1 &
"$bin/orcd" dev --data-dir "$dir/orc" --run-dir "$dir/orc-run" --cgroup-parent orc-large-files >"$dir/orc.log" 2>&1 &
await "the registry" curl -sf "http://$registry/v2/"
await Docker docker info
await orcd "$bin/orc" image ls

podman_() {
  podman --root "$dir/podman" --runroot "$dir/podman-run" --tmpdir "$dir/podman-tmp" --storage-driver overlay "$@"
}
pull() { # PROGRAM IMAGE
  case $1 in
    docker) docker pull -q "$2" ;;
    podman) podman_ pull -q --tls-verify=false "$2" ;;
    orc) "$bin/orc" pull -q "$2" ;;
  esac >"$dir/pull.log" 2>&1 || fail "$1 cannot pull $2"
}
remove() { # PROGRAM IMAGE
  case $1 in
    docker) docker rmi "$2" ;;
    podman) podman_ rmi "$2" ;;
    orc) "$bin/orc" rmi "$2" ;;
  esac >/dev/null
}
# Compares the large file in an image with the original.
compare() { # PROGRAM IMAGE
  local run=$1
  case $1 in podman) run=podman_ ;; orc) run=$bin/orc ;; esac
  "$run" create --name look --network none "$2" /none >/dev/null 2>"$dir/create.log" || fail "$1 makes no container"
  "$run" export look | tar -xO --wildcards '*large' | cmp - "$dir/files/large" || fail "$2 differs in $1"
  "$run" rm look >/dev/null
}
check() { # PROGRAM IMAGE
  local start=$SECONDS
  pull "$1" "$2"
  compare "$1" "$2"
  echo "$1 has the file of $2 ($((SECONDS - start)) s)"
}

make_file() {
  truncate -s 8G "$dir/files/large"
  head -c 1000000 /dev/urandom | dd of="$dir/files/large" bs=1M seek=3000 conv=notrunc status=none
  printf end | dd of="$dir/files/large" bs=1 seek=$((8 * 1024 ** 3 - 3)) conv=notrunc status=none
  tar -C "$dir/files" -S -cf "$dir/files.tar" large
  "$bin/orc" image import "$dir/files.tar" $registry/ours:1 2>/dev/null
}

orc_to_orc() {
  local size
  check orc $registry/ours:1
  size=$(du -sm "$dir/orc/images/layers" | cut -f1)
  [ "$size" -lt 100 ] || fail "the file takes $size MB, so its holes are lost"
  remove orc $registry/ours:1
}

with_podman() {
  check podman $registry/ours:1
  podman_ push -q --tls-verify=false $registry/ours:1 $registry/podman:1
  remove podman $registry/ours:1
  check orc $registry/podman:1
  remove orc $registry/podman:1
}

digest_of() { skopeo inspect --raw --tls-verify=false "$1" | sha256sum; } # IMAGE
# skopeo unpacks nothing, so tar reads the layer that skopeo has pulled. It is the largest file of the image.
with_skopeo() {
  local layer
  skopeo copy -q --src-tls-verify=false docker://$registry/ours:1 "dir:$dir/skopeo"
  [ "$(sha256sum <"$dir/skopeo/manifest.json")" = "$(digest_of docker://$registry/ours:1)" ] ||
    fail "skopeo has pulled another digest"
  layer=$dir/skopeo/$(ls -S "$dir/skopeo" | sed -n 1p)
  tar -xOf "$layer" --wildcards '*large' | cmp - "$dir/files/large" || fail "the file differs in skopeo"
  echo "skopeo has the file of $registry/ours:1"
  skopeo copy -q --dest-tls-verify=false "dir:$dir/skopeo" docker://$registry/skopeo:1
  [ "$(digest_of docker://$registry/skopeo:1)" = "$(digest_of docker://$registry/ours:1)" ] ||
    fail "skopeo has pushed another digest"
  check orc $registry/skopeo:1
  remove orc $registry/skopeo:1
}

to_docker() {
  check docker $registry/ours:1
  remove docker $registry/ours:1
}

from_docker() {
  printf 'FROM scratch\nCOPY large /\n' >"$dir/files/Dockerfile"
  docker build -q -t $registry/theirs:1 "$dir/files" >"$dir/build.log" 2>&1 || fail "Docker builds no image"
  docker push -q $registry/theirs:1 >/dev/null
  remove docker $registry/theirs:1
  check orc $registry/theirs:1
  remove orc $registry/theirs:1
}

make_file
for part in $parts; do $part; done
echo "check-large-files: the file is equal in: $parts"
