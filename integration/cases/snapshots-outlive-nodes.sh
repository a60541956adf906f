#!/usr/bin/env bash
# A volume with a standby moves to a third worker. Later, a script removes the volume.
# Right: the third worker has the first snapshot, and the trash brings it back after the removal.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
need mkfs.btrfs
cluster 3
apply <<<"services: { db: { $idle, volumes: ['data:/data'] } }
volumes: { data: { x-orc-standby: true } }"
history() { orc volume history shop_data -o json | jq -r "[.. | objects | select(.hostnames)] | $1"; }
must inside shop/db 'echo first >/data/rows'
within 60 "history 'map(select(.hostnames | length == 2)) | length' | grep '[1-9]'" || missing "no copy arrives"
# A snapshot before a quiet time outlasts the thinning.
sleep 12
first=$(history 'last.name')
must inside shop/db 'echo second >/data/rows'
within 60 "history 'last.name' | grep -vF $first" || missing "the second write gets no snapshot"
third=$(history '["agent1", "agent2", "agent3"] - last.hostnames - first.hostnames | first')

must orc volume move shop_data "$third" --stop
history "map(select(.name == \"$first\").hostnames[])[]" | grep -qx "$third" || wrong "$third lacks the first snapshot"
must orc compose down
said=$(orc volume rm --force shop_data 2>&1) && wrong "a volume with a standby goes without a consent"
must orc volume rm --force shop_data --accept protected-volume
within 20 "orc volume replaced shop_data | grep -F $first" || wrong "the trash lacks the first snapshot"
must orc volume recover shop_data "$(orc volume replaced shop_data | grep -F "$first" | cut -d' ' -f1)"
must orc apply --timeout 80s
[ "$(inside shop/db 'cat /data/rows')" = first ] || wrong "the snapshot has other files"
right "the first snapshot has outlived a move and the removal"
