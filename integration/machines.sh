#!/usr/bin/env bash
# Makes a cluster of three minimal Debian machines with systemd and sshd, as a user with a laptop would.
#   machines.sh DIR
set -euo pipefail
. "$(dirname "$0")/nspawn.sh"

members() { { orc node ls; orc context ls; } | cut -d' ' -f1; orc cluster info | grep -o '10.99.0.[0-9]:4601'; }

make_cluster() {
  echo "== three commands make a cluster"
  orc cluster init root@10.99.0.1 --packages packages
  # A server must not take the address of a network of containers for that of its machine.
  on 2 'ip link add orc-first type bridge && ip addr add 10.250.0.1/24 dev orc-first &&
    ip link add inner type veth && ip link set inner master orc-first up && ip link set veth0 up &&
    ip link set orc-first up && ip route add 10.251.0.0/24 via 10.250.0.2 && ip route add 10.252.0.0/24 via 10.250.0.3'
  orc node add ops@10.99.0.2 --server
  on 2 'ip link del inner && ip link del orc-first'
  orc node add root@10.99.0.3 --server
  nodes_are 3 || fail "three nodes are not ready"
  [ "$(orc cluster info | grep -cE 'leader|follower')" -eq 3 ] || fail "the cluster has not three servers"
  [ "$(orc cluster token ls | grep -c 'setup of a machine')" -eq 0 ] || fail "a token of the setup is left"
  ! on 2 'grep -r ORC-1- /etc/orchestrator; cat /run/orchestrator-join-token; journalctl' 2>&1 | grep ORC-1- ||
    fail "a machine has kept a token"
}

repeat_commands() {
  echo "== repeating them changes nothing"
  local before pids='systemctl show -p MainPID orcd-server orcd-agent'
  before=$(members; on 1 "$pids"; on 2 "$pids")
  orc cluster init root@10.99.0.1
  orc node add ops@10.99.0.2 --server
  [ "$(members; on 1 "$pids"; on 2 "$pids")" = "$before" ] || fail "a repeated command has changed the cluster"
}

deploy() {
  echo "== the laptop deploys a project"
  local image
  for image in busybox nginx postgres; do lab push $image:1 "$root/.cache/images/$image.tar" >/dev/null; done
  cp -r "$root/integration/shop" "$dir/laptop/"
  orc apply -f shop/compose.yaml --timeout 180s
  for number in 1 2 3; do await "page on machine $number" shows_page $number; done
  [ "$(orc exec sidecar wget -qO- 127.0.0.1:81 </dev/null)" = private ] || fail "the sidecar does not reach nginx"
  [ "$(orc exec db psql -U postgres -h db -Atc 'select count(*) from runs' </dev/null)" = 1 ] ||
    fail "the migration has not run once"
}
shows_page() { [ "$(lab run client curl -sf -m 2 "http://10.99.0.$1:8080/")" = "from the laptop" ]; }

reboot_machine() {
  echo "== a machine comes back by itself"
  lab power-off server3
  lab heal server3
  boot 3
  await "three servers" eval '[ "$(orc cluster info | grep -cE "leader|follower")" -eq 3 ]'
  await "page after the boot" shows_page 3
}

use_other_cluster() {
  echo "== machines of another cluster are refused"
  local join
  refused "ssh cannot reach root@10.99.0.9" orc node add root@10.99.0.9
  make_machine 4
  refused "--advertise" orc node add root@10.99.0.4 --advertise 'no address'
  join=$(on 4 'orcd init' | grep 'orcd join')
  refused "of another cluster" orc node add root@10.99.0.4
  refused "of another cluster" on 1 "$join"
  nodes_are 3 || fail "a refused machine has changed the cluster"

  echo "== the command that orcd init prints adds a worker"
  make_machine 5
  laptop sh -c 'scp packages/*.deb root@10.99.0.5:/tmp'
  on 5 'dpkg --force-confold -i /tmp/*.deb >/dev/null 2>&1'
  refused "no server answers" on 5 "${join/10.99.0.4/10.99.0.9}"
  on 5 "$join"
  on 5 "$join"
  orc cluster init root@10.99.0.4 --name other
  await "two nodes in the other cluster" nodes_are 2
  orc context use 10.99.0.1
  nodes_are 3 || fail "the first context does not lead to the first cluster"
}

lab net 5 0
make_laptop
for number in 1 2 3; do make_machine $number; done
make_cluster
repeat_commands
deploy
reboot_machine
use_other_cluster
echo "all machines are set up"
