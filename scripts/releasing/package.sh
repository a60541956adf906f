#!/usr/bin/env bash
# Packs the programs of out/bin, in out/packages: two Debian packages, two RPM packages if rpmbuild is installed, and an
# archive. The programs decide the architecture. The same programs and the same commit always give the same files.
#   VERSION=1.2.3    instead of the version in Directory.Build.props
#   PROGRAMS=DIR     instead of out/bin
#   PACKAGES=DIR     instead of out/packages
#   SHARED=DIR       the files for PREFIX/share/orchestrator, instead of a new list of the components
#   COMPRESS=fast    almost no compression, for tests
#   QUICK=1          Debian packages alone, almost uncompressed, and without a list of the components, for tests
#   SIGNING_KEY=FILE private key of an elliptic curve in PEM: signs the archive, for `orc upgrade --key`
#   RPM_SIGNER=NAME  a key of gpg: signs the RPM packages
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/releasing/package-rpm.sh
programs=$(realpath -m "${PROGRAMS:-out/bin}")
packages=${PACKAGES:-out/packages}
version=${VERSION:-$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' Directory.Build.props)}
# dpkg-deb, rpmbuild and tar give this time to all files.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || stat -c %Y Directory.Build.props)}
export SOURCE_DATE_EPOCH
umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
refuse() { echo "package: $1" >&2; exit 1; }

# The bytes 18 and 19 of an ELF file name its processor.
architecture_of() { # PROGRAM
  [ -x "$programs/$1" ] || refuse "$programs/$1 is missing; run: make publish"
  case $(od -An -tx1 -N20 -w20 "$programs/$1" | tr -d ' ') in
    7f454c46*3e00) echo amd64 ;;
    7f454c46*b700) echo arm64 ;;
    *) refuse "$programs/$1 is no Linux program for amd64 or arm64" ;;
  esac
}
architecture=$(architecture_of orc)
for program in orcd orc-runtime; do
  other=$(architecture_of $program)
  [ "$other" = "$architecture" ] || refuse "in $programs, orc is made for $architecture, but $program for $other"
done
mkdir -p "$packages"

# The newest symbol that the programs use from the C library.
libc=$(grep -aohE 'GLIBC_2\.[0-9]+' "$programs"/{orc,orcd} | sort -uV | tail -1)
libraries="libc6 (>= ${libc#GLIBC_}), libssl3 | libssl3t64"
if [ -n "${QUICK:-}" ] || [ "${COMPRESS:-}" = fast ]; then
  deb_compression=(-Zzstd -z1) rpm_compression=w1.zstdio gzip_level=-1
else
  deb_compression=(-Zxz) rpm_compression=w6.xzdio gzip_level=-6
fi
declare -A summaries=(
  [orchestrator-cli]="command line of the container orchestrator"
  [orchestrator]="runs containers on many machines, from compose files"
) descriptions=(
  [orchestrator-cli]="orc deploys compose files to a cluster of Orchestrator, and shows what runs there. This package \
is enough for a machine outside the cluster."
  [orchestrator]="orcd runs the servers and workers of a cluster, and orc-runtime its containers. Neither starts \
before you ask."
)
made=()

describe() { fold -s -w 79 <<<"${descriptions[$1]}" | sed 's/ *$//'; } # PACKAGE

# A package cannot use its own files before it is installed, so its first script contains the check of the machine.
maintainer_script() { # NAME
  sed -e '/^@REQUIREMENTS@$/{r deploy/requirements.sh' -e 'd}' "deploy/debian/orchestrator.$1"
}

