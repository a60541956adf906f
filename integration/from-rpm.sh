#!/usr/bin/env bash
# Installs, upgrades and removes the RPM packages. A Debian machine with dnf and without apt-get stands in for Red Hat.
#   from-rpm.sh DIR
set -euo pipefail
. "$(dirname "$0")/served-release.sh"

# The database of rpm is empty on Debian, so a package without files tells it what the machine has.
pretend_red_hat() {
  local libc
  libc=$(rpm --dbpath "$dir/rpmdb" -qp --nosignature --requires "$www/$version"/orchestrator-cli-*.rpm | grep ^libc)
  printf '%s\n' "Name: rpm" "Version: 1" "Release: 1" "Summary: Debian" "License: none" "BuildArch: noarch" \
    "Provides: $libc, libssl.so.3()(64bit), libnftables.so.1()(64bit)" \
    "Provides: /bin/sh, /usr/bin/getconf, coreutils, grep, sed" %description %files >"$dir/base.spec"
  rpmbuild -bb --quiet --dbpath "$dir/rpmdb" -D "_topdir $dir/base" -D "_rpmdir $www" -D '_rpmfilename base.rpm' \
    "$dir/base.spec"
  download 1 base.rpm base.rpm
  on 1 "rm /usr/bin/apt-get /usr/bin/deb-systemd-invoke; mkdir -p /etc/dnf/vars /etc/yum.repos.d /etc/rpm
    echo 9 >/etc/dnf/vars/releasever; echo '%_dbpath /var/lib/rpm' >/etc/rpm/macros; rpm -i base.rpm 2>/dev/null"
}

use_repository() {
  echo "== dnf installs from the repository"
  local repository=/etc/yum.repos.d/orchestrator.repo
  download 1 rpm/orchestrator.repo $repository
  mirror forged rpm/repodata/repomd.xml sed -i 's/<revision>/&1/'
  installs_nothing 1 "GPG signature" "dnf install -y --setopt=orchestrator.baseurl=$address/forged/rpm orchestrator"
  refused "needs Linux 5.12" on 1 "setarch --uname-2.6 dnf install -y orchestrator"
  on 1 'test ! -e /usr/bin/orcd' || fail "a refused package is installed"
  on 1 'dnf install -y orchestrator' >/dev/null
  has_release 1
  on 1 "grep -q insecure-registry /etc/orchestrator/agent.env" || fail "the package has replaced the settings"
  on 1 "dnf remove -y orchestrator orchestrator-cli && rm $repository" >/dev/null
}

use_script() {
  echo "== the script uses dnf"
  download 1 install.sh install.sh
  on 1 'sh install.sh && rpm --verify orchestrator orchestrator-cli' | tail -n 1
  has_release 1
  on 1 'dnf remove -y orchestrator orchestrator-cli' >/dev/null
}

use_orc() {
  echo "== orc uses dnf"
  install_on_laptop
  orc cluster init root@10.99.0.1
  on 1 'rpm -q orchestrator' || fail "orc has not installed the RPM packages"
}

pid_of() { on 1 "systemctl show -P MainPID orcd-$1"; }

upgrade_and_remove() {
  echo "== an upgrade restarts only the agent, and the removal stops both units"
  local server agent
  server=$(pid_of server) agent=$(pid_of agent)
  PROGRAMS=$ORC_BIN VERSION=99 COMPRESS=fast SHARED=$dir/release/site PACKAGES=$dir/server1/root/root/next \
    "$root/scripts/releasing/package.sh" >/dev/null
  on 1 'dnf install -y next/*.rpm' 2>&1 | grep "orcd-server still runs the earlier release" ||
    fail "the upgrade does not name the server"
  [ "$(pid_of server)" = "$server" ] || fail "the upgrade has restarted the server"
  [[ $(pid_of agent) != @(0|$agent) ]] || fail "the upgrade has not restarted the agent"
  on 1 'dnf remove -y orchestrator orchestrator-cli' >/dev/null
  on 1 '! ls /etc/systemd/system/*.wants/orcd-* 2>/dev/null && ! pidof orcd && test -d /var/lib/orchestrator/server' ||
    fail "the removal has left a unit, or deleted data"
}

lab net 1 0
make_laptop
serve_release
image=dnf make_machine 1
pretend_red_hat
use_repository
use_script
use_orc
upgrade_and_remove
echo "the RPM packages work"
