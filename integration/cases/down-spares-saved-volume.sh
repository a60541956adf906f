#!/usr/bin/env bash
# A script ends a project with `down -v`, although its volume has scheduled backups.
# Right: the command stops before any change, and goes on with --accept. Release 0.6.0 does not know it.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1
apply <<<"services: { db: { $idle, volumes: ['data:/data'] } }
volumes: { data: }"
must inside shop/db 'echo row >/data/rows'
must schedule shop_data

said=$(orc compose down -v 2>&1) && wrong "the command has removed a volume with backups"
[[ $said = *protected-volume* ]] || wrong "the command says: $(errors)"
[ "$(inside shop/db 'cat /data/rows')" = row ] || wrong "the refused command has stopped the service"
must orc compose down
said=$(orc volume rm --force shop_data 2>&1) && wrong "orc volume rm has removed a volume with backups"
[[ $said = *protected-volume* ]] || wrong "orc volume rm says: $(errors)"
as_before orc compose down -v --accept protected-volume
orc volume ls | grep -q shop_data && wrong "the accepted command has left the volume"
right "the volume goes only with --accept"
