#!/usr/bin/env bash
# Somebody removes a stack and its volume by mistake, and applies the file again. The replica runs on another worker.
# The apply and the restore must point to the earlier backup, and their advice must bring the rows back.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 2
stack() { # NODE
  echo "services: { db: { $idle, volumes: ['data:/data'],
    deploy: { placement: { constraints: [node.hostname == $1] } } } }"
  echo "volumes: { data: }"
}
apply < <(stack agent1)
must inside shop/db 'echo orders >/data/rows'
must orc cluster backup schedule /mnt/backups --all --password-file password
must orc stack rm shop --wait
within 20 "orc volume rm shop_data --accept protected-volume" || missing "the volume cannot be removed"
apply < <(stack agent2)
grep -q 'volume-shop_data@agent1' <<<"$said" || wrong "the apply does not name the backup"
noticed shop_data
must orc cluster backup now
as_before orc cluster restore shop --replace
advice=$(grep -o 'cluster restore shop --replace --at [0-9TZ:-]*' <<<"$said") ||
  wrong "the restore names no earlier backup"
read -ra words <<<"$advice"
as_before orc "${words[@]}"
[ "$(inside shop/db 'cat /data/rows')" = orders ] || wrong "orc $advice brings no rows"
right "the rows are back"
