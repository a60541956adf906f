#!/usr/bin/env bash
# Tests the commands for volumes with a standby, and full pools, cut streams and lost nodes.
#   faults.sh LAB    the lab must have three agents
set -euo pipefail
dir=$1
. "$(dirname "$0")/common.sh"

# The writer keeps the number in a at most one ahead of that in b, so the two show whether they have the same moment.
stack() { # STANDBY
  apply <<END
name: pair
x-common: &common
  {image: "$registry/busybox:1", init: true, x-orc-fence-after: 10s, stop_grace_period: 1s, volumes: ["a:/a", "b:/b"]}
services:
  db:
    <<: *common
    command:
      - sh
      - -c
      - |
        echo \$\$((\$\$(cat /a/n | wc -l) - \$\$(cat /b/n | wc -l))) >>/a/gaps; cp /a/n /b/n
        while true; do [ -e /a/idle ] || { echo >>/a/n; echo >>/b/n; }; usleep 3000; done
    healthcheck: {test: [CMD, "true"], interval: 300ms, retries: 1}
  reader: {<<: *common, command: [sleep, "1000"], depends_on: {db: {condition: service_healthy}}}
volumes: {a: {x-orc-standby: $1}, b: {x-orc-standby: $1}}
END
}
db() { orc exec pair/db.1 sh -c "$1"; }
is_text() { [ "$(db 'cat /a/text')" = "$1" ]; }
pool() { echo "$dir/$1/data/volumes/.pool"; }
fill_pool() { lab run "$1" sh -c 'cat /dev/zero >"$0/filler"; sync -f "$0"' "$(pool "$1")" 2>/dev/null; } # HOST
free_pool() { lab run "$1" rm "$(pool "$1")/filler"; }
snapshot_of() { orc volume history pair_a | grep -o "^[^ ]*-$1" | tail -1; } # KIND
flags=(--pool-size 512M)

step "two services share volumes that get a standby"
for host in agent{1,2,3}; do lab stop $host && lab start $host "${flags[@]}"; done
stack false
db 'echo first >/a/text'
refused "has no x-orc-standby" orc volume failover pair_a
stack '{every: 500ms}'
await_copy pair_a
await "replica" is_text first
started() { db 'cut -d " " -f 22 /proc/1/stat'; }
replica=$(started)
refused "needs no failover" orc volume failover pair_a --yes
refused "the oldest is from" orc volume restore pair_a --at 3h --stop
refused "expected a time" orc volume restore pair_a --at soon
refused "add --stop" orc volume restore pair_a --at 0s
refused "name of another volume" orc volume restore pair_a --at 0s --to ../x

step "a backup needs no pause, and an idle volume sends nothing"
summary=$(orc volume snapshot pair_a -o "$dir/laptop/a.tar" 2>&1)
[[ $summary =~ ^pair_a:\ [0-9]+\ files?,\ [0-9.]+\ ?[A-Za-z]+$ ]] || fail "the backup reports a pause: $summary"
expect "the backup" first "$(tar -xOf "$dir/laptop/a.tar" --wildcards '*text')"
db 'touch /a/idle; sleep 0.1'
await_copy pair_a
before=$received
await_copy pair_a
expect "the bytes of an idle volume" "$before" "$received"
db 'rm /a/idle'

step "old snapshots go before a pool fills"
for _ in $(seq 12); do
  db 'dd if=/dev/zero of=/a/churn bs=1M count=45 conv=fsync,notrunc 2>/dev/null'
  await_copy pair_a
done
db 'rm /a/churn'

step "a full pool on either side is reported, and stops nothing"
for host in $standby $owner; do
  fill_pool "$host"
  await "report of the full pool" eval "fill_pool $host; has_problem pair_a 'too full'"
  [ -n "$lag_ms" ] || fail "the last good copy is gone"
  await "finding" eval "fill_pool $host; mentions 'volume pair_a' orc doctor"
  db 'touch /a/idle' || true
  free_pool "$host"
  await_copy pair_a
done
db 'cp /a/n /b/n; rm -f /a/idle'
expect "the replica" "$replica" "$(started)"

