#!/usr/bin/env bash
# Installs what the given uses need from Debian, and nothing that is already there.
# Uses: build, lint, test, site, release, peers, recipes, machines, v2, demo, swarm, orchestrators, bench.
set -euo pipefail

declare -A packages=(
  [build]="gcc libc6-dev zlib1g-dev libsqlite3-dev"
  [demo]="gcc libc6-dev zlib1g-dev iproute2 libnftables1 docker-registry curl util-linux procps socat
    btrfs-progs busybox-static python3-flask python3-redis redis-tools"
  [test]="faketime runc strace gcc libc6-dev zlib1g-dev iproute2 nftables libnftables1 docker-registry busybox-static
    curl util-linux bsdutils git procps iputils-ping bzip2 xz-utils zstd openssl tini pebble prometheus systemd
    chromium-headless-shell fonts-dejavu-core python3-aiosmtpd oathtool btrfs-progs e2fsprogs jq mmdebstrap
    rpm createrepo-c apt-utils gnupg gpgv sqv wget openssh-client restic rsyslog socat"
  [peers]="postgresql-15 docker.io skopeo podman conmon nginx-light mmdebstrap libcap2-bin zsh fish
    lego knot python3-grpcio python3-h2 nghttp2-client openssh-server openssh-client"
  [lint]="shellcheck"
  [recipes]="haproxy socat"
  [swarm]="docker.io"
  [orchestrators]="busybox-static curl docker-registry iproute2 iptables jq libnftables1 mmdebstrap openssl procps runc
    tini util-linux openssh-server openssh-client rsync"
  [site]="mkdocs-material python3-pygments"
  [release]="rpm createrepo-c apt-utils gnupg openssl make"
  [machines]="systemd-container openssh-client mmdebstrap wireguard-go tcpdump"
  [cross-arm64]="clang gcc-aarch64-linux-gnu libc6-dev-arm64-cross"
  [cross-amd64]="clang gcc-x86-64-linux-gnu libc6-dev-amd64-cross"
  [headers]="libc6-dev-amd64-cross libc6-dev-arm64-cross linux-libc-dev-armhf-cross"
  [arm64]="qemu-system-arm cpio mmdebstrap e2fsprogs kmod xz-utils"
  [v2]="qemu-system-x86 cpio busybox-static mmdebstrap e2fsprogs"
  [bench]="gcc libc6-dev zlib1g-dev iproute2 nftables libnftables1 docker-registry busybox-static curl util-linux procps docker.io podman conmon etcd-server etcd-client crun runc mmdebstrap wrk haproxy nginx-light caddy nghttp2-client openssl python3"
)

command -v dotnet >/dev/null || { echo "setup: the .NET SDK 10 is needed: https://dotnet.microsoft.com/download" >&2; exit 1; }

missing=()
command -v npm >/dev/null || missing+=(nodejs npm)
for use in build "$@"; do
  for package in ${packages[$use]:?setup: unknown use $use; one of: ${!packages[*]}}; do
    dpkg-query -W -f='${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing+=("$package")
  done
done
[ ${#missing[@]} -eq 0 ] && exit 0

[ "$(id -u)" -eq 0 ] || { echo "setup: run as root once, or install: ${missing[*]}" >&2; exit 1; }
echo "setup: installing ${missing[*]}"
export DEBIAN_FRONTEND=noninteractive
# A package's own service must not start here: it would take ports that are somebody else's.
policy=/usr/sbin/policy-rc.d
made_policy=
[ -e $policy ] || { printf '#!/bin/sh\nexit 101\n' >$policy; chmod +x $policy; made_policy=1; }
trap '[ -z "$made_policy" ] || rm -f $policy' EXIT
log=$(mktemp)
install() { apt-get install -y --no-install-recommends "${missing[@]}" >"$log" 2>&1; }
install || { apt-get update >>"$log" 2>&1 && install; } || { cat "$log" >&2; exit 1; }
rm -f "$log"
