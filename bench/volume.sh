#!/usr/bin/env bash
# Measures PostgreSQL on a volume with a standby, beside a plain volume. SCALE=340 gives a database of 5 GB.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/sdk.sh
scripts/setup.sh test peers
scripts/images.sh busybox postgres
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
dir=$(mktemp -d)
. integration/standby/common.sh
. integration/standby/database.sh
trap 'stop_writers; lab down' EXIT

median() { sort -n | awk '{ all[NR] = $1 } END { print all[int((NR + 1) / 2)] }'; }
rate() { client pgbench -n -p "$1" -c 8 -T 15 | awk '/^tps/ { print int($3) }'; } # PORT
address_of() { cat "$dir/$1/address"; }
sent_to() { lab run "$1" ss -Htin 'dport = :4602' | grep -o 'bytes_\(sent\|received\):[0-9]*' |
  awk -F: '{ sum += $2 } END { print sum }'; }
longest_pause() { awk 'NR > 1 && $1 - last > most { most = $1 - last } { last = $1 } END { print most }' \
  "$dir/acknowledged"; }

# Clients use the standby's address, because it stays reachable.
pause_of() { # CMD...
  local old=$owner
  PGHOST=$(address_of "$standby") start_writers
  await_rows
  "$@" >/dev/null
  await "new owner" has_left bank_data "$old"
  await_rows
  stop_writers
}

lab up 1 2
deploy_database plain false 5433
deploy_database bank "{max_loss: ${max_loss}s}" 5432
for port in 5432 5433; do client pgbench -iq -p $port -s 20 2>/dev/null; done
read_volume plain_data >/dev/null
plain_host=$(address_of "$owner")
for _ in 1 2 3; do
  await_copy bank_data
  PGHOST=$plain_host rate 5433 >>"$dir/plain"
  PGHOST=$(address_of "$owner") rate 5432 >>"$dir/standby" &
  while kill -0 $! 2>/dev/null; do read_volume bank_data >/dev/null; echo "$lag_ms"; sleep 1.3; done >>"$dir/lags"
done
awk -v plain="$(median <"$dir/plain")" -v own="$(median <"$dir/standby")" 'BEGIN {
  printf "pgbench with 8 clients: %d/s, and %d/s on a plain volume: %.2f (goal: 0.8)\n", own, plain, own / plain }'
echo "lag meanwhile: $(median <"$dir/lags") ms, at most $(sort -n "$dir/lags" | tail -1) ms (goal: 5000)"
orc stack rm plain >/dev/null

sql 'vacuum analyze' && sql checkpoint && await_copy bank_data
before=$(sent_to "$standby")
sleep 20
echo "an idle database sends $((($(sent_to "$standby") - before) / 20)) bytes/s"

lost=$owner
pause_of lab power-off "$lost"
echo "serving again after a power loss: $(longest_pause) ms (goal: 15000)"
power_on "$lost"
await_copy bank_data

client pgbench -iq -I dtGvp -s "${SCALE:-340}" 2>/dev/null
sql checkpoint
since=$(now_ms)
for _ in $(seq 600); do ! has_copy_after bank_data "$since" >/dev/null || break; sleep 1; done
pause_of orc node drain "$owner"
count_loss
expect "the loss in a drain" 0 "$lost_ms"
echo "drain of $(sql "select pg_size_pretty(pg_database_size('postgres'))"): $(longest_pause) ms of pause (goal: 3000)"
