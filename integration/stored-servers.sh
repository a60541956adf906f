#!/usr/bin/env bash
# Records three servers and a worker that came from 0.5.0 through 0.6.0 to 0.7.0, or checks that the programs take them
# over. No upgrade of these releases wrote a snapshot, so each start applies the entries of all three format levels.
# DIR becomes a lab, which `lab.sh down DIR` removes. The recorded keys belong to no real cluster.
#   stored-servers.sh record|check DIR
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
bin=${ORC_BIN:-$root/out/bin}
verb=$1 dir=$2
archive=$root/integration/stored/0.5.0-to-0.7.0.tar.gz
first_day=2027-01-05
servers=(server1 server2 server3)
declare -A commits=([0.5.0]=6e97763e [0.6.0]=26a03c41 [0.7.0]=2152d27c)
# shellcheck source=integration/stored-lab.sh
. "$root/integration/stored-lab.sh"

store_of() { echo "$dir/disks/$1/root/var/lib/orchestrator/server/store"; } # HOST
last_snapshot_of() { find "$(store_of "$1")" -name '*.snapshot' -printf '%f\n' | sort -V | tail -n 1; } # HOST

# A server answers this question from its own state, even without a leader.
ask() { orc --context "only-$1.json" cluster info -o json | jq -r "$2"; } # HOST FILTER
state_of() { ask "$1" '"level \(.formatLevel), revision \(.revision), digest \(.digest)"'; } # HOST
members_of() { ask "$1" '[.servers[].id] | sort | join(" ")'; } # HOST

await() { # WHAT CMD...
  local deadline=$((SECONDS + 60)) said
  until said=$("${@:2}" 2>&1); do
    [ $SECONDS -lt $deadline ] || fail "expected $1, found: $said"
    sleep 0.2
  done
}

# Only a leader lists the nodes, so each server must also know one.
are_equal() { # LEVEL
  local host states
  for host in "${servers[@]}"; do orc --context "only-$host.json" node ls >/dev/null || return; done
  states=$(for host in "${servers[@]}"; do state_of "$host" || echo "no answer from $host"; done)
  echo "$states"
  [[ $states = "level $1,"* && $(sort -u <<<"$states" | wc -l) -eq 1 ]]
}
await_equal() { await "one state of level $1 on all servers" are_equal "$1"; } # LEVEL

# Starts a server that has no leader, so that it gets no new entry, and prints the state that its own files give.
state_alone() { # HOST
  start_server "$1"
  await "an answer from $1" state_of "$1"
  state_of "$1"
  lab stop "$1"
}

# Prints the format levels of the entries that a start applies, which are those after the snapshot. An entry's header
# has its length, its flags and its index, and a change begins with its level (see EntryPlace and ChangeEntry).
replayed_levels() { # HOST
  AFTER=$(last_snapshot_of "$1") perl -0777 -ne 'while (/(.{8}).{8}(.).{11}ORCE(.{8})(?=(.))/gs) {
    print ord($4), "\n" if unpack("q<", $1) > 0 && !(ord($2) & 2) && unpack("q<", $3) > $ENV{AFTER} }' \
    "$(store_of "$1")/wal/data/0"
}

# A join writes a snapshot, so all other changes come after the joins.
found_cluster() {
  local host
  start_server server1
  expect leader cluster info
  for host in "${servers[@]}"; do
    jq ".servers = [\"10.99.0.${host#server}:4600\"]" "$disk/var/lib/orchestrator/admin.json" \
      >"$disk/srv/only-$host.json"
    [ "$host" = server1 ] || start_server "$host" --join 10.99.0.1:4600 --token "$(token server)"
    expect "10\\.99\\.0\\.${host#server}:" cluster info -o json
  done
  await_equal 5
  join agent1
  expect NODE_READY node ls -o json
}

# The stack has things for which the servers choose values: subnets, addresses, host names, ports and runs.
apply_site() { # STACK PORT EDITION
  cat >"$disk/srv/$1.yaml" <<END
name: $1
services:
  web:
    image: $registry/text:1
    command: [/busybox, httpd, -f, -p, "80", -h, /]
    stop_signal: SIGKILL
    environment: {EDITION: $3}
    ports: ["$2:80"]
    networks: [default, shared]
    volumes: ["/bin/busybox:/busybox:ro"]
    deploy: {replicas: 2}
  migrate:
    image: $registry/text:1
    command: [/busybox, echo, $3]
    volumes: ["/bin/busybox:/busybox:ro"]
    deploy: {mode: replicated-job, restart_policy: {condition: none}}
networks: {shared: {external: true}}
END
  orc apply -f "$1.yaml"
}

