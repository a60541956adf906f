#!/usr/bin/env bash
# Makes a cluster of two public machines and two workers at home, from a laptop that reaches only port 22. The workers
# at home are behind separate routers, and have the same address.
#   providers.sh DIR
set -euo pipefail
image=worker
. "$(dirname "$0")/nspawn.sh"
secret='the secret of the shop'

step() { echo "[$SECONDS s] $*"; }
netns() { echo "$(<"$dir/prefix")-$1"; } # HOST
within() { nsenter --net="/run/netns/$(netns "$1")" "${@:2}"; } # HOST CMD...
router() { echo "agent$(($1 - 1))"; } # NUMBER
replicas() { orc ps shop -o json | jq -r '.[] | select(.observed.state | test("RUNNING")) | .id' | sort | xargs; }

# The router forwards only ssh, and gives each connection a random port, so that no hole can be punched.
move_home() { # NUMBER
  local router
  router=$(router "$1")
  within "server$1" ip link del eth0
  within "$router" sh -ec "ip addr flush dev eth0; ip addr add 10.99.0.$1/24 dev eth0
    ip link add inner type veth peer name eth0 netns $(netns "server$1")
    ip addr add 192.168.77.1/24 dev inner; ip link set inner up; echo 1 >/proc/sys/net/ipv4/ip_forward"
  within "server$1" sh -ec 'ip addr add 192.168.77.2/24 dev eth0; ip link set eth0 up
    ip route add default via 192.168.77.1'
  within "$router" nft -f - <<END
table ip router {
  chain incoming { type nat hook prerouting priority -100; iif eth0 tcp dport 22 dnat to 192.168.77.2; }
  chain outgoing { type nat hook postrouting priority 100; oif eth0 masquerade fully-random; }
  chain own { type filter hook input priority 0; iif eth0 drop; }
}
END
}

set_firewall() { # NUMBER UDP-PORTS
  within "server$1" nft -f - <<END
table inet provider
delete table inet provider
table inet provider {
  chain input {
    type filter hook input priority 0; iif != eth0 accept; ct state established,related accept; tcp dport 22 accept
    ip saddr 10.99.0.254 drop; tcp dport { 80, 4600 } accept; udp dport { $2 } accept; drop
  }
}
END
}

# Leaves out the laptop, the registry and the visitor.
capture() { # FILE
  within client tcpdump -Z root -U -i sw -w "$dir/$1" ip and not host 10.99.0.254 and not host 10.99.0.11 \
    2>"$dir/$1.log" &
  await "capture" grep -q listening "$dir/$1.log"
}
stop_jobs() { local job; for job in $(jobs -p); do pkill -P "$job" || true; wait "$job" || true; done; }
trap 'status=$?; set +e; stop_jobs; (exit $status); end' EXIT

apply_shop() {
  orc apply -f - -n shop --timeout 100s <<END
services:
  web:
    image: $registry/busybox:1
    command: [sh, -c, 'cd /tmp; echo \$\$NODE >who; echo $secret >text; yes | head -c 2m >big; httpd -f']
    environment: { NODE: "{{.Node.Hostname}}" }
    init: true
    deploy: { mode: global }
    x-orc-http: { host: shop.test, port: 80 }
END
}

