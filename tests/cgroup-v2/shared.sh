#!/usr/bin/env bash
# Three replicas of nginx take uploads by WebDAV into a shared volume, while their workers are updated, rebooted,
# drained and switched off. Prints "ok NAME" for each case, and the counts.
#   shared.sh KERNEL INITRD DISK KERNEL-FLAGS    called by scripts/testing/test-v2.sh
set -euo pipefail
. tests/cgroup-v2/workers.sh
. tests/cgroup-v2/uploads.sh
passed=0 max_loss=60 cores=1
# An emulated worker is so slow that it would sometimes count as lost.
export ORC_LAB_SERVER_FLAGS="--node-down-after 45s"

ok() { echo "ok $*"; passed=$((passed + 1)); }
primary() { read_volume site_uploads >/dev/null && echo "${owner#worker}"; }
other_than() { echo $(($1 % 3 + 1)); }
inside() { orc exec "$1" -- sh -c "$2" </dev/null 2>&1; }
slot_on() { orc ps "${2:-site}" | grep " worker$1 *running " | grep -om1 "${3:-web}\.[0-9]*"; } # WORKER [STACK SERVICE]
all_serve() { [ "$(orc ps site | grep -c ' running ')" = 3 ] && ! mentions 'starting|stopping' orc ps site; }

check_files() {
  expect "the image's file" "33 from the image" "$(inside site/web.1 'stat -c %u /uploads; cat /uploads/seed' | xargs)"
  inside site/web.2 'test ! -e /uploads/a'
  inside site/web.1 'mkdir /uploads/dir; echo one >/uploads/a'
  expect "a closed file" one "$(inside site/web.2 'cat /uploads/a')"
  inside site/web.1 'echo two >>/uploads/a; chmod 640 /uploads/a; mv /uploads/a /uploads/dir/b'
  expect "a renamed file" "33 640 8" "$(inside site/web.2 'test ! -e /uploads/a && stat -c "%u %a %s" /uploads/dir/b')"
  ok "replicas on three workers see each other's files, owners and modes at once"
}
hold_lock() { inside "site/$1" 'setsid flock /uploads/lock sleep 9999 >/dev/null 2>&1 &'; }
is_locked() { [ "$(inside "site/$1" 'flock -n -E 9 /uploads/lock true; echo $?')" = 9 ]; }

# Prints the hundredths of a second that four jobs take. The shell starts no process for a small file.
time_files() { # SLOT DIRECTORY
  inside "site/$1" "mkdir $2/$1 && cd $2/$1"'
    now() { read -r time _ </proc/uptime; echo "${time%.*}${time#*.}"; }
    clock() { began=$(now); eval "$1"; echo $(($(now) - began)); }
    names=$(seq 200)
    clock "for name in \$names; do echo text >\$name; done"
    clock "for name in \$names; do read -r _ <\$name; done"
    clock "for name in \$names; do [ -e \$name ]; done"
    clock "dd if=/dev/zero of=large bs=1M count=20 conv=fsync 2>/dev/null"
    rm ./*' | xargs
}
measure_cost() {
  local near far
  near=$(slot_on "$(primary)") far=$(slot_on "$(other_than "$(primary)")")
  ok "200 files are written, read and looked up, and 20 MB are flushed (in 1/100 s): $(time_files "$far" /local) in" \
    "a plain volume, $(time_files "$near" /uploads) on the primary, $(time_files "$far" /uploads) on another worker"
}

check_strangers() {
  local server client probe
  server=$(on_worker "$(other_than "$(primary)")" 'grep nfs4 /proc/mounts' |
    sed -n 's/.*,port=\([0-9]*\).*,addr=\([0-9.]*\).*/\2 \1/p')
  probe="busybox nc -w 2 $server -e true 2>/dev/null && echo open || echo closed"
  for client in 1 2 3; do
    expect "the mount's own namespace" open "$(on_worker "$client" \
      "nsenter --net=\$(ls /run/orchestrator/netns/nfs-*) sh -c '$probe'")"
    expect "another stack" closed "$(inside "other/$(slot_on "$client" other plain)" "$probe")"
    expect "a container behind the node's address" closed "$(inside "other/$(slot_on "$client" other host)" "$probe")"
    lab run client ip route replace 247.0.0.0/8 via "10.99.0.2$client"
    expect "a host outside" closed "$(lab run client sh -c "$probe")"
  done
  expect "a replica itself" closed "$(inside site/web.1 "$probe")"
  ok "no container and no outside host reaches the server"
}