collect_shared() {
  mkdir "$work/share"
  if [ -n "${SHARED:-}" ]; then
    install -m 644 "$SHARED"/* "$work/share/"
  elif [ -z "${QUICK:-}" ]; then
    scripts/releasing/components.sh >"$work/share/components.txt"
  fi
}

collect_files() {
  local tree=$work/orchestrator client=$work/orchestrator-cli/usr file
  PREFIX=/usr DESTDIR=$tree PROGRAMS=$programs SHARED=$work/share deploy/install.sh
  mkdir -p "$client"/{bin,share}
  mv "$tree/usr/bin/orc" "$client/bin/"
  mv "$tree/usr/share/orchestrator" "$client/share/"
  for file in bash:bash-completion/completions/orc zsh:zsh/vendor-completions/_orc \
    fish:fish/vendor_completions.d/orc.fish; do
    install -D -m 644 "deploy/completions/orc.${file%%:*}" "$client/share/${file#*:}"
  done
  install -m 644 deploy/config/upgrade.conf "$tree/etc/orchestrator/"
  install -D -m 644 deploy/firewall/ufw-orchestrator "$tree/etc/ufw/applications.d/orchestrator"
  for file in server agent; do
    install -D -m 644 "deploy/firewall/firewalld-orchestrator-$file.xml" \
      "$tree/usr/lib/firewalld/services/orchestrator-$file.xml"
  done
}

make_deb() { # PACKAGE DEPENDS [FIELD...]
  local tree=$work/$1 file=$packages/$1_${version}_$architecture.deb size
  mkdir -p "$tree/DEBIAN"
  size=$(du -k --apparent-size -s --exclude=DEBIAN "$tree" | cut -f1)
  {
    printf '%s\n' "Package: $1" "Version: $version" "Architecture: $architecture" "Section: admin" \
      "Priority: optional" "Maintainer: Orchestrator <orchestrator@localhost>" "Installed-Size: $size" "Depends: $2" \
      "${@:3}" "Description: ${summaries[$1]}"
    describe "$1" | sed 's/^/ /'
  } >"$tree/DEBIAN/control"
  (cd "$tree" && find . -type f ! -path './DEBIAN/*' -printf '%P\0' | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
  dpkg-deb --root-owner-group "${deb_compression[@]}" --build "$tree" "$file" >/dev/null
  rm -r "$tree/DEBIAN"
  made+=("$file")
  echo "$file"
}

make_debs() {
  local tree=$work/orchestrator script
  make_deb orchestrator-cli "$libraries" "Recommends: ca-certificates"
  mkdir "$tree/DEBIAN"
  (cd "$tree" && find etc -type f -printf '/%p\n' | sort) >"$tree/DEBIAN/conffiles"
  for script in preinst postinst prerm postrm; do
    maintainer_script $script | install -m 755 /dev/stdin "$tree/DEBIAN/$script"
  done
  make_deb orchestrator "orchestrator-cli (= $version), $libraries, libnftables1 (>= 0.9.8)" \
    "Recommends: btrfs-progs, ca-certificates, git, openssh-client, systemd" \
    "Suggests: libmsquic, nftables, restic (>= 0.14), wireguard-go"
}

make_archive() {
  local name=orchestrator-$version-linux-$architecture
  mkdir -p "$work/$name"/{bin,packages}
  # `orc upgrade` installs these packages on machines where a package manager has installed the earlier release.
  cp "${made[@]}" "$work/$name/packages/"
  install -m 755 "$programs"/{orc,orcd,orc-runtime} "$work/$name/bin/"
  cp -r deploy/{README.md,install.sh,requirements.sh,ansible,cloud-init,config,firewall,monitoring,systemd} \
    "$work/share" "$work/$name/"
  chmod -R u=rwX,go=rX "$work/$name"
  tar -C "$work" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --format=gnu \
    -cf - "$name" | gzip -n $gzip_level >"$packages/$name.tar.gz"
  echo "$packages/$name.tar.gz"
  [ -z "${SIGNING_KEY:-}" ] || sign "$packages/$name.tar.gz"
}

sign() { # FILE
  openssl dgst -sha256 -sign "$SIGNING_KEY" -out "$1.sig" "$1"
  echo "$1.sig"
}

collect_shared
collect_files
make_debs
[ -z "${QUICK:-}" ] || exit 0
if command -v rpmbuild >/dev/null; then make_rpms; else echo "package: no RPM packages without rpmbuild" >&2; fi
make_archive
