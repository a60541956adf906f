#!/usr/bin/env bash
# Runs a machine of machine.sh whose socket has a token, and Debian 13's Docker Engine as a Swarm beside it.
#   peer.sh up|down DIR     the sockets are DIR/run/docker.sock and DIR/peer/docker.sock
set -euo pipefail
dir=${2:?usage: peer.sh up|down DIR}
. "$(dirname "$0")/common.sh"
peer() { "$cli" -H "unix://$dir/peer/docker.sock" "$@"; }

up() {
  local programs
  programs=$("$root/scripts/docker-peer.sh")/bin
  machine up
  orc token create docker --role owner >"$dir/data/docker.token"
  mkdir "$dir/peer"
  echo '{}' >"$dir/peer/daemon.json"
  # With the usual /run, dockerd would use the containerd of this machine.
  PATH=$programs:$PATH setsid nsenter --net="/run/netns/$(<"$dir/name")-outside" unshare --mount \
    sh -c 'mount -t tmpfs none /run && exec "$@"' - dockerd --config-file "$dir/peer/daemon.json" \
    --data-root "$dir/peer/data" --host "unix://$dir/peer/docker.sock" --exec-opt native.cgroupdriver=cgroupfs \
    --cgroup-parent "/$(<"$dir/name")-builds" </dev/null &>"$dir/peer/log" &
  await "Docker" peer info
  peer swarm init --advertise-addr 10.97.0.2
  peer import - busybox:1 <"$root/.cache/images/busybox.tar"
  docker import - busybox:1 <"$root/.cache/images/busybox.tar"
}

down() {
  [ ! -e "$dir/name" ] || ip netns pids "$(<"$dir/name")-outside" | xargs -r kill -9 || true
  machine down
}

"$1"
