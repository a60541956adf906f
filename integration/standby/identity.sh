#!/usr/bin/env bash
# Tests a lease from the standby, planned stops, an owner with an older disk, and the way back to replaced files.
#   identity.sh LAB    the lab must have one server and at least two agents, which share no disk
set -euo pipefail
dir=$1
. "$(dirname "$0")/common.sh"

apply <<END
name: shop
x-common: &common {image: "$registry/busybox:1", init: true, stop_grace_period: 2s, x-orc-fence-after: 10s}
services:
  db:
    <<: *common
    command: [sh, -c, 'trap "echo stop >>/data/stops; exit" TERM; sleep 1000 & wait']
    volumes: [data:/data]
  stable: {<<: *common, command: [sleep, "1000"], x-orc-identity: stable, deploy: {replicas: 3}}
  files: {image: "$registry/busybox:1", init: true, command: [sleep, "1000"], volumes: ["plain:/data"]}
  path: {image: "$registry/busybox:1", init: true, command: [sleep, "1000"], volumes: ["/srv/shop:/data"]}
volumes: {data: {x-orc-standby: {max_loss: 30s}}, plain: }
END
within() { orc exec "shop/$1.1" sh -c "$2"; } # SERVICE SCRIPT
has_text() { [ "$(within "$1" 'cat /data/text')" = "$2" ]; } # SERVICE TEXT
replicas() { orc ps shop | awk -v name="$1" '$0 ~ " " name "\\.[0-9] " && / running / { print $1 }' | sort | xargs; }
last_replaced() { orc volume replaced "$1" -o json | jq -er 'last | .id'; } # VOLUME
has_replaced() { [ "$(orc volume replaced "$1" -o json | jq length)" -ge "$2" ]; } # VOLUME COUNT
show() { echo "\$ orc $*"; orc "$@" 2>&1 || true; }

step "the standby keeps the service running without a server, and other fenced replicas stop"
await_copy shop_data
db=$(replicas db) stable=$(replicas stable)
lab power-off server1
await "end of the stable replicas" eval "[ \$(cat $dir/agent*/log | grep -c 'has reached no server') -ge 3 ]"
stopped=$SECONDS
await "second lease" eval '[ $SECONDS -gt $((stopped + 15)) ]'
lab heal server1 && lab restart server1
await "successors" eval '[ "$(replicas stable | wc -w)" = 3 ] && [ "$(replicas stable)" != "$stable" ]'
expect "the replica with a standby" "$db" "$(replicas db)"

step "a shutdown hands the volume over with the writes of the last moment"
await_copy shop_data
rebooted=$owner
within db 'echo first >/data/text'
lab run "$rebooted" sh -ec "mkdir -p /run/systemd/system $dir/$rebooted/systemd; cd $dir/$rebooted/systemd
  printf '#!/bin/sh\necho stopping\n' >systemctl; chmod +x systemctl"
mapfile -d '' words <"$dir/$rebooted/command"
printf '%s\0' env "PATH=$dir/$rebooted/systemd:$PATH" "${words[@]}" >"$dir/$rebooted/command"
lab restart "$rebooted"
await_copy shop_data
lab stop "$rebooted"
lab power-off "$rebooted"
has_left shop_data "$rebooted" || fail "the agent has ended before the handover"
await "data after the shutdown" has_text db first
expect "the writes at the stop" stop "$(within db 'cat /data/stops')"
lab run "$rebooted" rm -r /run/systemd
power_on "$rebooted"
await "return of $rebooted" all_ready

step "an owner with an older disk waits, and the newer copy outlives the choice of the old files"
await_copy shop_data
volumes=$dir/$owner/data/volumes
lab run "$owner" fsfreeze --freeze "$volumes/.pool"
cp --sparse=always "$volumes/.pool.img" "$dir/earlier.img"
lab run "$owner" fsfreeze --unfreeze "$volumes/.pool"
within db 'echo second >/data/text'
await_copy shop_data
lab blackout
mv "$dir/earlier.img" "$volumes/.pool.img"
for host in "$dir"/{server,agent}[0-9]; do lab restart "${host##*/}"; done
await "advice" mentions "orc volume keep shop_data --node $owner" orc ps shop
mentions "orc volume failover shop_data" orc doctor || fail "the doctor does not name the older disk"
show ps shop
refused "older than the copy" orc volume move shop_data "$standby" --stop
refused "nothing was changed" orc volume keep shop_data --node "$owner" </dev/null
show volume keep shop_data --node "$owner" --yes
await "chosen files" has_text db first
await "standby's copy" mentions "writes that the owner lacks" orc volume replaced shop_data
show volume recover shop_data "$(last_replaced shop_data)" --stop
await "newer data" has_text db second
refused "needs no choice" orc volume keep shop_data --yes

step "a move and a restore leave the old files, and a recovery can be undone"
for pair in files=shop_plain path=/srv/shop; do
  service=${pair%=*} volume=${pair#*=}
  await "replica" within "$service" 'echo saved >/data/text; chown 70 /data'
  orc volume snapshot "$volume" -o "$dir/laptop/saved.tar"
  within "$service" 'echo later >/data/text; chown 71 /data'
  orc volume restore "$volume" "$dir/laptop/saved.tar" --stop
  await "restored files" has_text "$service" saved
  expect "the files of $volume" text "$(within "$service" 'ls -A /data')"
  await "replaced files" has_replaced "$volume" 1
  refused "add --stop" orc volume recover "$volume" "$(last_replaced "$volume")"
  orc volume recover "$volume" "$(last_replaced "$volume")" --stop
  await "recovered files" has_text "$service" later
  expect "the owner of $volume" 71 "$(within "$service" 'stat -c %u /data')"
  await "files before the recovery" has_replaced "$volume" 2
done
read_volume shop_plain
orc volume move shop_plain "$([ "$owner" = agent1 ] && echo agent2 || echo agent1)" --stop
await "moved files" within files 'rm /data/text'
await "files before the move" has_replaced shop_plain 3
show volume replaced
orc volume recover shop_plain "$(last_replaced shop_plain)" --stop
await "recovered files" has_text files later
orc volume replaced --rm "$(last_replaced /srv/shop)"
await "removal" eval '! has_replaced /srv/shop 2'
