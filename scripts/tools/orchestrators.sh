#!/usr/bin/env bash
# Installs the peers of bench/peers.sh into .cache/orchestrators, once. Kubernetes, Nomad and Traefik come from
# conda-forge, and the rest from Debian 13. They use the runc of this machine, because the newer one needs a newer libc.
set -euo pipefail
cd "$(dirname "$0")/../.."
cache=$PWD/.cache/orchestrators
[ ! -e "$cache/complete" ] || exit 0
command -v micromamba >/dev/null ||
  { echo "Kubernetes and Nomad need micromamba: https://mamba.readthedocs.io" >&2; exit 1; }
echo "fetching Kubernetes, Nomad and Docker (once, cached in .cache/orchestrators)" >&2
rm -rf "$cache"
mkdir -p "$cache/bin"
micromamba create -y -q -p "$cache/conda" -c conda-forge kubernetes-server=1.34.3 kubernetes-client=1.34.3 \
  nomad=1.11.3 traefik=3.7.1 >&2
mmdebstrap --quiet --variant=extract --include=docker.io,docker-cli,containerd,containernetworking-plugins,etcd-server \
  trixie "$cache/root" >&2
mv "$cache"/root/usr/bin/{containerd,containerd-shim-runc-v2,ctr,docker,docker-init,etcd} \
  "$cache"/root/usr/sbin/{dockerd,docker-proxy} "$cache/bin/"
mv "$cache/root/usr/lib/cni" "$cache/cni"
rm -rf "$cache/root"
touch "$cache/complete"
