#!/usr/bin/env bash
# During a rehearsal with a long migration, the leader is killed. Then a worker, and then the client.
# Right: nothing is applied, and no copy is left on any machine.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=integration/cases/databases/postgres.sh
. "$root/integration/cases/databases/postgres.sh"
postgres_cluster 1 3
file() { # SECONDS
  cat <<END
services:
  db: { $server, volumes: ['data:/var/lib/postgresql/data'] }
  migrate: { $base, command: [sleep, '$1'], restart: 'no', depends_on: { db: { condition: service_healthy } } }
volumes: { data: }
secrets: { password: { file: ./password } }
END
}
apply < <(file 0)
write < <(file 900)
begin() { # SECONDS
  laptop timeout "$1" "$ORC_BIN/orc" apply --rehearse </dev/null >"$work/said" 2>&1 &
  applying=$!
  within 40 "orc ps | grep rehearsal | grep migrate | grep -w running" || missing "the rehearsal does not start"
}
files() { find "$LAB/agent1/data" -maxdepth 3 -name '*rehearsal*' ! -path '*/log-history/*'; }
is_clean() { has_no_copy && [ -z "$(files)" ]; }
end() { # VICTIM
  wait $applying && wrong "the apply succeeds without its $1: $(one_line <"$work/said")"
  within 60 is_clean || wrong "a copy is left after the end of the $1: $(orc preview ls | one_line) $(files)"
  [ "$(orc stack history shop -o json | jq length)" = 1 ] || wrong "the release is applied after the end of the $1"
}

begin 25
leader=$(orc cluster info -o json | jq -r '.leaderId as $id | .servers[] | select(.id == $id).hostname')
lab kill "$leader"
end leader
lab start "$leader"

begin 100
lab power-off agent1
within 60 "grep -q 'agent1 does not answer' '$work/said'" || wrong "the client is told $(one_line <"$work/said")"
lab heal agent1
lab start agent1
end worker
within 60 "sql 'select 1'" || missing "the database does not return"

begin 15
end client
right "no copy outlives a killed leader, worker or client"