web_on() { # NUMBER
  local node
  node=$(orc node ls -o json | jq -r ".[] | select(.hostname == \"machine$1\") | .id")
  orc ps shop -o json | jq -er "first(.[] | select(.nodeId == \"$node\" and (.observed.state | test(\"RUNNING\")))).id"
}
visit() { # NUMBER PATH
  if [ "$1" -le 2 ]; then within agent1 curl -sS -m 3 -H Host:shop.test "http://10.99.0.$1/$2"
  else within "$(router "$1")" curl -sS -m 3 -H Host:shop.test "http://192.168.77.2/$2"; fi
}
answers() { [ "$(sort -u | tr -d a-z | xargs)" = "$*" ]; } # NUMBER... <NAMES
route_reaches() { for _ in $(seq 16); do visit "$1" who; done | answers "${@:2}"; } # NUMBER NUMBER...
name_reaches() { # NUMBER NUMBER...
  orc exec "$(web_on "$1")" sh -ec 'get() { for _ in $(seq 8); do timeout 9 wget -qO- web/$1; done; }
    [ $(get big | wc -c) = 16777216 ]; [ $(get text | grep -c secret) = 8 ]; get who' | answers "${@:2}"
}
all_reach() { # NUMBER...
  local from
  for from; do
    await "route from machine $from to $*" route_reaches "$from" "$@"
    await "name from machine $from to $*" name_reaches "$from" "$@"
  done
}

# Only the first machine may ask the registry, so each of the others must copy the image.
copy_image() { # NAME NUMBER...
  local count=0 number
  echo "$1" >"$dir/$1"
  cp "$root/.cache/images/busybox.tar" "$dir/$1.tar" && tar -C "$dir" -rf "$dir/$1.tar" "$1"
  lab push "$1:1" "$dir/$1.tar" >/dev/null
  orc node label "machine$2" "$1=yes"
  echo "services: {idle: {image: '$registry/$1:1', command: sleep 9999, init: true,
    deploy: {mode: global, placement: {constraints: [node.labels.$1 == yes]}}}}" | orc apply -f - -n "$1"
  within client nft 'table ip closed { chain input { type filter hook input priority 0; tcp dport 5000 reject; }; }'
  for number in "${@:2}"; do
    orc node label "machine$number" "$1=yes"
    await "copy of $1 on machine $number" eval "[ \$(orc ps $1 | grep -c ' running ') -eq $((++count)) ]"
  done
  within client nft delete table ip closed
}

volume() { orc volume ls -o json | jq -er ".[] | select(.copy.leftBehind | not) | $1"; } # FILTER
has_copy_since() { volume "select($(date +%s%3N) - (.standby.lagMs | tonumber) > $1)"; } # MS
write_and_copy() { # TEXT
  orc exec data/db.1 sh -c "echo $1 >/data/text"
  await "copy on the standby" has_copy_since $(($(date +%s%3N) + 2000))
}
hand_over() { # NUMBER TEXT
  orc volume move data_files "machine$1" --stop
  await "data on machine $1" eval "[ \"\$(orc exec data/db.1 cat /data/text)\" = '$2' ]"
}

begin_with_public_machines() {
  step "two public machines talk in plain text at first"
  for number in 1 2; do set_firewall $number 4789; done
  orc cluster init root@10.99.0.1 --packages packages
  refused 4602 orc node add root@10.99.0.2
  capture plain
  apply_shop
  all_reach 1 2
  stop_jobs
  grep -qa "$secret" "$dir/plain" || fail "the capture cannot see plain text"
}

turn_wireguard_on() {
  step "a worker at home names the setting, which replaces no replica"
  local before number
  refused "orc cluster set wireguard=on" orc node add root@10.99.0.3 --outbound-only
  refused "wireguard=on\`, and add the machine again with --outbound-only" orc node add root@10.99.0.3
  refused "systemctl enable --now orcd-wireguard" orc cluster set wireguard=on
  for number in 1 2 3; do on $number 'systemctl enable --now orcd-wireguard'; done
  await "three replicas" web_on 3
  before=$(replicas)
  await "keys" orc cluster set wireguard=on
  for number in 1 2; do set_firewall $number 4788; done
  capture encrypted
  refused "add the machine again with --outbound-only" orc node add root@10.99.0.3
  orc node add root@10.99.0.3 --outbound-only
  [ "$(replicas)" = "$before" ] || fail "replicas were replaced"
  refused "has no WireGuard" orc node add root@10.99.0.4 --outbound-only
  on 4 'systemctl enable --now orcd-wireguard'
  await "the second worker at home" orc node add root@10.99.0.4 --outbound-only
  refused "is outbound-only" orc cluster set wireguard=off
}

