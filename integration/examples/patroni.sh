#!/usr/bin/env bash
# Builds and runs manifests/patroni. A client on each worker writes all the time, and reports each write that the
# database has acknowledged. None of these may be missing after any step. See lib.sh.
# shellcheck source=integration/examples/lib.sh
. "$(dirname "$0")/lib.sh"
variables+=("BASE=$registry/debian:13" "POSTGRES_PASSWORD=$password")
acknowledged=$dir/acknowledged.log

offer_images() {
  mkdir "$dir/mirror"
  tar -C "$dir/mirror" -xf "$images/patroni.tar" --strip-components=3 ./srv/packages
  start_peer mirror busybox httpd -f -p $outside:8099 -h "$dir/mirror"
  cp "$images/patroni.tar" "$dir/image.tar"
  tar --delete -f "$dir/image.tar" ./srv/packages
  lab push debian:13 "$dir/image.tar"
  # The record is outside the cluster, where no step can change it.
  start_peer acknowledged perl -MIO::Socket::INET -e '
    my $socket = IO::Socket::INET->new(LocalAddr => $ARGV[0], Proto => "udp") or die;
    $| = 1;
    print $line while $socket->recv($line, 100)' $outside:9000
}

# Lets the clients write, and gives the members a variable whose change replaces them.
release() { # NUMBER
  override release <<END
services:
  etcd: { environment: { RELEASE: $1 } }
  postgres: { environment: { RELEASE: $1 } }
  client:
    deploy: { mode: global }
    command:
      - bash
      - -c
      - |
        export PGPASSWORD=\$\$(</run/secrets/password)
        while sleep 0.5; do
          id=\$\$(</proc/sys/kernel/random/uuid)
          timeout 20 psql -qc "insert into writes values ('\$\$id')" && echo \$\$id >/dev/udp/$outside/9000
        done
END
  apply
}

on_member() { orc exec "patroni/postgres.$1" -- psql -Atc "$2"; } # SLOT SQL
on_primary() { # SQL
  orc exec patroni/client -- sh -c 'PGPASSWORD=$(cat /run/secrets/password) psql -Atc "$0"' "$1"
}
members() { orc exec patroni/postgres.1 -- patronictl list -f json; }
primary() { members | jq -er '.[] | select(.Role == "Leader") | .Member | sub("-"; ".")'; }
has_all_members() {
  [ "$(on_primary "select sync_state from pg_stat_replication where state = 'streaming' order by 1" | xargs)" \
    = "async sync" ]
}

count() { wc -l <"$acknowledged"; }
has_reached() { [ "$(count)" -ge "$1" ]; }
writes_go_on() { await "writes $1" has_reached $(($(count) + 15)); } # WHEN
lost_on() { sort "$dir/expected" | comm -23 - <(on_member "$1" 'select id from writes' | sort) | wc -l; } # SLOT
has_each_write() { local lost; lost=$(lost_on "$1"); echo "$lost are lost"; [ "$lost" = 0 ]; } # SLOT

recovers() { # EVENT
  local slot
  writes_go_on "after the $1"
  await "stack after the $1" is_up
  await "three members after the $1" has_all_members
  touch "$dir/undone"
  grep -vxFf "$dir/undone" "$acknowledged" >"$dir/expected"
  for slot in 1 2 3; do await "complete table on postgres.$slot after the $1" has_each_write $slot; done
}

first_apply() {
  apply
  await "three members" has_all_members
  on_primary 'create table writes (id text primary key)'
  release 1
  recovers install
}

starts() { for slot in 1 2 3; do on_member $slot 'select pg_postmaster_start_time()'; done; }
update() {
  local before
  before=$(starts)
  release 2
  recovers update
  ! starts | grep -xF "$before" || fail "the update has left a member"
}

drain() {
  local node
  node=$(node_of "$(primary)")
  orc node drain "$node" --leave-volumes --wait --yes
  writes_go_on "without $node"
  orc node activate "$node"
  recovers drain
}

reboots() {
  local node
  for node in "${workers[@]}"; do
    lab shut-down "$node"
    boot "$node"
    recovers "reboot of $node"
  done
}

power_cut() {
  local node
  node=$(node_of "$(primary)")
  lab power-off "$node"
  writes_go_on "without $node"
  boot "$node"
  recovers "power cut"
}

# The server is away for longer than a replica's usual lease and grace period.
server_reboot() {
  local before back=$((SECONDS + 55))
  before=$(starts)
  lab power-off server1
  while [ $SECONDS -lt $back ]; do writes_go_on "without the server"; done
  boot server1
  recovers "reboot of the server"
  [ "$(starts)" = "$before" ] || fail "a member has restarted without the server"
}

# Follows the guide after a machine is lost with its disk.
replace_node() {
  local node slot etcd
  node=$(node_of etcd.2)
  slot=$(orc volume ls | grep -oP "^patroni_data\.\K\d(?= +$node )")
  lab power-off "$node"
  await "loss of $node" eval "orc node ls | grep ' $node .* down '"
  orc node rm "$node" --force
  etcd=(orc exec patroni/etcd.1 -- etcdctl member)
  "${etcd[@]}" remove "$("${etcd[@]}" list | grep ', etcd-2,' | cut -d, -f1)"
  await "new member of etcd" "${etcd[@]}" add etcd-2 --peer-urls http://etcd-2:2380
  orc volume rm --force patroni_etcd.2 "patroni_data.$slot"
  lab reset "$node"
  rm -rf "${dir:?}/$node/data"
  boot "$node"
  recovers "loss of a disk"
}

# A restore undoes the writes since the backup. All earlier ones must stay, and so must all that follow the restore.
restore() {
  local saved slot
  saved=$(count)
  back_up
  on_primary "insert into writes values ('too-late')"
  orc cluster restore patroni --replace --yes
  tail -n +$((saved + 1)) "$acknowledged" >"$dir/undone"
  recovers restore
  for slot in 1 2 3; do
    [ "$(on_member $slot "select count(*) from writes where id = 'too-late'")" = 0 ] ||
      fail "postgres.$slot has kept what came after the backup"
  done
}

live first_apply update drain reboots power_cut server_reboot restore replace_node
[ ! -s "$dir/expected" ] || echo "patroni: of $(wc -l <"$dir/expected") acknowledged writes, $(lost_on 1) are lost"
