#!/usr/bin/env bash
# A database and two other services fill their worker, while the second one is drained. Then that one is active again.
# Right: only the larger of the services without data moves.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 2
lab stop agent1
lab start agent1 --memory 900M
must orc node drain agent2
fills() { echo "$base, command: [sh, -c, 'dd if=/dev/zero bs=$1M count=1 | sleep 9999']"; } # MEGABYTES
apply <<END
services:
  db: { $(fills 350), volumes: ['data:/data'] }
  large: { $(fills 300) }
  small: { $(fills 200) }
volumes: { data: }
END
must orc node activate agent2
within 100 '[ "$(runs_on large.1)" = agent2 ]' || wrong "nothing moves: $(orc why shop/large.1 | one_line)"
within 45 '[ "$(runs_on small.1)" = agent2 ]' && wrong "a second replica moves"
[ "$(runs_on db.1) $(runs_on large.1)" = "agent1 agent2" ] || wrong "the replicas are at $(orc ps shop | one_line)"
right "one replica without data has left the full worker"
