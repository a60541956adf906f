#!/usr/bin/env bash
# Makes a cluster from a laptop that reaches only port 22, of machines as providers hand them out.
#   ssh-only.sh DIR
set -euo pipefail
. "$(dirname "$0")/nspawn.sh"
password='the password of ops'

within() { lab run client nsenter --net="/run/netns/$(<"$dir/prefix")-server$1" "${@:2}"; } # NUMBER CMD...
configure_ssh() { # TEXT
  local file=/proc/$(<"$dir/disks/laptop/pid")/root/etc/ssh/ssh_config
  printf '%s\n' "$1" >>"$file"
}
close_ports() { # NUMBER RULE
  within "$1" nft -f - <<END
table inet own {
  chain input { type filter hook input priority 0; ct state established,related accept; iif lo accept; $2; }
}
END
}

refuse_setups() {
  echo "== a refused login names its cause"
  on 2 "sed 's/^/command=\"echo Please login as the user ops.; exit 142\" /' /etc/ssh/keys >/etc/ssh/root-keys
    echo 'ops:$password' | chpasswd; echo 'ops ALL=(ALL) ALL' >/etc/sudoers.d/ops
    printf 'Match User root\nAuthorizedKeysFile /etc/ssh/root-keys\n' >>/etc/ssh/sshd_config; systemctl reload ssh"
  await "forced command" eval '! on 2 true'
  refused "Please login as the user ops" orc cluster init root@10.99.0.2
  refused "pipe it into this command" orc cluster init ops@10.99.0.2 </dev/null
  refused "sudo refuses this password" orc cluster init ops@10.99.0.2 <<<wrong
}

make_cluster() {
  echo "== the cluster is made through ssh, also through a jump host"
  on 1 'hostname debian'
  laptop ssh ops@10.99.0.2 "sudo -S -p '' hostname debian" <<<"$password"
  configure_ssh $'Host inner\nHostName 10.99.0.2\nUser ops\nProxyJump root@10.99.0.1\nRemoteCommand tmux'
  close_ports 1 'ip saddr 10.99.0.254 tcp dport != 22 drop'
  close_ports 2 'ip saddr 10.99.0.254 drop; udp dport 4789 drop'
  orc cluster init root@10.99.0.1 --packages packages
  refused "udp dport { 4789, 4788 } accept" orc node add inner --server <<<"$password"
  within 2 nft delete table inet own
  close_ports 2 'ip saddr 10.99.0.254 drop'
  orc node add inner --server <<<"$password"
  [ "$(orc node ls -o json | jq -r '.[].hostname' | sort | xargs)" = "debian debian-2" ] || fail "the names are equal"
  ! laptop ssh -o RemoteCommand=none inner "sudo -S -p '' journalctl" <<<"$password" | grep "$password" ||
    fail "the journal has the password"
}

use_cluster() {
  echo "== commands and the dashboard need no other port"
  local link
  orc cluster context refresh | grep -q '127.0.0.1:4600 via root@10.99.0.1, 127.0.0.1:4600 via inner' ||
    fail "the context has lost a way through ssh"
  lab push busybox:1 "$root/.cache/images/busybox.tar" >/dev/null
  echo "services: {cat: {image: '$registry/busybox:1', command: sleep 1000, init: true}}" |
    orc apply -f - -n pet --timeout 100s
  [ "$(head -c 3000000 /dev/zero | orc exec -i pet/cat cat | wc -c)" -eq 3000000 ] || fail "exec has lost data"
  orc api enable
  orc api ca >"$dir/ca.pem"
  # Only the second server can carry the calls now.
  on 1 'echo "Match Address 10.99.0.254
    PermitOpen 10.99.0.2:22" >>/etc/ssh/sshd_config; systemctl reload ssh'
  await "closed tunnel" eval '! laptop ssh -W 127.0.0.1:22 root@10.99.0.1 </dev/null'
  lab run laptop env -u ORC_CONTEXT "$ORC_BIN/orc" dashboard >"$dir/link" &
  await "link" grep -q '^https://127.0.0.1:' "$dir/link"
  link=$(<"$dir/link")
  lab run client curl -sf -m 20 --cacert "$dir/ca.pem" "${link%%#*}" | grep -qi '<html' || fail "no dashboard"
}

# The dashboard's tunnel runs on the laptop, where lab.sh ends no process.
stop_jobs() { local job; for job in $(jobs -p); do pkill -P "$job" || true; kill "$job" 2>/dev/null || true; done; }
trap 'status=$?; set +e; stop_jobs; (exit $status); end' EXIT

lab net 2 0
make_laptop
for number in 1 2; do make_machine $number; done
refuse_setups
make_cluster
use_cluster
echo "the laptop needs only ssh"
