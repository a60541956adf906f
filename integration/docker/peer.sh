#!/usr/bin/env bash
# Runs a machine of machine.sh whose socket has a token, and Debian 13's Docker Engine as a Swarm beside it.
#   peer.sh up|down DIR       the sockets are DIR/run/docker.sock and DIR/peer/docker.sock
#   peer.sh alone|swarm DIR   the two halves of `up`: both engines without a Swarm, and then the Swarm and the token
set -euo pipefail
dir=${2:?usage: peer.sh up|alone|swarm|down DIR}
. "$(dirname "$0")/common.sh"
peer() { "$cli" -H "unix://$dir/peer/docker.sock" "$@"; }

alone() {
  local programs
  programs=$("$root/scripts/docker-peer.sh")/bin
  machine up
  mkdir "$dir/peer"
  echo '{}' >"$dir/peer/daemon.json"
  # With the usual /run, dockerd would use the containerd of this machine.
  PATH=$programs:$PATH setsid nsenter --net="/run/netns/$(<"$dir/name")-outside" unshare --mount \
    sh -c 'mount -t tmpfs none /run && exec "$@"' - dockerd --config-file "$dir/peer/daemon.json" \
    --data-root "$dir/peer/data" --host "unix://$dir/peer/docker.sock" --exec-opt native.cgroupdriver=cgroupfs \
    --cgroup-parent "/$(<"$dir/name")-builds" </dev/null &>"$dir/peer/log" &
  # Docker finds the same images at the same address in its own network.
  machine outside setsid docker-registry serve "$dir/registry.yml" </dev/null &>"$dir/peer/registry.log" &
  await "Docker's registry" machine outside curl -sf http://127.0.0.1:5000/v2/
  await "Docker" peer info
  peer import - busybox:1 <"$root/.cache/images/busybox.tar"
  docker import - busybox:1 <"$root/.cache/images/busybox.tar"
}

swarm() {
  orc token create docker --role owner >"$dir/data/docker.token"
  peer swarm init --advertise-addr 10.97.0.2
}

up() {
  alone
  swarm
}

down() {
  [ ! -e "$dir/name" ] || ip netns pids "$(<"$dir/name")-outside" | xargs -r kill -9 || true
  machine down
}

"$1"
