#!/usr/bin/env bash
# The steps of a Docker course with the registry of a cluster: load an image, run it, change it, push it, and run it on
# another node. Docker, Podman and skopeo push and pull the same images, with equal digests and equal files.
#   course.sh DIR: a running cluster of lab.sh with three workers and ORC_LAB_OWN_FILES=1
set -euo pipefail

root=$(cd "$(dirname "$0")/.." && pwd)
# Docker and Podman keep images and certificates in these places of the machine, so they are hidden here.
if [ -z "${COURSE_IS_HIDDEN:-}" ]; then
  COURSE_IS_HIDDEN=1 exec unshare --mount --propagation private -- "$0" "$@"
fi
for place in /var/lib/containers /run/containers /etc/docker; do
  mkdir -p $place
  mount -t tmpfs none $place
done

lab=$root/integration/lab.sh
cluster=$1
dir=$cluster/course
own=10.99.0.11:4602 other=10.99.0.12:4602 debian=10.99.0.254:5000
mkdir -p "$dir/docker" "$dir/engine"
mount -t tmpfs none "$dir/engine"
export DOCKER_CONFIG=$dir/docker DOCKER_HOST=unix://$dir/docker.sock REGISTRY_AUTH_FILE=$dir/docker/config.json

fail() { echo "course: $*" >&2; tail -n 20 "$dir"/*.log >&2; exit 1; }
same() { [ -n "$2" ] && [ "$2" = "$3" ] || fail "$1: \"$2\" and \"$3\" differ"; }
await() { # WHAT CMD...
  local deadline=$((SECONDS + 30)) what=$1
  shift
  until "$@" >"$dir/await.log" 2>&1; do
    [ $SECONDS -lt $deadline ] || fail "gave up waiting for $what"
    sleep 0.1
  done
}
orc() { "$lab" orc "$cluster" "$@"; }
client() { "$lab" run "$cluster" client "$@"; }
# Runs orc on a worker, where it also manages the machine's own images and containers.
on() { # WORKER ARGS...
  cp "$cluster/admin.json" "$cluster/$1/"
  ORC_CONTEXT=$cluster/$1/admin.json DOCKER_CONFIG=$cluster/$1/docker ORC_ENGINE=$cluster/$1/run/engine.sock \
    "$lab" run "$cluster" "$1" "${ORC_BIN:-$root/out/bin}/orc" "${@:2}"
}

engine=
end() {
  [ -z "$engine" ] || { kill "$engine" 2>/dev/null && wait "$engine"; } || true
  umount -l "$dir/engine" 2>/dev/null || true
}
trap end EXIT
nsenter --net="/run/netns/$(cat "$cluster/prefix")-client" -- dockerd --data-root "$dir/engine/data" \
  --exec-root "$dir/engine/exec" -H "$DOCKER_HOST" --pidfile "$dir/docker.pid" --insecure-registry $debian \
  --bridge=none --iptables=false --ip6tables=false --ip-forward=false >"$dir/docker.log" 2>&1 &
engine=$!

# Makes a tree with everything that a layer can express.
make_files() { # DIRECTORY
  mkdir -p "$1"
  tar -C "$1" -xf "$root/.cache/images/busybox.tar"
  mkdir -m 1750 "$1/odd"
  echo gone >"$1/gone"
  echo text >"$1/odd/text"
  cp "$1/odd/text" "$1/odd/program"
  ln "$1/odd/text" "$1/odd/hard-link"
  ln -s /odd/text "$1/odd/link"
  mknod "$1/odd/device" c 1 3
  mkfifo "$1/odd/pipe"
  truncate -s 100M "$1/odd/sparse"
  printf x | dd of="$1/odd/sparse" bs=1 seek=50000000 conv=notrunc status=none
  echo latin >"$1/odd/$(printf 'caf\351')"
  chown 1234:5678 "$1/odd/text"
  chmod 4755 "$1/odd/program"
  setcap cap_net_raw=ep "$1/odd/program"
  touch -d '2001-02-03 04:05:06' "$1/odd/text"
}
# Lists files with their type, mode, owners, time, links, size, capabilities and content.
list() { # DIRECTORY
  (
    cd "$1"
    LC_ALL=C find . ! -name . -printf '%P|%y|%m|%U:%G|%Ts|%n|%l|%s\n' | sort
    getcap -r . | sort
    LC_ALL=C find . -type f -print0 | sort -z | xargs -0 sha256sum
  )
}

make_files "$dir/files"
tar -C "$dir/files" --xattrs --xattrs-include='*' --numeric-owner -cf "$dir/files.tar" .
await "Docker" client docker info
client docker import "$dir/files.tar" course:1 >/dev/null
client docker save course:1 -o "$cluster/agent1/course.tar"

password=$(orc registry user add student --push)
for registry in $own $other; do
  mkdir -p /etc/docker/certs.d/$registry
  orc registry ca >/etc/docker/certs.d/$registry/ca.crt
  client docker login -u student --password-stdin $registry <<<"$password" >"$dir/login.log" 2>&1 || fail "no login"
done
for worker in agent1 agent2; do cp -r "$DOCKER_CONFIG" "$cluster/$worker/"; done

on agent1 load -i "$cluster/agent1/course.tar"
same "the output of a container" "hello" "$(on agent1 run --rm course:1 echo hello)"
on agent1 run --name draft course:1 sh -c 'echo changed >/file; rm /gone'
on agent1 commit -m "change a file" draft course:2
on agent1 history course:2 | grep -q "change a file" || fail "the history lacks the last step"
for name in $own/course:2 $debian/course:2; do
  on agent1 tag course:2 $name
  on agent1 push $name
done
digest() { client skopeo inspect --tls-verify="${2:-true}" --format '{{.Digest}}' "docker://$1"; }
pushed=$(digest $own/course:2)
same "the digests of both registries" "$pushed" "$(digest $debian/course:2 false)"
same "the digests of both nodes" "$pushed" "$(digest $other/course:2)"

on agent1 rm draft
on agent1 rmi -f course:1 course:2 $own/course:2 $debian/course:2
on agent2 pull $other/course:2
same "the changed file on another node" "changed" "$(on agent2 run --rm $other/course:2 cat /file)"

client docker pull -q $other/course:2 >/dev/null
client docker tag $other/course:2 $own/course/docker:1
client docker push -q $own/course/docker:1 >/dev/null
client podman pull -q $own/course/docker:1 >/dev/null
same "Podman's digest" "$(digest $own/course/docker:1)" \
  "$(client podman image inspect --format '{{.Digest}}' $own/course/docker:1)"
tree=$(client podman image mount $own/course/docker:1)
[ ! -e "$tree/gone" ] || fail "a removed file is back"
list "$dir/files/odd" >"$dir/expected"
list "$tree/odd" >"$dir/podman"
on agent2 run --name files $other/course:2 true
on agent2 export -o "$cluster/agent2/exported.tar" files
on agent2 rm files
mkdir "$dir/exported"
tar -C "$dir/exported" --xattrs --xattrs-include='*' -xf "$cluster/agent2/exported.tar"
list "$dir/exported/odd" >"$dir/orc"
diff "$dir/expected" "$dir/podman" >&2 || fail "Podman has other files"
diff "$dir/expected" "$dir/orc" >&2 || fail "orc has other files"

# GNU tar writes sparse files in a form that Docker does not unpack. An import must change it.
tar -C "$dir/files/odd" -S -cf "$cluster/agent1/sparse.tar" sparse
on agent1 image import "$cluster/agent1/sparse.tar" $debian/course/sparse:1 --insecure-registry $debian
client docker pull -q $debian/course/sparse:1 >/dev/null
client docker tag $debian/course/sparse:1 $own/course/sparse:1
client docker push -q $own/course/sparse:1 >/dev/null
client docker create --name sparse $own/course/sparse:1 none >/dev/null
same "the sparse file in Docker" "$(sha256sum <"$dir/files/odd/sparse")" \
  "$(client docker export sparse | tar -xO sparse | sha256sum)"
on agent2 pull $own/course/sparse:1

cat >"$cluster/laptop/compose.yaml" <<END
services:
  web:
    image: $own/course/docker:1
    command: sleep 1000
    deploy: { mode: global }
END
orc apply -f "$cluster/laptop/compose.yaml" --name course
orc stack rm course
echo "course: Docker, Podman, skopeo and orc agree"
