#!/usr/bin/env bash
# Undoes a DROP TABLE with Debian's PostgreSQL and pgBackRest, and checks that no copy writes to the repository. That is
# a bucket of SeaweedFS beside the cluster, which scripts/conda.sh installs. See lib.sh.
# shellcheck source=integration/recipes/lib.sh
. "$(dirname "$0")/lib.sh"
workers=(agent1)
bucket=https://$outside:8443/backups
store=$dir/bucket

s3() { # CURL_ARGUMENT...
  web --cacert "$store/s3.crt" --aws-sigv4 aws:amz:us-east-1:s3 -u "orc:$password" \
    -H "x-amz-content-sha256: $(sha256sum </dev/null | cut -c-64)" "$@"
}

# pgBackRest speaks to S3 only by HTTPS. SeaweedFS has sockets with fixed names in /tmp, which another instance would
# remove at its end, so it gets a /tmp of its own.
start_bucket() {
  mkdir -p "$store/data"
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=$outside -addext subjectAltName=IP:$outside \
    -keyout "$store/s3.key" -out "$store/s3.crt" 2>/dev/null
  jq -n --arg key "$password" '{identities: [{name: "orc", credentials: [{accessKey: "orc", secretKey: $key}],
    actions: ["Admin", "Read", "Write", "List"]}]}' >"$store/s3.json"
  start_peer bucket env -C "$root/.cache/seaweedfs/bin" unshare --mount sh -ec "mount --bind '$store' /tmp
    exec ./weed -logtostderr server -dir /tmp/data -ip 127.0.0.1 -ip.bind 0.0.0.0 -master.volumeSizeLimitMB 256 \
      -volume.preStopSeconds 0 -filer -s3 -s3.config /tmp/s3.json -s3.port 8443 \
      -s3.cert.file /tmp/s3.crt -s3.key.file /tmp/s3.key"
}

# As in the official image, the socket is in /var/run/postgresql. The recipe's build installs the bucket's certificate
# together with the public ones.
offer_images() {
  start_bucket
  mkdir "$dir/mirror"
  tar -C "$dir/mirror" -xf "$images/postgres17.tar" --strip-components=3 ./srv/packages
  start_peer mirror busybox httpd -f -p $outside:8099 -h "$dir/mirror"
  install -D "$root/integration/postgres-entrypoint.sh" "$dir/added/usr/local/bin/docker-entrypoint.sh"
  sed -i 's# -k /tmp##' "$dir/added/usr/local/bin/docker-entrypoint.sh"
  install -D -m 644 "$store/s3.crt" "$dir/added/usr/local/share/ca-certificates/s3.crt"
  install -d -m 1777 "$dir/added/run/postgresql"
  push_with postgres:17 postgres17 "$dir/added" --entrypoint docker-entrypoint.sh --cmd postgres \
    --env PATH=/usr/local/bin:/usr/lib/postgresql/17/bin:/usr/sbin:/usr/bin:/sbin:/bin
  await "bucket" s3 -X PUT "$bucket"
}

sql() { orc exec "$1/db" -- psql -h 127.0.0.1 -U postgres -v ON_ERROR_STOP=1 -Atc "$2"; } # STACK STATEMENT
is_true() { [ "$(sql "$1" "select $2")" = t ]; } # STACK CONDITION
expect_orders() { # STACK NAMES
  local found
  found=$(sql "$1" "select string_agg(name, ' ' order by name) from orders")
  [ "$found" = "$2" ] || fail "$1 has the orders \"$found\" instead of \"$2\""
}

# Ends the current WAL segment, and waits until PostgreSQL counts it as archived.
switch_wal() { # STACK
  local segment
  segment=$(sql "$1" 'select pg_walfile_name(pg_switch_wal() - 1)')
  await "end of $segment in $1" is_true "$1" "last_archived_wal >= '$segment' from pg_stat_archiver"
}

# Prints each object with its checksum and its time.
list_repository() { s3 "$bucket?list-type=2" | grep -o '<Contents>.*</Contents>' | sed 's/<Contents>/\n/g'; }
stop_production() { block point-in-time sh 2 | head -n 1 | type_in; }
start_production() { block point-in-time sh 2 | tail -n 1 | type_in; }

time_of() { # STATEMENT
  block point-in-time console 1 | sed -n "s/drop table/$1/; s/^\$ //p" | type_in | grep -oP '[-\d]{10} [:.\d]{12}'
}
restore_before() { # STATEMENT [OPTION]
  block point-in-time sh 2 | sed -E "s/--target='[^+]+/${2:-} --target='$(time_of "$1")/" | type_in
}

