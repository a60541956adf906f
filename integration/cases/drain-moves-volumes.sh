#!/usr/bin/env bash
# A node has a service with three volumes, of which one has no name, and a second service. A script drains it.
# Right: both run on the other node with all their files, and each has started only once more.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 2
must orc node drain agent2
writes="$base, command: [sh, -c, 'echo start >>/data/starts; while sleep 0.1; do echo row >>/data/rows; done']"
apply <<END
services:
  db: { $writes, volumes: ['data:/data', 'log:/log', /unnamed] }
  files: { $writes, volumes: ['/srv/files:/data'] }
volumes: { data: , log: }
END
must inside shop/db 'echo first >/log/file; echo second >/unnamed/file; head -c 30000000 /dev/urandom >/log/large'
rows=$(inside shop/db 'wc -l </data/rows')

said=$(orc node drain agent1 2>&1) && wrong "the drain succeeds without another node"
[[ $said = *"no other node can run"* && $(runs_on db.1) = agent1 ]] || wrong "the refused drain says: $(errors)"
must orc node activate agent2
as_before orc node drain agent1 --move-volumes --wait
[ "$(runs_on db.1) $(runs_on files.1)" = "agent2 agent2" ] || wrong "a service does not run on agent2"
[ "$(inside shop/db 'echo $(cat /log/file /unnamed/file)')" = "first second" ] || wrong "a file has stayed behind"
[ "$(inside shop/db 'wc -l </data/rows')" -gt "$rows" ] || wrong "rows are missing"
starts="$(inside shop/db 'wc -l </data/starts') $(inside shop/files 'wc -l </data/starts')"
[ "$starts" = "2 2" ] || wrong "the services have started $starts times"
right "both services have moved with their files"
