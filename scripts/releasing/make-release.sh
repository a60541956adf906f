#!/usr/bin/env bash
# Makes everything that is published, as a tree for a static web server. docs/operating/releasing.md describes it.
#   SIGNING_KEY=FILE       private key of an elliptic curve in PEM, for the archives and the checksums
#   OPENPGP_KEY=FILE       private OpenPGP key without a passphrase, for apt and dnf
#   RELEASES_ADDRESS=URL   instead of the address in deploy/releases-address
#   RELEASE=DIR            a new directory, instead of out/release
# These name parts that are ready, so that nothing is compiled:
#   PROGRAMS="DIR..."      the three programs, in one directory for each architecture
#   CLIENTS=DIR            orc for other systems, as files with names such as macos-arm64 and windows-amd64.exe
#   SITE=DIR               the manual
#   COMPONENTS=FILE        the list of the components
# VERSION and COMPRESS work as in package.sh.
set -euo pipefail
shopt -s nullglob inherit_errexit
cd "$(dirname "$0")/../.."
refuse() { echo "release: $1" >&2; exit 1; }
version=${VERSION:-$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' Directory.Build.props)}
address=${RELEASES_ADDRESS-$(<deploy/releases-address)}
address=${address%/}
target=${RELEASE:-out/release}

check_settings() {
  local name
  [[ $version =~ ^[0-9]+\.[0-9]+\.[0-9]+$ ]] || refuse "the version $version does not have the form 1.2.3"
  [[ $address =~ ^(https?://[][A-Za-z0-9._~:/%+-]+)?$ ]] ||
    refuse "the address must be an http or https URL without a user or a query"
  # The value is not printed, because it could be the key itself.
  for name in SIGNING_KEY OPENPGP_KEY; do
    [ -f "${!name:-}" ] || refuse "$name must name the file of a private key; see docs/operating/releasing.md"
  done
  [ -z "${RELEASE:-}" ] || [ ! -e "$target" ] || refuse "RELEASE=$target exists; name a new directory"
  [ -z "${VERSION:-}" ] || [ -n "${PROGRAMS:-}" ] ||
    refuse "the programs would not have the version $version; change it in Directory.Build.props"
  [ -n "$address" ] || echo "release: deploy/releases-address is empty, so users must set ORC_RELEASES" >&2
}

gpg() { command gpg --batch --quiet --yes --pinentry-mode error --digest-algo SHA256 "$@"; }

# Both keys are tried here, because compiling takes long.
load_keys() {
  openssl ec -in "$SIGNING_KEY" -passin pass: -pubout -out "$tree/releases-key.pem" 2>/dev/null ||
    refuse "SIGNING_KEY is no private key of an elliptic curve in PEM, or it has a passphrase"
  gpg --import <"$OPENPGP_KEY" 2>/dev/null || refuse "OPENPGP_KEY is no OpenPGP key"
  signer=$(gpg --list-secret-keys --with-colons | awk -F: '$1 == "sec" { getline; print $10 }')
  [[ $signer =~ ^[0-9A-F]+$ ]] || refuse "OPENPGP_KEY must have exactly one private key"
  gpg --sign </dev/null >/dev/null 2>&1 || refuse "OPENPGP_KEY cannot sign; it has expired, or it has a passphrase"
  gpg --armor --export >"$tree/releases-key.asc"
}

collect_shared() {
  if [ -n "${COMPONENTS:-}" ]; then cat "$COMPONENTS"; else scripts/releasing/components.sh; fi \
    >"$work/share/components.txt"
  cp "$work/share/components.txt" "$files/"
  [ -n "$address" ] || return 0
  echo "$address" >"$work/share/releases-address"
  cp "$tree/releases-key.pem" "$work/share/"
}

add_manual() {
  [ -n "${SITE:-}" ] || make --no-print-directory site
  cp -rL "${SITE:-out/site}" "$tree/manual"
}

add_programs() { # DIR
  local archive architecture
  archive=$(PROGRAMS=$1 PACKAGES=$files VERSION=$version SHARED=$work/share RPM_SIGNER=$signer QUICK='' \
    scripts/releasing/package.sh | grep '\.tar\.gz$')
  architecture=$(basename "${archive##*-}" .tar.gz)
  [ ! -e "$files/orc-$version-linux-$architecture" ] || refuse "two directories have programs for $architecture"
  install -m 755 "$1/orc" "$files/orc-$version-linux-$architecture"
}

add_linux() {
  local directory architecture
  for directory in ${PROGRAMS:-}; do add_programs "$directory"; done
  [ -z "${PROGRAMS:-}" ] || return 0
  for architecture in amd64 arm64; do
    scripts/publish.sh --for $architecture | tee "$work/published"
    add_programs "$(tail -n 1 "$work/published")"
  done
}

# Native AOT cannot compile for another system, so these files contain the .NET runtime.
compile_clients() {
  local client output
  mkdir "$work/clients"
  for client in osx-x64:macos-amd64 osx-arm64:macos-arm64 win-x64:windows-amd64.exe win-arm64:windows-arm64.exe; do
    echo "compiling orc for ${client%:*}"
    output=$work/${client%:*}
    dotnet publish src/Orchestrator.Cli -c Release -r "${client%:*}" --self-contained -o "$output" -v quiet -nologo \
      -p:PublishAot=false -p:PublishSingleFile=true ${address:+"-p:ReleasesDirectory=$work/share"}
    mv "$output/orc$([[ $client != *.exe ]] || echo .exe)" "$work/clients/${client#*:}"
  done
}

add_clients() {
  local file
  [ -n "${CLIENTS:-}" ] || compile_clients
  for file in "${CLIENTS:-$work/clients}"/*; do install -m 755 "$file" "$files/orc-$version-${file##*/}"; done
}

add_checksums() {
  (cd "$files" && sha256sum -- *) >"$work/SHA256SUMS"
  mv "$work/SHA256SUMS" "$files/"
  openssl dgst -sha256 -sign "$SIGNING_KEY" -out "$files/SHA256SUMS.sig" "$files/SHA256SUMS"
  gpg --detach-sign --output "$files/SHA256SUMS.gpg" "$files/SHA256SUMS"
}

add_apt_repository() (
  cd "$tree/apt"
  ln "$files"/*.deb .
  apt-ftparchive packages . | sed 's|^Filename: \./|Filename: |' >Packages
  apt-ftparchive -o APT::FTPArchive::Release::Origin=Orchestrator release . >"$work/Release"
  gpg --clearsign --output InRelease "$work/Release"
  [ -n "$address" ] || return 0
  printf '%s\n' "Types: deb" "URIs: $address/apt" "Suites: ./" "Signed-By:" >orchestrator.sources
  sed 's/^$/./; s/^/ /' ../releases-key.asc >>orchestrator.sources
)

add_rpm_repository() (
  cd "$tree/rpm"
  ln "$files"/*.rpm .
  createrepo_c --quiet --no-database .
  gpg --armor --detach-sign repodata/repomd.xml
  [ -z "$address" ] || printf '%s\n' "[orchestrator]" "name=Orchestrator" "baseurl=$address/rpm" "gpgcheck=1" \
    "repo_gpgcheck=1" "gpgkey=$address/releases-key.asc" >orchestrator.repo
)

add_install_script() {
  local script
  script=$(sed -e '/^@REQUIREMENTS@$/{r deploy/requirements.sh' -e 'd}' deploy/download.sh)
  script=${script/@ADDRESS@/"$address"}
  script=${script/@VERSION@/"$version"}
  script=${script/@PUBLIC_KEY@/"$(<"$tree/releases-key.pem")"}
  echo "${script/@OPENPGP_KEY@/"$(gpg --export | base64)"}" >"$tree/install.sh"
}

check_settings
scripts/setup.sh release
umask 022
mkdir -p "$(dirname "$target")"
# The tree gets its name only when it is complete. The private key stays in a directory that only this user can read.
tree=$(realpath "$(mktemp -d "$target.XXXXXX")") work=$(mktemp -d)
files=$tree/$version
export GNUPGHOME=$work/gnupg
trap 'gpgconf --kill gpg-agent; rm -rf "$work" "$tree"' EXIT
mkdir -m 700 "$GNUPGHOME"
mkdir "$files" "$tree"/{apt,rpm} "$work/share"
load_keys
collect_shared
add_manual
add_linux
add_clients
add_checksums
add_apt_repository
add_rpm_repository
add_install_script
echo "$version" >"$tree/latest"
chmod -R a+rX "$tree"
[ -n "${RELEASE:-}" ] || rm -rf "$target"
mv -T "$tree" "$target"
echo "The release $version is in $target."
