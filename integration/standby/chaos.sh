#!/usr/bin/env bash
# Takes PostgreSQL under two writers through random power losses, cuts and drains.
#   chaos.sh LAB [SEED] [ROUNDS]    the lab must have three agents
set -euo pipefail
dir=$1 RANDOM=${2:-1}
. "$(dirname "$0")/common.sh"
. "$root/integration/standby/database.sh"
trap stop_writers EXIT

# A server that is cut off tells nobody, so its process is looked for.
watch_servers() {
  until [ -e "$dir/stop" ]; do
    pgrep -f "^$programs/postgres -D data" | sed 's|.*|/proc/&/cgroup|' |
      { xargs -r grep -sho "$(<"$dir/prefix")-agent." || true; } | sort -u | tail -n +2 >>"$dir/second-writer" || true
    sleep 0.2
  done
}

# The servers and the standby cannot reach the node, but clients can. So it takes writes until its lease ends.
isolate() { lab run "$1" nft "add table inet test; add chain inet test in { type filter hook input priority 0; };
  add rule inet test in tcp sport 4600 drop; add rule inet test in tcp dport 4602 drop"; }

disturb() { # KIND HOST
  case $1 in
    power-off | cut) lab "$1" "$2" ;;
    isolate) isolate "$2" ;;
    drain) orc node drain "$2" >/dev/null ;;
  esac
}
repair() { # KIND HOST
  case $1 in
    power-off) power_on "$2" ;;
    cut) lab heal "$2" ;;
    isolate) lab run "$2" nft delete table inet test ;;
    drain) orc node activate "$2" >/dev/null ;;
  esac
}

deploy_database bank "{max_loss: ${max_loss}s}" 5432
client pgbench -iq -s 2 2>/dev/null
start_writers with-load
watch_servers &
writers+=($!)
faults=("power-off owner" "power-off owner" "cut owner" "isolate owner" "drain owner" "drain owner"
  "power-off standby" "cut standby")
for round in $(seq "${3:-20}"); do
  await_copy bank_data
  fault=${faults[RANDOM % ${#faults[@]}]}
  read -r kind role <<<"$fault"
  victim=${!role} started=$(sql 'select pg_postmaster_start_time()')
  # The fault must meet each phase of a copy.
  sleep "$((RANDOM % 2)).$((RANDOM % 10))"
  disturb "$kind" "$victim"
  if [ "$role" = owner ]; then
    await "new owner" has_left bank_data "$victim"
  else
    await "report" has_problem bank_data "$victim is down"
    expect "the start of the server" "$started" "$(sql 'select pg_postmaster_start_time()')"
  fi
  await_rows
  repair "$kind" "$victim"
  await "return of $victim" all_ready
  await_rows
  count_loss
  step "$round: $fault $victim has lost $lost_ms ms"
  [[ $role = owner && $kind != drain ]] && allowed=$((max_loss * 1000)) || allowed=0
  [ "$lost_ms" -le $allowed ] || fail "more than $allowed ms were lost"
  check_database
  expect "a second server" "" "$(<"$dir/second-writer")"
done