# Each level gets an update, a rollback, a refusal and a removal.
make_changes() { # LEVEL
  apply_site "site$1" "808$1" first
  apply_site "site$1" "808$1" second
  orc rollout undo "site$1/web"
  ! apply_site "rival$1" "808$1" first || fail "two stacks have got one port"
  apply_site "gone$1" "809$1" first
  orc stack rm "gone$1"
}

upgrade_to() { # VERSION LEVEL
  local host
  for host in "${servers[@]}"; do
    lab stop "$host"
    bin=$dir/programs/$1 start_server "$host"
    [ "$host" = server3 ] || await_equal $(($2 - 1))
  done
  bin=$dir/programs/$1
  await_equal "$2"
  lab stop agent1
  start_worker agent1
  expect "\"version\": *\"$1\"" node ls -o json
  expect_shop second
}

record() {
  local version host
  mkdir -p "$dir/programs"
  for version in "${!commits[@]}"; do
    cp -r "$("$root/scripts/tools/release.sh" "${commits[$version]}")" "$dir/programs/$version"
  done
  export ORC_BIN=$dir/programs
  lab net 3 1
  bin=$dir/programs/0.5.0
  set_date "$(day 0)"
  push_text_image
  found_cluster
  orc network create shared
  record_shop
  make_changes 5
  upgrade_to 0.6.0 6
  make_changes 6
  upgrade_to 0.7.0 7
  make_changes 7
  await_equal 7
  members_of server1 >"$disk/srv/members"
  for host in agent1 "${servers[@]}"; do lab stop "$host"; done
  for host in "${servers[@]}"; do
    state_alone "$host" >"$disk/srv/state-of-$host"
    [ "$(replayed_levels "$host" | uniq | xargs)" = '5 6 7' ] || fail "$host does not replay the levels 5, 6 and 7"
    echo "$host replays: $(replayed_levels "$host" | uniq -c | awk '{ printf "%d of level %d. ", $1, $2 }')"
  done
  lab blackout
  pack "$archive" "$dir/disks" server1/root/srv {server{1,2,3},agent1}/root/var/lib/orchestrator
}

# Old entries must give exactly the state that 0.7.0 has computed. Otherwise an upgraded server would leave its cluster.
check_replay() {
  local host found recorded
  for host in "${servers[@]}"; do
    found=$(state_alone "$host") recorded=$(<"$disk/srv/state-of-$host")
    [ "$found" = "$recorded" ] || fail "the state of $host: expected $recorded, found: $found"
  done
}

# A server whose state differs would join again, and then look like the others.
expect_members() { # LEVEL
  local host
  await_equal "$1"
  for host in "${servers[@]}"; do
    [ "$(members_of "$host")" = "$(<"$disk/srv/members")" ] || fail "$host has the members $(members_of "$host")"
    ! grep 'differs from the leader' "$dir/$host/log" || fail "$host has computed another state"
    [ -z "$(find "$(store_of "$host")/.." -name 'diverged*')" ] || fail "$host has given up its data"
  done
}

has_other_snapshot() { last_snapshot_of "$1" | grep -vxF "$2"; } # HOST NAME

expect_sites() {
  local level page
  for level in 5 6 7; do
    expect '^first$' exec "site$level/web.2" /busybox sh -c 'echo $EDITION'
    page=$(lab run client curl -sS --retry 30 --retry-delay 1 --retry-all-errors "http://10.99.0.11:808$level/text")
    [ "$page" = "image " ] || fail "site$level: expected its image's text, found: $page"
  done
}

check() {
  local host level
  local -A snapshots
  lab net 3 1
  set_date "$(day 1)"
  unpack "$archive" "$dir/disks"
  for host in "${servers[@]}"; do snapshots[$host]=$(last_snapshot_of "$host"); done
  check_replay
  for host in "${servers[@]}"; do start_server "$host"; done
  start_worker agent1
  await "an answer from server1" state_of server1
  level=$(ask server1 .knownLevel)
  expect_members "$level"
  expect_shop second
  expect_sites
  orc rollout undo shop/db --to 1
  expect_shop first
  # After the raise of the level, the next start reads a snapshot in place of the old entries.
  for host in "${servers[@]}"; do await "a new snapshot on $host" has_other_snapshot "$host" "${snapshots[$host]}"; done
  for host in "${servers[@]}"; do lab kill "$host"; done
  for host in "${servers[@]}"; do start_server "$host"; done
  expect_members "$level"
  expect_shop first
  echo "the data is whole"
}

export ORC_LAB_OWN_FILES=1
"$verb"
