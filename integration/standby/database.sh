# Sourced after common.sh: PostgreSQL with a standby, and a writer that notes when each row was acknowledged.
programs=/usr/lib/postgresql/15/bin
max_loss=${max_loss:-20}
writers=()
# Each node answers for the port, and the client tries them in turn.
export PGHOST=${PGHOST:-10.99.0.11,10.99.0.12,10.99.0.13} PGUSER=postgres PGCONNECT_TIMEOUT=2

deploy_database() { # STACK STANDBY PORT
  lab push postgres:1 "$root/.cache/images/postgres.tar" --cmd sh >/dev/null
  apply <<END
name: $1
services:
  db:
    image: $registry/postgres:1
    command:
      - sh
      - -ec
      - |
        cd /pg; chown postgres .; as="/usr/bin/setpriv --reuid 70 --regid 70 --clear-groups"
        [ -d data ] || { rm -rf new; \$\$as $programs/initdb -D new --auth trust --locale C -k; mv new data; }
        echo 'host all all all trust' >data/pg_hba.conf; rm -f data/postmaster.pid
        exec \$\$as $programs/postgres -D data -h '*' -k '' -c jit=off
    stop_signal: SIGINT
    healthcheck:
      {test: [CMD, $programs/pg_isready, -h, 127.0.0.1], start_interval: 200ms, start_period: 180s}
    volumes: ["data:/pg"]
    ports: ["$3:5432"]
volumes: {data: {x-orc-standby: $2}}
END
  await "database" eval "PGPORT=$3 sql 'create table if not exists written (at bigint primary key)'"
}

client() { lab run client "$programs/$1" "${@:2}"; }
sql() { lab run client timeout 30 $programs/psql -qAtc "$1"; }

# The key of each row is the time at which it was sent. A second writer changes many pages.
start_writers() { # [with-load]
  : >"$dir/acknowledged"
  rm -f "$dir/stop"
  lab run client bash -c 'until [ -e "$1/stop" ]; do
    at=$(date +%s%3N)
    ! timeout 3 $0/psql -qc "insert into written values ($at)" 2>/dev/null || echo $at >>"$1/acknowledged"
    sleep 0.05
  done' $programs "$dir" &
  writers=($!)
  [ $# -gt 0 ] || return 0
  lab run client bash -c 'until [ -e "$1/stop" ]; do timeout 8 $0/pgbench -n -c 2 -R 50 -T 5 || sleep 0.5; done' \
    $programs "$dir" >/dev/null 2>&1 &
  writers+=($!)
}
stop_writers() {
  [ ${#writers[@]} -eq 0 ] || { touch "$dir/stop" && wait "${writers[@]}"; }
  writers=()
}
has_written_after() { [ "$(tail -1 "$dir/acknowledged")" -gt "$1" ]; } # MS
await_rows() { await "new rows" has_written_after "$(now_ms)"; }

# Sets lost_ms to the time that the rows cover which were lost since the last call.
count_loss() {
  sort "$dir/acknowledged" >"$dir/expected"
  touch "$dir/lost"
  sql 'select at from written' | sort - "$dir/lost" | comm -23 "$dir/expected" - >"$dir/newly-lost"
  cat "$dir/newly-lost" >>"$dir/lost"
  lost_ms=$(awk 'NR == 1 { first = $1 } END { print NR ? $1 - first + 1 : 0 }' "$dir/newly-lost")
}

check_database() {
  client pg_amcheck --install-missing --heapallindexed postgres || fail "pg_amcheck has found damage"
  expect "the balances" t "$(sql 'select (select sum(abalance) from pgbench_accounts)
    = (select sum(bbalance) from pgbench_branches)')"
}
