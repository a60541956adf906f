#!/usr/bin/env bash
# Makes a cluster of two machines whose firewalls let only ssh in, and runs no other rules than those that orc prints.
# Each machine has its own network, files and D-Bus, so the firewall of this computer stays as it is.
#   firewalls.sh DIR ufw|firewalld ufw|firewalld [FLAG of `orc node add`]
set -euo pipefail
image=guarded patience=180
# shellcheck source=integration/nspawn.sh
. "$(dirname "$0")/nspawn.sh"
firewalls=('' "$2" "$3") flags=("${@:4}") said=$dir/said

step() { echo "[$SECONDS s] $*"; }
obey() { tee >(cat >&2) | on "$1" 'sh -e' >/dev/null; } # NUMBER <COMMANDS
section() { awk "/^[^ ]/ { wanted = /$1/; next } wanted" "$said"; } # HEADING
doctor() { { orc doctor -o json || true; } | jq -r ".findings[] | $1"; } # FILTER
alerts() { orc alert ls -o json | jq -r '.. | objects | select(.id != "" and .finding) | .finding
  | "\(.machine): \(.problem)"'; }
has_alert() { alerts | grep "$1"; } # PATTERN
is_healthy() {
  local found
  found=$(doctor 'select(.subject | test("firewall|node|vxlan|wireguard|ports|images")).problem') || return
  ! grep . <<<"$found"
}

by_firewall() { # NUMBER SCRIPT-FOR-UFW SCRIPT-FOR-FIREWALLD
  if [ "${firewalls[$1]}" = ufw ]; then on "$1" "$2"; else on "$1" "$3"; fi >/dev/null
}

add_by_advice() {
  ! orc node add root@10.99.0.2 "${flags[@]}" >"$said" 2>&1 || fail "the setup has not noticed the firewalls"
  cat "$said"
  section "runs ${firewalls[2]}. Run" | obey 2
  section "If machine1 runs ${firewalls[1]}" | obey 1
  orc node add root@10.99.0.2 "${flags[@]}"
}

apply_shop() {
  local number
  for number in 1 2; do
    cat <<END
  web$number:
    image: $registry/busybox:1
    command: [sh, -c, 'cd /tmp; echo web$number >who; httpd -f']
    init: true
    ports: ["808$number:80"]
    deploy: { placement: { constraints: [node.hostname == machine$number] } }
    x-orc-http: { host: web$number.test, port: 80 }
END
  done | sed '1i services:' | orc apply -f - -n shop --timeout 150s
}

visit() { lab run client curl -fsS -m 3 "$@"; }
fetch() { orc exec "shop/web$1" timeout 3 wget -qO- "$2" </dev/null; } # NUMBER URL
all_works() {
  local from to
  for from in 1 2; do
    await "way from container $from to the outside" fetch $from "$registry/v2/"
    await "way from container $from to the other" fetch $from "web$((3 - from))/who"
    for to in 1 2; do
      await "route to web$to at machine $from" visit -H "Host: web$to.test" "10.99.0.$from/who"
      await "port of web$to at machine $from" visit "10.99.0.$from:808$to/who"
    done
  done
  await "health" is_healthy
}

set_up() {
  step "the printed rules are enough"
  orc cluster init root@10.99.0.1 --packages packages 2>&1 | tee "$said"
  sed -n 's/.*warning: firewall: [^;]*; //p' "$said" | obey 1
  add_by_advice
  apply_shop
  all_works
  ! has_alert 'firewall cuts\|VXLAN' || fail "a healthy cluster has an alert"
}

cut_containers() {
  step "containers that are cut off raise an alert, and orc doctor also finds a closed port 80"
  by_firewall 2 'ufw route delete allow in on orc+; ufw route delete allow out on orc+; ufw delete allow 80,443/tcp' \
    'firewall-cmd --permanent --zone=trusted --remove-interface=orc+; firewall-cmd --permanent --remove-port=80/tcp
    firewall-cmd --reload'
  ! fetch 2 "$registry/v2/" || fail "the firewall does not cut off the container"
  refused "drops the packets of containers" orc node add root@10.99.0.2 "${flags[@]}"
  await "alert" has_alert 'machine2: the firewall cuts off'
  ! has_alert 'machine1: the firewall\|VXLAN' || fail "the healthy machine has an alert"
  has_alert 'machine2: the firewall' | tee >(cat >&2) | sed 's/.*run there: //' | obey 2
  doctor 'select(.machine == "machine2" and .part == "routes").remedy' | obey 2
  all_works
}

cut_vxlan() {
  step "a firewall between the machines that drops VXLAN raises an alert"
  lab run client nft 'table bridge cut { chain way { type filter hook forward priority 0; udp dport 4789 drop; }; }'
  await "alert" has_alert 'machine1: VXLAN carries nothing to machine2'
}

use_wireguard() {
  step "the rules for WireGuard are enough, too"
  local number
  for number in 1 2; do on $number 'systemctl enable --now orcd-wireguard'; done
  await "keys" orc cluster set wireguard=on
  by_firewall 2 'ufw --force reset; ufw allow 22/tcp; ufw allow 4600,4601/tcp; ufw --force enable' \
    'rm /etc/firewalld/zones/*; firewall-cmd --reload; firewall-cmd --add-port=4600-4601/tcp'
  add_by_advice
  all_works
}

# udev runs systemd-sysctl for each new device.
imitate_red_hat() {
  step "the settings of Red Hat make no device of containers strict"
  on 1 'set -e; echo "net.ipv4.conf.*.rp_filter = 1" >/usr/lib/sysctl.d/50-redhat.conf
    for device in orc-trial other; do
      ip link add $device type bridge; /lib/systemd/systemd-sysctl --prefix=/net/ipv4/conf/$device
    done
    cd /proc/sys/net/ipv4/conf; [ "$(cat orc-trial/rp_filter other/rp_filter | xargs)" = "2 1" ]'
}

lab net 2 0
make_laptop
for number in 1 2; do
  make_machine $number
  by_firewall $number 'ufw allow 22/tcp && ufw --force enable' \
    'systemctl enable --now firewalld && firewall-cmd --reload'
done
lab push busybox:1 "$root/.cache/images/busybox.tar" >/dev/null
set_up
cut_containers
cut_vxlan
use_wireguard
imitate_red_hat
echo "the printed rules are enough for both firewalls"
