#!/usr/bin/env bash
# Packs the programs of out/bin, in out/packages: two Debian packages, and an archive for other distributions. The same
# programs and the same commit always give the same files.
#   VERSION=1.2.3    instead of the version in Directory.Build.props
#   PROGRAMS=DIR     instead of out/bin
#   PACKAGES=DIR     instead of out/packages
#   QUICK=1          Debian packages alone, and almost uncompressed, for tests
#   SIGNING_KEY=FILE private key of an elliptic curve in PEM: signs the archive, for `orc upgrade --key`
set -euo pipefail
cd "$(dirname "$0")/.."
programs=$(realpath "${PROGRAMS:-out/bin}")
packages=${PACKAGES:-out/packages}
version=${VERSION:-$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' Directory.Build.props)}
# dpkg-deb and tar give this time to all files.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || stat -c %Y Directory.Build.props)}
export SOURCE_DATE_EPOCH
umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$packages"
for program in orc orcd orc-runtime; do
  [ -x "$programs/$program" ] || { echo "package: $programs/$program is missing; run: make publish" >&2; exit 1; }
done

# The newest symbol that the programs use from Debian's C library.
libc=$(grep -aohE 'GLIBC_2\.[0-9]+' "$programs"/{orc,orcd} | sort -uV | tail -1)
libraries="libc6 (>= ${libc#GLIBC_}), libssl3 | libssl3t64"
if [ -n "${QUICK:-}" ]; then compression=(-Zzstd -z1); else compression=(-Zxz); fi

control() { # PACKAGE DEPENDS SUMMARY TEXT [FIELD...]
  local tree=$work/$1 size
  mkdir -p "$tree/DEBIAN"
  size=$(du -k --apparent-size -s --exclude=DEBIAN "$tree" | cut -f1)
  {
    printf '%s\n' "Package: $1" "Version: $version" "Architecture: amd64" "Section: admin" "Priority: optional" \
      "Maintainer: Orchestrator <orchestrator@localhost>" "Installed-Size: $size" "Depends: $2" "${@:5}" \
      "Description: $3"
    fold -s -w 79 <<<"$4" | sed 's/ *$//; s/^/ /'
  } >"$tree/DEBIAN/control"
  (cd "$tree" && find . -type f ! -path './DEBIAN/*' -printf '%P\0' | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
}

build() { # PACKAGE
  dpkg-deb --root-owner-group "${compression[@]}" --build "$work/$1" "$packages/$1_${version}_amd64.deb" >/dev/null
  echo "$packages/$1_${version}_amd64.deb"
}

make_command_line() {
  local place
  install -D -m 755 "$programs/orc" "$work/orchestrator-cli/usr/bin/orc"
  for place in bash:bash-completion/completions/orc zsh:zsh/vendor-completions/_orc \
    fish:fish/vendor_completions.d/orc.fish; do
    "$programs/orc" completion "${place%%:*}" |
      install -D -m 644 /dev/stdin "$work/orchestrator-cli/usr/share/${place#*:}"
  done
  control orchestrator-cli "$libraries" "command line of the container orchestrator" \
    "orc deploys compose files to a cluster of Orchestrator, and shows what runs there. This package is enough for a \
machine outside the cluster." "Recommends: ca-certificates"
  build orchestrator-cli
}

make_daemon() {
  local tree=$work/orchestrator file
  PREFIX=/usr DESTDIR=$tree PROGRAMS=$programs deploy/install.sh
  rm "$tree/usr/bin/orc"
  install -m 644 deploy/config/upgrade.conf "$tree/etc/orchestrator/"
  install -D -m 644 deploy/firewall/ufw-orchestrator "$tree/etc/ufw/applications.d/orchestrator"
  for file in server agent; do
    install -D -m 644 "deploy/firewall/firewalld-orchestrator-$file.xml" \
      "$tree/usr/lib/firewalld/services/orchestrator-$file.xml"
  done
  control orchestrator "orchestrator-cli (= $version), $libraries, libnftables1 (>= 1.0.3)" \
    "runs containers on many machines, from compose files" \
    "orcd runs the servers and workers of a cluster, and orc-runtime its containers. Neither starts before you ask." \
    "Recommends: btrfs-progs, ca-certificates, systemd" "Suggests: libmsquic, nftables, wireguard-go"
  (cd "$tree" && find etc -type f -printf '/%p\n' | sort) >"$tree/DEBIAN/conffiles"
  for file in postinst prerm postrm; do
    install -m 755 "deploy/debian/orchestrator.$file" "$tree/DEBIAN/$file"
  done
  build orchestrator
}

make_archive() {
  local name=orchestrator-$version-linux-amd64
  mkdir -p "$work/$name"/{bin,packages}
  # `orc upgrade` installs these Debian packages on machines where apt has installed the earlier release.
  cp "$packages"/orchestrator{,-cli}_"${version}"_amd64.deb "$work/$name/packages/"
  install -m 755 "$programs"/{orc,orcd,orc-runtime} "$work/$name/bin/"
  cp -r deploy/{README.md,install.sh,ansible,cloud-init,config,firewall,monitoring,systemd} "$work/$name/"
  chmod -R u=rwX,go=rX "$work/$name"
  tar -C "$work" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --format=gnu \
    -cf - "$name" | gzip -n >"$packages/$name.tar.gz"
  echo "$packages/$name.tar.gz"
  [ -z "${SIGNING_KEY:-}" ] || sign "$packages/$name.tar.gz"
}

sign() { # FILE
  openssl dgst -sha256 -sign "$SIGNING_KEY" -out "$1.sig" "$1"
  echo "$1.sig"
}

make_command_line
make_daemon
[ -n "${QUICK:-}" ] || make_archive
