#!/usr/bin/env bash
# Installs peers from conda-forge into .cache/: SeaweedFS as the S3 server for backups, and clients of the Docker API.
#   conda.sh release   instead installs what checks a release: actionlint, and the oldest C library that it supports
#   conda.sh git       instead installs Gitea and sops, for the tests of Git sources
#   conda.sh vault     instead installs Vault, for the guide about vaults
# Without micromamba, nothing is installed, and their tests are skipped.
set -euo pipefail
cd "$(dirname "$0")/.."
command -v micromamba >/dev/null || exit 0
mkdir -p .cache

install_peer() { # PACKAGE VERSION FILE
  [ -e ".cache/$1/$3" ] || micromamba create -y -p "$PWD/.cache/$1" -c conda-forge "$1=$2" >".cache/$1.log" 2>&1 ||
    { tail -n 5 ".cache/$1.log" >&2; exit 1; }
}

if [ "${1:-}" = release ]; then
  install_peer actionlint 1.7.12 bin/actionlint
  install_peer sysroot_linux-64 2.34 x86_64-conda-linux-gnu/sysroot
  exit
fi
if [ "${1:-}" = git ]; then
  install_peer gitea 1.25.5 bin/gitea
  install_peer go-sops 3.13.1 bin/sops
  exit
fi
if [ "${1:-}" = vault ]; then
  install_peer vault 1.21.4 bin/vault
  exit
fi
install_peer seaweedfs 4.18 bin/weed
install_peer docker-compose 5.5.1 bin/docker-compose
install_peer traefik 3.7.1 bin/traefik
install_peer act 0.2.87 bin/act
install_peer docker-cli 29.5.2 bin/docker
install_peer docker-buildx 0.34.1 bin/docker-buildx
