#!/usr/bin/env bash
# Installs from a release on a web server, on minimal Debian machines, and makes a cluster without naming packages.
#   from-release.sh DIR
set -euo pipefail
# The machines must not see the SDK.
unset DOTNET_ROOT
. "$(dirname "$0")/served-release.sh"

refuse_bad_input() {
  echo "== bad input installs nothing"
  local package=$version/orchestrator_${version}_$(dpkg --print-architecture).deb
  on 1 'rm /usr/bin/openssl; ! command -v curl && ! command -v wget && ! command -v dotnet'
  download 1 install.sh install.sh
  mirror changed "$version/SHA256SUMS" sed -i 1d
  installs_nothing 1 "signature of $address/changed/$version/SHA256SUMS is wrong" \
    "ORC_RELEASES=$address/changed sh install.sh"
  mirror cut "$package" truncate -s 5M
  installs_nothing 1 "cut short" "ORC_RELEASES=$address/cut sh install.sh"
  installs_nothing 1 "has the architecture" "setarch linux32 sh install.sh"
  installs_nothing 1 "needs Linux 5.12" "setarch --uname-2.6 sh install.sh"
  on 1 'mount -t tmpfs -o size=20m small /mnt; mkdir /mnt/upper /mnt/work'
  installs_nothing 1 "the disk of /mnt/" "TMPDIR=/mnt sh install.sh"
  installs_nothing 1 "the disk of /usr is too full" "unshare --mount sh -ec '
    mount -t overlay -o lowerdir=/usr,upperdir=/mnt/upper,workdir=/mnt/work small /usr; sh install.sh'"
}

install_by_script() {
  echo "== the script installs the packages"
  on 1 'sh <install.sh && dpkg --verify orchestrator-cli' | tail -n 1
  has_release 1
}

install_by_apt() {
  echo "== apt installs them from the repository"
  local sources=/etc/apt/sources.list.d/orchestrator.sources
  local install='DEBIAN_FRONTEND=noninteractive apt-get install -y -o Dpkg::Options::=--force-confold orchestrator'
  download 2 apt/orchestrator.sources $sources
  mirror forged apt/InRelease sed -i 's/^Origin: .*/Origin: Other/'
  installs_nothing 2 "is not signed" "sed -i 's|/apt\$|/forged/apt|' $sources; apt-get update && $install"
  on 2 "sed -i 's|/forged/|/|' $sources; apt-get update" >/dev/null
  refused "needs Linux 5.12" on 2 "setarch --uname-2.6 env $install"
  on 2 'test ! -e /usr/bin/orcd' || fail "a refused package is installed"
  on 2 "$install" >/dev/null
  has_release 2
  on 2 "apt-get remove -y orchestrator orchestrator-cli && rm $sources" >/dev/null
}

make_stack() {
  echo "== five commands reach a stack on three machines"
  lab push busybox:1 "$root/.cache/images/busybox.tar" >/dev/null
  cat >"$dir/laptop/compose.yaml" <<END
name: first
services:
  web: {image: '$registry/busybox:1', command: httpd -f -h /etc, init: true, ports: ['8080:80'], deploy: {mode: global}}
END
  install_on_laptop
  orc cluster init root@10.99.0.3
  orc node add ops@10.99.0.2
  orc node add root@10.99.0.1
  orc apply --timeout 180s
  nodes_are 3 || fail "three nodes are not ready"
  for number in 1 2 3; do
    await "page on machine $number" lab run client curl -sf -m 2 "http://10.99.0.$number:8080/group"
  done
}

lab net 3 0
make_laptop
serve_release
for number in 1 2 3; do make_machine $number; done
refuse_bad_input
install_by_script
install_by_apt
make_stack
echo "the release reaches a stack"
