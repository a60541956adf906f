#!/usr/bin/env bash
# A user edits a mounted file of the project, and restarts its service, as with Compose.
# Right: the service has the new file and keeps its scale. If the file cannot be sent by itself, the restart fails.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1
file() { echo "services: { web: { $idle, environment: { MODE: $1 }, volumes: ['./app.conf:/etc/app.conf:ro'] } }"; }
seen() { inside shop/web.2 'echo $MODE $(cat /etc/app.conf)'; }
laptop sh -c 'echo old >app.conf'
apply < <(file first)
must orc service scale shop/web=2 --wait
laptop sh -c 'echo new >app.conf'
as_before orc restart web
[ "$(seen)" = 'first new' ] || wrong "after the restart, the second replica has '$(seen)'"
write < <(file second)
as_before orc compose restart
[ "$(seen)" = 'first new' ] || wrong "the restart has deployed an edit of the compose file"
laptop sh -c 'echo newer >app.conf'
said=$(orc restart web 2>&1) && wrong "the restart succeeds, and the service has '$(seen)'"
grep -q 'orc up -d web' <<<"$said" || wrong "the restart names no remedy: $(errors)"
enter /home/ann/copy/shop
write < <(file first)
laptop sh -c 'echo outdated >app.conf'
as_before orc restart web
[ "$(seen)" = 'first new' ] || wrong "a restart from another directory has sent '$(seen)'"
right "the restart sends the file, or fails"
