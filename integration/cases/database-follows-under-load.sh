#!/usr/bin/env bash
# PostgreSQL serves pgbench. Its file gets a constraint for the other worker, loses it again, and that node is drained.
# Right: the database moves both times, and has each transaction that it has acknowledged.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
bin=/usr/lib/postgresql/15/bin
need $bin/pgbench psql
"$root/scripts/images.sh" postgres
cluster 2
must lab push postgres:1 "$root/.cache/images/postgres.tar" --cmd sh
file() { # CONSTRAINTS
  cat <<END
services:
  db:
    image: ${box%/*}/postgres:1
    user: postgres
    command:
      - sh
      - -c
      - |
        cd /var/lib/postgresql
        [ -d data ] || { $bin/initdb -D new --auth trust --locale C && mv new data; }
        echo 'host all all all trust' >>data/pg_hba.conf
        exec $bin/postgres -D data -h '*' -k '' -c jit=off
    stop_signal: SIGINT
    volumes: ['data:/var/lib/postgresql']
    ports: ['5432:5432']
    healthcheck: { test: [CMD, $bin/pg_isready, -h, 127.0.0.1], start_interval: 200ms, start_period: 60s }
    deploy: { placement: { constraints: [$1] } }
volumes: { data: }
END
}
server='host=10.99.0.11 user=postgres connect_timeout=2'
sql() { on client psql -qAt "$server" -c "$1"; }
# pgbench ends with its connection, and logs a transaction when the server has acknowledged it.
load() {
  until [ -e "$work/stop" ]; do
    on client timeout 20 $bin/pgbench -n -c 4 -T 3 -l --log-prefix "$work/log" -f "$work/row.sql" "$server"
    sleep 0.05
  done 2>/dev/null >/dev/null
}
acknowledged() { cat "$work"/log.* | wc -l; }
goes_on() {
  local before
  before=$(acknowledged)
  within 60 "[ \$(acknowledged) -gt $((before + 200)) ]" || wrong "the database takes no rows after $1"
}

apply < <(file 'node.hostname==agent1')
must on client $bin/pgbench -iq -s "${SCALE:-5}" "$server"
must sql 'create table written (n bigserial primary key)'
# A client notes the number of its row only after the commit.
cat >"$work/row.sql" <<END
\\set aid random(1, 100000 * ${SCALE:-5})
update pgbench_accounts set abalance = abalance + 1 where aid = :aid;
insert into written default values returning n \\gset
\\shell echo :n >>$work/rows
END
touch "$work/log.0"
load &
loader=$!
trap 'touch "$work/stop"; wait $loader; clean' EXIT
goes_on "its start"

write < <(file 'node.hostname==agent2')
as_before orc compose up -d
[[ $said = *"moves volume shop_data ("*"iB) from agent1 to agent2"* ]] ||
  wrong "the size is not named: $(one_line <<<"$said")"
[ "$(runs_on db.1)" = agent2 ] || wrong "the command has ended before the database runs on agent2"
goes_on "the constraint"
apply < <(file '')
as_before orc node drain agent2
[ "$(runs_on db.1)" = agent1 ] || wrong "the drain has ended before the database runs on agent1"
goes_on "the drain"

touch "$work/stop"
wait $loader
lost=$(comm -23 <(sort "$work/rows") <(sql 'select n from written' | sort) | wc -l)
[ "$lost" = 0 ] || wrong "$lost acknowledged rows are lost"
pauses=$(cat "$work"/log.* | awk '{ printf "%.3f\n", $5 + $6 / 1e6 }' | sort -n |
  awk 'NR > 1 { printf "%.1f\n", $1 - last } { last = $1 }' | sort -rn | head -n 2 | xargs)
right "all $(wc -l <"$work/rows") rows are there; the longest pauses were $pauses s"
