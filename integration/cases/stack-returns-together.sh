#!/usr/bin/env bash
# A stack has a shared disk, a volume and a single file on two workers. A script must choose between one volume and
# all. All of them return together, and so they do when the restore is undone.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 2
new_disk
laptop sh -c 'echo empty >app.db'
on_node() { echo "deploy: { placement: { constraints: [node.hostname==$1] } }"; }
apply <<END
services:
  db: { $idle, volumes: ['data:/data'], $(on_node agent1) }
  app: { $idle, volumes: ['./app.db:/app.db'], $(on_node agent2) }
  nas: { $idle, volumes: [{ type: volume, source: disk, target: /disk, x-orc-shared: true }] }
volumes:
  data:
  disk: { driver_opts: { type: ext4, device: '$disk' } }
END
declare -A files=([db]=/data/rows [app]=/app.db [nas]=/disk/rows)
commit_all() { for each in db app nas; do must inside "shop/$each" "echo $1 >${files[$each]}"; done; }
days() { for each in db app nas; do inside "shop/$each" "cat ${files[$each]}"; done | xargs; }
expect() { within 60 "[ \"\$(days)\" = '$1' ]" || wrong "$2, the files have: $(days)"; }
commit_all monday
within 40 "orc volume ls -o json | grep PATH_CHANGED_FILE" || missing "the cluster does not notice the file"
as_before orc cluster backup schedule /mnt/backups --password-file password
commit_all tuesday
said=$(orc volume backup restore shop_data --stop 2>&1) && wrong "a script restores without a choice"
grep -q 'app.db.*shop_disk\|shop_disk.*app.db' <<<"$said" || wrong "the refusal lacks a volume: $(errors)"
as_before orc volume backup restore shop_data --together --stop
expect "monday monday monday" "after the restore"
commit_all wednesday
as_before orc volume backup restore shop_disk --alone --stop
expect "wednesday wednesday monday" "after the restore of the disk alone"
as_before orc volume backup now shop_data
as_before orc cluster restore shop --replace
expect "monday monday monday" "after the restore of the stack"
trash() { orc volume replaced shop_data -o json | jq -r '.. | objects | select(.replacedMs).id'; }
within 30 '[ "$(trash | wc -l)" = 2 ]' || missing "the trash has $(orc volume replaced shop_data | one_line)"
id=$(trash | tail -n 1)
as_before orc volume recover shop_data "$id" --stop
within 60 '[[ $(days) = "wednesday wednesday "* ]]' || wrong "after the recovery, the files have: $(days)"
right "the volumes of the stack show one moment after each restore"
