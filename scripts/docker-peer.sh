#!/usr/bin/env bash
# Unpacks Debian 13's Docker Engine, which contains BuildKit, and its Compose into .cache/docker, and prints that
# directory. Its programs run on Debian 12 with the runc of this machine.
set -euo pipefail
cd "$(dirname "$0")/.."
peer=$PWD/.cache/docker
if [ ! -e "$peer/cli-plugins/docker-compose" ]; then
  echo "fetching Debian 13's Docker Engine (once, cached in .cache/docker)" >&2
  rm -rf "$peer" "$peer.new"
  mkdir -p "$peer.new"/{bin,cli-plugins}
  mmdebstrap --quiet --variant=extract --include=docker.io,docker-cli,docker-buildx,docker-compose \
    trixie "$peer.new/root" >&2
  mv "$peer.new"/root/usr/{sbin/dockerd,bin/docker,bin/containerd,bin/containerd-shim-runc-v2} "$peer.new/bin/"
  mv "$peer.new/root/usr/libexec/docker/cli-plugins/"docker-{buildx,compose} "$peer.new/cli-plugins/"
  rm -rf "$peer.new/root"
  mv "$peer.new" "$peer"
fi
echo "$peer"