step "the owner is lost in the middle of a slow stream, and a person decides"
await_copy pair_a
lost=$owner
lab run "$lost" tc qdisc add dev eth0 root tbf rate 4mbit burst 32k latency 50ms
db 'head -c 30000000 /dev/urandom >/a/new; mv /a/new /a/large; echo unsent >/a/text'
await "stream" eval "lab run $standby ls $(pool "$standby")/history/pair_a | grep partial"
lab power-off "$lost"
await "end of the lease" mentions "orc volume failover pair_" orc ps pair
has_problem pair_a "no max_loss" || fail "the missing max_loss is not named"
refused "A failover loses up to" orc volume failover pair_a </dev/null
echo y | orc volume failover pair_a
await "last good copy" is_text first
await_copy pair_a

step "the node returns with its unsent data"
lab run "$lost" tc qdisc del dev eth0 root
power_on "$lost" "${flags[@]}"
await "unsent snapshot" snapshot_of unsent
unsent=$(snapshot_of unsent)
await "finding" mentions "$unsent" orc doctor
orc volume restore pair_a --at "$unsent" --to look_a
apply <<END
name: look
services: {at: {image: "$registry/busybox:1", init: true, command: [sleep, "1000"], volumes: ["a:/a"]}}
volumes: {a: }
END
expect "the copy" unsent "$(orc exec look/at.1 cat /a/text)"
orc volume restore pair_a --at "$unsent" --stop
await "unsent data" is_text unsent
orc volume restore pair_a --at "$(snapshot_of replaced)" --stop
await "undone restore" is_text first
orc volume history pair_a --rm "$unsent"

step "a handover that fails leaves the service running"
await_copy pair_a
by_hand() { ORC_ENGINE=$dir/$owner/run/engine.sock lab run "$owner" "$ORC_BIN/orc" "$@"; }
by_hand run -d --name hand -v pair_a:/a "$registry/busybox:1" sleep 1000 >/dev/null
orc node drain "$owner" >/dev/null
await "back-off" has_problem pair_a "the last handover has failed"
await "replica" is_text first
orc node activate "$owner" >/dev/null
by_hand rm -f hand >/dev/null

step "a move to a third node"
await_copy pair_a
third=$(printf '%s\n' agent{1,2,3} | grep -vxe "$owner" -e "$standby")
refused "add --stop" orc volume move pair_a "$third"
db 'echo moved >/a/text'
orc volume move pair_b "$third" --stop
await "moved data" is_text moved

step "a copy that is too old is not promoted"
stack '{max_loss: 20s}'
await_copy pair_a
lab run "$standby" nft "add table inet test; add chain inet test out { type filter hook output priority 0; };
  add rule inet test out tcp dport 4602 drop"
await "old copy" eval 'read_volume pair_a; [ "$lag_ms" -gt 12000 ] && [ -n "$problem" ]'
db 'echo kept >/a/text'
lab power-off "$third"
await "end of the lease" mentions "orc volume failover pair_" orc ps pair
has_problem pair_a "max_loss is 20 s" || fail "the age of the copy is not named"
power_on "$third" "${flags[@]}"
lab run "$standby" nft delete table inet test
await "owner's data" is_text kept

step "all machines restart, and the key is removed"
lab blackout
for host in "$dir"/{server,agent}[0-9]; do lab restart "${host##*/}"; done
await "data after the restart" is_text kept
await_copy pair_a
stack false
await "data without the key" is_text kept
expect "the gaps between the two volumes" "" "$(db 'cat /a/gaps' | grep -vx '[01]' || true)"
orc stack rm pair look >/dev/null
await "removal" eval 'orc volume prune --cluster --force; ! mentions "pair_|look_" orc volume ls'
# Pruned volumes stay for a day.
delete_replaced() {
  for id in $(orc volume replaced -o json | jq -r '.[].id'); do orc volume replaced --rm "$id"; done
}
for host in agent{1,2,3}; do
  await "empty pool on $host" eval "delete_replaced; ! lab run $host find $(pool $host) -mindepth 2 | grep ."
done
