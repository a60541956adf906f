#!/usr/bin/env bash
# Makes a cluster of three minimal Debian machines with systemd and sshd, as a user with a laptop would. The machines
# are containers of systemd-nspawn in the network of a lab.
#   machines.sh DIR
set -euo pipefail

root=$(cd "$(dirname "$0")/.." && pwd)
export ORC_BIN=${ORC_BIN:-$root/out/bin} ORC_LAB_OWN_FILES=1
mkdir -p "$1"
dir=$(cd "$1" && pwd)
registry=10.99.0.254:5000
lab() { "$root/integration/lab.sh" "$1" "$dir" "${@:2}"; }
laptop() { lab run laptop env -u ORC_CONTEXT "PATH=$ORC_BIN:$PATH" "$@"; }
orc() { laptop timeout 200 orc "$@"; }
on() { laptop ssh "root@10.99.0.$1" "$2"; } # NUMBER SCRIPT

end() {
  [ $? -eq 0 ] || for number in 1 2 3; do
    on $number 'journalctl -n 15 -u "orcd-*"' || tail "$dir/server$number/log" || true
  done >&2
  [ -n "${KEEP:-}" ] || lab down
}
trap end EXIT
fail() { echo "machines: $*" >&2; exit 1; }
await() { # WHAT CMD...
  local deadline=$((SECONDS + 90))
  until "${@:2}" >"$dir/await.log" 2>&1; do
    [ $SECONDS -lt $deadline ] || fail "no $1: $(tail -n 3 "$dir/await.log")"
    sleep 0.3
  done
}
refused() { # WORDS CMD...
  local said
  ! said=$("${@:2}" 2>&1) || fail "${*:2} has succeeded"
  [[ $said = *"$1"* && $said != *Exception* ]] || fail "${*:2} does not say \"$1\": $said"
}

make_machine() { # NUMBER
  local tree=$dir/server$1/root
  mkdir "$tree"
  tar -C "$tree" -xf "$root/.cache/images/server.tar"
  echo "machine$1" >"$tree/etc/hostname"
  rm -f "$tree/etc/resolv.conf" "$tree"/etc/apt/sources.list{,.d/*} "$tree"/etc/systemd/system/timers.target.wants/*
  echo "nameserver 10.99.0.254" >"$tree/etc/resolv.conf"
  printf '127.0.0.1 localhost machine%s\n' "$1" >"$tree/etc/hosts"
  useradd --prefix "$tree" -m -s /bin/bash -p '*' ops
  echo 'ops ALL=(ALL) NOPASSWD: ALL' >"$tree/etc/sudoers.d/ops"
  echo 'AuthorizedKeysFile /etc/ssh/keys' >"$tree/etc/ssh/sshd_config.d/keys.conf"
  install -m 644 "$dir/laptop/key.pub" "$tree/etc/ssh/keys"
  # The lab's registry has no certificate. The setup must keep these flags.
  mkdir "$tree/etc/orchestrator"
  echo "ORCD_FLAGS=\"--insecure-registry $registry\"" >"$tree/etc/orchestrator/agent.env"
  echo "ORCD_FLAGS=--insecure-registry $registry --node-down-after 30s" >"$tree/etc/orchestrator/server.env"
  # nspawn mounts the cgroups read-only.
  cat >"$tree/etc/rc.local" <<'END'
#!/bin/sh
for place in /sys/fs/cgroup/*/; do mount -o remount,bind,rw "$place"; done; true
END
  chmod +x "$tree/etc/rc.local"
  boot "$1"
}

# The machine runs in cgroups with the name of its host, so that lab.sh ends and removes all of it.
boot() { # NUMBER
  local name host=server$1
  name=$(cat "$dir/prefix")-$host
  (
    for hierarchy in $(findmnt -rno TARGET -t cgroup,cgroup2); do
      for group in "$hierarchy/$name" "$hierarchy/$name/machine"; do
        mkdir -p "$group"
        for file in cpuset.cpus cpuset.mems; do [ ! -e "$group/$file" ] || cat "$group/../$file" >"$group/$file"; done
      done
      echo $BASHPID >"$group/cgroup.procs"
    done
    SYSTEMD_SECCOMP=0 SYSTEMD_NSPAWN_LOCK=0 SYSTEMD_NSPAWN_API_VFS_WRITABLE=network exec setsid unshare --mount sh -c \
      'mkdir -p /run/systemd; mount -t tmpfs run /run/systemd; exec "$@"' - systemd-nspawn --quiet --boot --keep-unit \
      --register=no --console=pipe --capability=all --resolv-conf=off --link-journal=no --machine "machine$1" \
      --directory "$dir/$host/root" --network-namespace-path "/run/netns/$name" ${DOTNET_ROOT:+--bind-ro "$DOTNET_ROOT"}
  ) </dev/null >>"$dir/$host/log" 2>&1 &
  disown
  await "ssh to machine $1" on "$1" 'systemctl is-active multi-user.target'
}

make_laptop() {
  laptop ssh-keygen -q -t ed25519 -N '' -f key
  cat >"/proc/$(<"$dir/disks/laptop/pid")/root/etc/ssh/ssh_config" <<END
IdentityFile $dir/laptop/key
UserKnownHostsFile $dir/laptop/known_hosts
StrictHostKeyChecking accept-new
BatchMode yes
LogLevel ERROR
END
  PROGRAMS=$ORC_BIN QUICK=1 PACKAGES=$dir/laptop/packages "$root/scripts/package.sh" >/dev/null
}

nodes_are() { [ "$(orc node ls -o json | grep -c NODE_READY)" -eq "$1" ]; }
members() { { orc node ls; orc context ls; } | cut -d' ' -f1; orc cluster info | grep -o '10.99.0.[0-9]:4601'; }

make_cluster() {
  echo "== three commands make a cluster"
  orc cluster init root@10.99.0.1 --packages packages
  orc node add ops@10.99.0.2 --server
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
