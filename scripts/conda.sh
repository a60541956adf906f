#!/usr/bin/env bash
# Installs peers from conda-forge into .cache/: SeaweedFS as the S3 server for backups, and clients of the Docker API.
# Without micromamba, nothing is installed, and their tests are skipped.
set -euo pipefail
cd "$(dirname "$0")/.."
command -v micromamba >/dev/null || exit 0
mkdir -p .cache

install_peer() { # PACKAGE VERSION PROGRAM
  [ -e ".cache/$1/bin/$3" ] || micromamba create -y -p "$PWD/.cache/$1" -c conda-forge "$1=$2" >".cache/$1.log" 2>&1 ||
    { tail -n 5 ".cache/$1.log" >&2; exit 1; }
}

install_peer seaweedfs 4.18 weed
install_peer docker-compose 5.5.1 docker-compose
install_peer traefik 3.7.1 traefik
install_peer act 0.2.87 act
install_peer docker-cli 29.5.2 docker
install_peer docker-buildx 0.34.1 docker-buildx