check_backup() {
  local before
  before=$(cut -d' ' -f1 "$dir/acknowledged" | sort)
  # Two nodes count in turn, so one moment shows the same number or its successor.
  inside site/web.1 'echo 0 >/uploads/ping; echo 0 >/uploads/pong; cd /uploads; setsid sh -c "
    until [ -e enough ]; do expr \$(cat pong) + 1 >new1 && mv new1 ping; done" >/dev/null 2>&1 &'
  inside site/web.2 'cd /uploads; setsid sh -c "
    until [ -e enough ]; do cp ping new2 && mv new2 pong; done" >/dev/null 2>&1 &'
  await "the count" is_counting
  orc volume snapshot site_uploads >"$dir/uploads.tar" 2>"$dir/snapshot.log" || fail "$(<"$dir/snapshot.log")"
  inside site/web.3 'touch /uploads/enough'
  mkdir "$dir/snapshot" && tar -C "$dir/snapshot" -xf "$dir/uploads.tar"
  expect "uploads that the snapshot lacks" "" "$(comm -23 - <(ls "$dir/snapshot" | sort) <<<"$before")"
  [[ $(($(<"$dir/snapshot/ping") - $(<"$dir/snapshot/pong"))) = [01] ]] || fail "the snapshot shows two moments"
  ok "a snapshot shows one moment of all workers: $(tail -1 "$dir/snapshot.log")"
}
is_counting() { [ "$(inside site/web.3 'cat /uploads/pong')" -gt 3 ]; }

check_reboot() {
  local node holder asker before
  node=$(primary) holder=$(slot_on "$(other_than "$node")") asker=$(slot_on "$(other_than "$(other_than "$node")")")
  before=$(inside "site/$holder" 'cat /proc/1/stat' | cut -d' ' -f22)
  hold_lock "$holder"
  await "the lock" is_locked "$asker"
  start_uploads "$(other_than "$node")"
  on_worker "$node" 'systemctl --no-block reboot'
  await "reboot of worker$node" has_rebooted "$node"
  await "return of worker$node" is_ready "$node"
  await_uploads
  is_locked "$asker" || fail "the lock has not outlived the reboot"
  expect "the start of $holder" "$before" "$(inside "site/$holder" 'cat /proc/1/stat' | cut -d' ' -f22)"
  await "all replicas" all_serve
  check_uploads 0
  ok "replicas and locks outlive a reboot of the primary ($report)"
}

check_drain() {
  local node
  node=$(primary)
  start_uploads "$(other_than "$node")"
  orc node drain "worker$node" --wait >"$dir/drain.log" 2>&1 || fail "$(<"$dir/drain.log")"
  has_left site_uploads "worker$node" >/dev/null || fail "the volume has stayed"
  await "all replicas" all_serve
  await_uploads
  check_uploads 0
  orc node activate "worker$node" >/dev/null
  ok "a drain of the primary moves the volume $1 ($report)"
}

check_power_cut() {
  local node began
  node=$(primary)
  start_uploads "$(other_than "$node")"
  await_copy site_uploads
  kill -9 "${machines[$node]}"
  began=$SECONDS
  expect "another stack" up "$(inside "other/$(slot_on "$(other_than "$node")" other plain)" 'echo up')"
  await "failover" has_left site_uploads "worker$node"
  await_uploads
  began=$((SECONDS - began))
  await "all replicas" all_serve
  check_uploads $((max_loss * 1000))
  ok "the uploads go on $began s after a power cut of the primary ($report)"
  lost=$node
}

check_removal() {
  local node other slot
  node=$(primary) other=$((6 - node - lost))
  slot=$(slot_on "$other")
  kill -9 "${machines[$node]}"
  inside "site/$slot" 'setsid sh -c "echo late >/uploads/late" >/dev/null 2>&1 &'
  await "a waiting process" has_waiting "$other"
  orc stack rm site >/dev/null 2>&1 || true
  await "the end of all mounts" has_no_mounts "$other"
  ok "replicas that hang on a lost primary can be removed"
}
has_waiting() { mentions 'D.* sh -c echo late' on_worker "$1" 'ps -eo stat,args'; }
has_no_mounts() { ! mentions 'nfs4|nginx|echo late' on_worker "$1" 'cat /proc/mounts; ps -eo args'; }

start_workers
push_images
apply <<END
name: other
x-box: &box {image: $registry/webdav:1, command: [sleep, "9999"], stop_signal: SIGKILL, deploy: {mode: global}}
services:
  plain: {<<: *box}
  host: {<<: *box, network_mode: host}
END
deploy_site 1
expect "workers with a replica" 3 "$(orc ps site | grep -o 'worker.' | sort -u | wc -l)"
check_files
check_strangers
measure_cost

start_uploads 1
on_worker "$(primary)" 'systemctl restart orcd-agent'
await "the restarted agent" inside "site/$(slot_on "$(primary)")" true
await_uploads
check_backup
deploy_site 2
check_uploads 0
expect "failed uploads" 0 "$failures"
ok "a restart of the primary's agent and an update fail no upload ($report)"

check_reboot
check_drain "by a copy"
deploy_site 3 "x-orc-standby: {max_loss: ${max_loss}s}" 'driver_opts: {encrypted: ""}'
await_copy site_uploads
check_encryption
check_drain "to its standby"
await_copy site_uploads
check_power_cut
check_removal
echo "counts: $passed passed, 0 failed"