deploy() {
  block point-in-time yaml 1 |
    sed "s#FROM #FROM $registry/#; s#s3.example.com#$outside:8443#" >"$project/compose.yaml"
  block point-in-time ini 1 | sed -E "s/ACCESS_KEY/orc/; s/SECRET_KEY|PASSPHRASE/$password/" >"$project/keys.conf"
  block point-in-time sh 1 | type_in
}

# The rows are younger than the backup, so only the WAL can bring them back.
undo_drop() {
  local ended
  # pgBackRest chooses the backup by whole seconds.
  ended=$(date +%s)
  await "second after the backup" is_true shop "now() > to_timestamp($ended + 1)"
  sql shop "create table orders (name text); insert into orders values ('ann')"
  sql shop "insert into orders values ('bob')"
  sql shop 'drop table orders'
  sql shop 'create table too_late ()'
  await "line in the log" time_of 'drop table'
  restore_before 'drop table'
  expect_orders shop 'ann bob'
  is_true shop "to_regclass('too_late') is null" || fail "the recovery has passed its target"
}

second_attempt() {
  restore_before 'create table orders'
  is_true shop "to_regclass('orders') is null" || fail "the recovery has passed its target"
  restore_before 'drop table' --target-timeline=current
  expect_orders shop 'ann bob'
}

# The worst case is a preview with production's keys and a way to the bucket. Production is stopped meanwhile, so that
# any change of the repository would be the preview's.
open_preview() {
  local before
  sed -i 's/outside: false/outside: true/' "$project/compose.yaml"
  orc apply
  orc stack allow shop preview:data preview:outside preview-secret:keys
  orc apply --preview open
  orc exec -u postgres shop.open/db -- /usr/bin/pgbackrest info | grep 'status: ok'
  sql shop "insert into orders values ('cy')"
  stop_production
  before=$(list_repository)
  write_in_copy shop.open
  refused "a copy must not use" orc service run shop.open/backup
  orc preview rm -n shop open
  [ "$(list_repository)" = "$before" ] || fail "the preview has changed the repository"
}

# The copy gets further than production, so some of its segments have names that are still free in the repository.
write_in_copy() { # STACK
  local name
  for name in x y z; do
    sql "$1" "insert into orders values ('$name')"
    switch_wal "$1"
  done
  is_true "$1" "count(*) = 0 from pg_ls_archive_statusdir() where name like '%.ready'" || fail "WAL piles up in $1"
}

# Production now archives segments with the names that the preview has used. Then only the repository is left.
lost_files() {
  start_production
  sql shop "insert into orders values ('dan')"
  switch_wal shop
  stop_production
  orc run --service shop/backup --rm find /var/lib/postgresql/data -mindepth 1 -delete
  block point-in-time sh 2 | sed '/--type=time/d; s/ \\$//' | type_in
  expect_orders shop 'ann bob cy dan'
}

# This preview is like a rehearsal: it has production's keys, and the recipe's own file keeps it closed.
closed_preview() {
  sed -i 's/outside: true/outside: false/' "$project/compose.yaml"
  orc apply
  orc apply --preview closed
  expect_orders shop.closed 'ann bob cy dan'
  write_in_copy shop.closed
  orc preview rm -n shop closed
}

# A drill has no ORC_PREVIEW, so only its closed network protects the repository. It takes over the lab's machines.
drill() {
  local before host
  echo "$password" | install -o 65534 /dev/stdin "$dir/laptop/password"
  back_up
  for host in agent1 server1; do lab reset $host && rm -r "${dir:?}/$host/data"; done
  before=$(list_repository)
  cp "$dir/laptop/password" "$dir/server1/"
  lab start server1 --restore /mnt/backups --restore-password-file "$dir/server1/password" --drill
  await "context of the drill" cp "$dir/server1/data/admin.json" "$dir/admin.json"
  await "server of the drill" orc cluster info
  boot agent1
  orc cluster restore --yes
  orc stack allow shop preview:outside
  expect_orders shop 'ann bob cy dan'
  sql shop "insert into orders values ('x'); select pg_switch_wal()"
  refused "is closed" orc exec shop/db -- sh -c "timeout 3 bash -c '</dev/tcp/$outside/8443' || ! echo it is closed"
  [ "$(list_repository)" = "$before" ] || fail "the drill has changed the repository"
}

live deploy undo_drop second_attempt open_preview lost_files closed_preview drill
