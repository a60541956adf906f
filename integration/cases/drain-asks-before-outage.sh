#!/usr/bin/env bash
# A person drains a node and leaves its volume there, and then a CI job with a terminal does the same.
# Right: the person is asked while the service still runs, and the job goes on.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
drain() { # ARGUMENTS-OF-ENV...
  local command="$ORC_BIN/orc node drain $node --leave-volumes"
  said=$(laptop env "$@" SHELL=/bin/sh timeout 40 script -qec "$command" /dev/null <<<n 2>&1)
}
need script
cluster 2
apply <<<"{ services: { db: { $idle, volumes: ['data:/data'] } }, volumes: { data: {} } }"
inside db 'echo row >/data/table'
noticed data
node=$(runs_on db.1)
drain -u CI
[[ $said = *'Drain anyway?'* && $(runs_on db.1) = "$node" ]] || wrong "the person is not asked first"
drain CI=true || wrong "the CI job stops: $(one_line <<<"$said")"
[[ $said = *'is drained'* ]] || wrong "the CI job has not drained the node"
right "only the person is asked"