use_all() {
  step "routes, names, images and a standby work between all"
  all_reach 1 2 3 4
  copy_image first 3 4 1 2
  orc node label machine3 data=yes && orc node label machine2 data=yes
  orc apply -f - -n data --timeout 100s <<END
services:
  db:
    image: $registry/busybox:1
    command: sleep 9999
    init: true
    volumes: [files:/data]
    deploy: { placement: { constraints: [node.labels.data == yes] } }
volumes: { files: { x-orc-standby: true } }
END
  write_and_copy "$secret"
  [ "$(volume .hostname)" = machine3 ] || hand_over 3 "$secret"
  orc node label machine4 data=yes && orc node label machine2 data=no
  await "standby at the other home" volume 'select(.standby.hostname == "machine4")'
  write_and_copy "$secret 2"
  ! on 3 "timeout 2 bash -c ': </dev/tcp/169.254.79.16/22'" || fail "the tunnel leads to sshd"
}

relay_is() { on "$2" 'journalctl -u orcd-agent' | grep 'is the relay' | tail -1 | grep "number $(($1 + 15)) "; }
lose_relay() {
  step "the other public machine takes over when the relay loses its power"
  relay_is 2 3 && relay_is 2 4 || fail "machine 2 is not the relay"
  local lost=$SECONDS
  lab power-off server2
  await "new relay" eval 'relay_is 1 3 && relay_is 1 4'
  step "that took $((SECONDS - lost)) s"
  write_and_copy "$secret 3"
  hand_over 4 "$secret 3"
  all_reach 1 3 4
  copy_image second 4 3 1
}

change_more() {
  step "the relay returns, a router gets a new address, and a WireGuard device is lost"
  lab heal server2 && boot 2
  within "$(router 3)" sh -ec 'ip addr del 10.99.0.3/24 dev eth0; ip addr add 10.99.0.33/24 dev eth0'
  on 4 'systemctl restart orcd-wireguard'
  await "all nodes" nodes_are 4
  all_reach 1 2 3 4
  step "the workers at home replace their relay without a server"
  await "old relay" relay_is 2 4
  on 1 'systemctl stop orcd-server'
  lab power-off server2
  await "new relay" relay_is 1 4
  await "route to the other home" eval 'for _ in $(seq 8); do visit 4 who; done | grep machine3'
}

close_path() {
  step "a router drops WireGuard, but not the connection to the server"
  within "$(router 4)" nft 'add table ip cut
    add chain ip cut out { type filter hook forward priority -1; }
    add rule ip cut out udp dport 4788 drop'
  await "the alert" eval 'orc alert ls | grep "machine1: WireGuard carries nothing to machine4"'
  for _ in $(seq 8); do visit 1 who >/dev/null || fail "a request goes to the silent worker"; done
  within "$(router 4)" nft delete table ip cut
  all_reach 1 2 3 4
}

read_capture() {
  step "the capture has only WireGuard, and TLS to the server"
  stop_jobs
  ! grep -qa "$secret" "$dir/encrypted" || fail "the capture has plain text"
  [ "$(tcpdump -nr "$dir/encrypted" udp port 4788 | wc -l)" -gt 1000 ] || fail "the capture is empty"
  ! tcpdump -nr "$dir/encrypted" not udp port 4788 and not tcp port 4600 and not 'icmp[0] = 3' | grep . ||
    fail "there is other traffic"
}

lab net 4 3
make_laptop
for number in 3 4; do move_home $number; done
for number in 1 2 3 4; do make_machine $number; done
lab push busybox:1 "$root/.cache/images/busybox.tar" >/dev/null
begin_with_public_machines
turn_wireguard_on
use_all
close_path
lose_relay
change_more
read_capture
echo "all workers reach each other"
