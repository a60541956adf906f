#!/usr/bin/env bash
# Records the data directory of a release in integration/stored/, or checks that the programs open it whole.
# DIR becomes a lab, which `lab.sh down DIR` removes. The recorded keys belong to no real cluster.
#   ORC_BIN=$(scripts/tools/release.sh COMMIT) stored-data.sh record VERSION DIR
#   stored-data.sh check VERSION DIR
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
bin=${ORC_BIN:-$root/out/bin}
verb=$1 version=$2 dir=$3
archive=$root/integration/stored/$version.tar.gz
kept_comment='Only the kept text has this comment.'
unshared_files='replicas of queue/files'
# shellcheck source=integration/stored-lab.sh
. "$root/integration/stored-lab.sh"

# From 0.3.0 on, the data is that of a server and two workers: agent1 owns a volume whose standby is agent2.
case $version in
  0.[12].0) workers=0 archive_root=$disk ;;
  *) workers=2 archive_root=$dir/disks ;;
esac

# The steps of a Git source run with the real clock, so from 0.4.0 on the days begin just before the recording.
case $version in
  0.[123].0) first_day=2025-05-30 ;;
  0.4.0) first_day=2026-12-29 ;;
  0.5.0) first_day=2026-12-31 ;;
  0.6.0) first_day=2027-01-02 ;;
  0.7.0) first_day=2027-01-05 ;;
esac

gitea() { "$root/integration/gitea.sh" "$1" "$dir" "${@:2}"; }
is_from() { [ "$(printf '%s\n' "$1" "$version" | sort -V | head -n 1)" = "$1" ]; } # VERSION

apply_standby() {
  cat >"$disk/srv/bank.yaml" <<END
name: bank
services:
  db:
    image: $registry/text:1
    command: [/busybox, sleep, "100000"]
    stop_signal: SIGKILL
    volumes: ["data:/data", "/bin/busybox:/busybox:ro"]
volumes: {data: {x-orc-standby: {keep: 90d}}}
END
  orc apply -f bank.yaml
}

# Writes into the volume with the standby, and waits until a copy has this text.
write_copied() { # TEXT
  local history=/var/lib/orchestrator/volumes/.pool/history/bank_data deadline
  expect '^$' exec bank/db.1 /busybox sh -c "printf $1 >/data/file"
  deadline=$((SECONDS + 60))
  until grep -qs "$1" "/proc/$(lab pid agent2)/root$history"/*/file; do
    [ $SECONDS -lt $deadline ] || fail "the standby gets no copy of \"$1\""
    sleep 0.2
  done
  expect 'agent2, [0-9.]+ s behind' volume ls
}

# The first text is from an earlier day, so that its snapshot stays.
record_standby() {
  set_date "$(day 0)"
  start_server server1
  expect leader cluster info
  join agent1
  expect NODE_READY node ls -o json
  apply_standby
  join agent2
  write_copied earlier
  lab blackout
  set_date "$(day 2)"
  start_server server1
  start_worker agent1
  start_worker agent2
  write_copied latest
}

# Pushes a stack to a new Gitea, which has a new host key and does not know the source yet. Prints the commit.
push_site() { # EDITION
  gitea up
  gitea repo site
  cat >"$dir/laptop/site/compose.yaml" <<END
services:
  web:
    image: $registry/text:1
    command: [/busybox, sleep, "100000"]
    stop_signal: SIGKILL
    environment: {EDITION: $1}
    volumes: ["/bin/busybox:/busybox:ro"]
END
  gitea push site "Edition $1"
}

admit_source() { gitea deploy-key site "$(orc git show site -o json | jq -r .source.keys.deployKey)"; }
expect_site() { expect '^recorded$' exec site/web.1 /busybox sh -c 'echo $EDITION'; }

record_source() {
  push_site recorded
  orc stack allow site read-path:/bin/busybox
  orc git add ssh://git@10.99.0.254:2222/ann/site.git --every 1h
  admit_source
  orc git sync site
  expect_site
}

# A preview may not borrow a file of its machine, so its image has a program that only waits.
record_preview() {
  echo 'void _start(void) { for (;;) asm("syscall" : : "a"(34)); }' | gcc -xc -static -nostdlib -s -o "$dir/pause" -
  tar -C "$dir" -cf "$dir/pause.tar" pause
  lab push pause:1 "$dir/pause.tar"
  cat >"$disk/srv/change.yaml" <<END
name: shop
services:
  db: {image: "$registry/pause:1", command: [/pause], stop_signal: SIGKILL, volumes: ["data:/data"]}
volumes: {data: }
END
  printf 'own volume' >"$disk/srv/own"
  orc apply -f change.yaml --preview pr-1
  orc cp own shop.pr-1/db.1:/data/file
}

record_sleep() {
  cat >"$disk/srv/idle.yaml" <<END
name: idle
services:
  web:
    image: $registry/text:1
    command: [/busybox, httpd, -f, -p, "80", -h, /]
    stop_signal: SIGKILL
    ports: ["8080:80"]
    volumes: ["/bin/busybox:/busybox:ro"]
    x-orc-sleep: 1s
END
  orc apply -f idle.yaml
  expect sleeping ps idle
}

# The second backup needs data of the first one.
record_incremental() {
  mkdir "$disk/srv/backups"
  orc volume backup schedule shop_data /srv/backups --incremental --at yearly --password-file password
  orc exec shop/db.1 /busybox sh -c 'printf increment >/data/later'
  orc volume backup now shop_data
}

apply_depot() { # STACK VOLUME EDITION
  cat >"$disk/srv/depot.yaml" <<END
name: $1
services:
  db:
    image: $registry/text:1
    command: [/busybox, sleep, "100000"]
    stop_signal: SIGKILL
    environment: {EDITION: $3}
    volumes: ["$2:/data", "/bin/busybox:/busybox:ro"]
volumes: {$2: }
END
  orc apply -f depot.yaml
}
expect_depot() { expect "^$1\$" exec archive/db.1 /busybox cat /data/file; } # TEXT

record_renames() {
  apply_depot depot files first
  orc exec depot/db.1 /busybox sh -c 'printf renamed >/data/file'
  orc volume rename depot_files depot_papers
  apply_depot depot papers first
  orc stack rename depot archive
  apply_depot archive papers first
  expect_depot renamed
}

# The certificate has the date of the programs, which curl does not share.
call() { # METHOD BODY
  local header=$dir/header
  [ -e "$header" ] || echo "authorization: Bearer $(
    orc token create "script-$verb" --role notes=deployer --role memo=deployer --ttl 1h)" >"$header"
  lab run client curl -fsS --insecure --retry 30 --retry-delay 1 --retry-all-errors -H "@$header" \
    "https://10.99.0.1:4603/v1/Api/$1" -d "$2"
}

record_text() {
  local compose="# $kept_comment
services: {web: {image: '$registry/pause:1', command: [/pause], stop_signal: SIGKILL, env_file: web.env}}"
  orc api enable
  call ApplyCompose "$(jq -n --arg compose "$compose" \
    '{stack: "notes", compose: $compose, files: {"web.env": "MODE=kept"}, wait: true, mustBeKept: true}')" |
    grep -q VERDICT_STATE_UP || fail "the text is not applied"
}

record_variables() {
  echo GREETING=hello >"$disk/srv/site.env"
  orc git variables set site site.env
  orc git sync site
}

record_everything() {
  mkdir "$disk/srv/everything"
  orc cluster backup schedule /srv/everything --all --at yearly --password-file password
}

# The third backup takes the unchanged files from the index of the second one.
record_index() {
  orc exec shop/db.1 /busybox sh -c 'printf indexed >/data/indexed'
  orc volume backup now shop_data
}

apply_queue() { # EDITION REPLICAS FLAGS...
  cat >"$disk/srv/queue.yaml" <<END
name: queue
services:
  worker:
    image: $registry/text:1
    command: [/busybox, sleep, "100000"]
    stop_signal: SIGKILL
    environment: {EDITION: $1}
    volumes: ["/bin/busybox:/busybox:ro"]
    deploy: {replicas: 2, update_config: {delay: 1h}}
  files:
    image: $registry/text:1
    command: [/busybox, sleep, "100000"]
    stop_signal: SIGKILL
    volumes: ["files:/data", "/bin/busybox:/busybox:ro"]
    deploy: {replicas: $2}
volumes: {files: }
END
  orc apply -f queue.yaml "${@:3}"
}
expect_worker() { expect "^$2\$" exec "queue/worker.$1" /busybox sh -c 'echo $EDITION'; } # SLOT EDITION

# A second replica of a service with files is a question, which a script leaves open.
record_pause_and_question() {
  apply_queue first 1
  orc exec queue/files.1 /busybox sh -c 'printf written >/data/file'
  apply_queue second 2 --detach
  expect_worker 1 second
  orc rollout pause queue/worker
  expect_question "$unshared_files"
}

# The replicas have a port, because most of the recommended defaults concern only services with clients.
site_text() { # STACK PORT EDITION [DEFAULTS]
  cat <<END
name: $1
${4:+x-orc-defaults: $4}
services:
  web:
    image: $registry/text:1
    command: [/busybox, httpd, -f, -p, "80", -h, /]
    stop_signal: SIGKILL
    environment: {EDITION: $3}
    ports: ["$2:80"]
    volumes: ["/bin/busybox:/busybox:ro"]
END
}
apply_site() { site_text "$@" >"$disk/srv/$1.yaml"; orc apply -f "$1.yaml"; } # STACK PORT EDITION [DEFAULTS]
defaults_of() { orc service ls -o json | jq -c --arg id "$1/web" '.[] | select(.id == $id).spec.update.defaultKeys'; }
expect_defaults() { # STACK classic|recommended
  local found wanted='["order","parallelism","failure_action"]'
  [ "$2" = recommended ] || wanted=null
  found=$(defaults_of "$1")
  [ "$found" = "$wanted" ] || fail "the default keys of $1: expected $wanted, found: $found"
}

# Release 0.7.0 has two sets of defaults, which the cluster, a file or a kept text can choose.
record_defaults() {
  local compose="# $kept_comment
x-orc-defaults: none
services: {web: {image: '$registry/pause:1', command: [/pause], stop_signal: SIGKILL}}"
  orc cluster set defaults=2027
  apply_site inherited 8081 first
  apply_site classic 8082 first none
  apply_site classic 8082 second none
  call ApplyCompose "$(jq -n --arg compose "$compose" \
    '{stack: "memo", compose: $compose, wait: true, mustBeKept: true}')" |
    grep -q VERDICT_STATE_UP || fail "the text with the classic defaults is not applied"
  orc cluster set defaults=none
  apply_site chosen 8083 first 2027
  expect_recorded_defaults
}
expect_recorded_defaults() {
  expect_defaults inherited recommended
  expect_defaults chosen recommended
  expect_defaults classic classic
  expect_defaults memo classic
}

apply_safe() { # EDITION
  cat >"$disk/srv/safe.yaml" <<END
name: safe
services:
  db:
    {$(waiting), environment: {EDITION: $1}, secrets: [key, blank],
     x-orc-secret-environment: {KEY: 'key={{secret "key"}}'}}
secrets: {key: {x-orc-generate: true}, blank: {file: ./blank}}
END
  orc apply -f safe.yaml
}
read_key() { orc exec safe/db.1 /busybox cat /run/secrets/key; }
expect_key() { # EDITION FILE
  local key
  key=$(<"$disk/srv/$2")
  [ ${#key} -eq 32 ] || fail "$2 has no generated value: $key"
  expect "^$1 $key key=$key\$" exec safe/db.1 /busybox sh -c 'echo $EDITION $(/busybox cat /run/secrets/key) $KEY'
}

# The empty secret is a question, which a script leaves open.
record_generated() {
  : >"$disk/srv/blank"
  apply_safe first
  read_key >"$disk/srv/first-key"
  orc secret rotate safe/key
  read_key >"$disk/srv/rotated-key"
  ! cmp -s "$disk/srv/first-key" "$disk/srv/rotated-key" || fail "the rotation has kept the value"
  expect_key first rotated-key
  expect_question 'secret blank of stack safe is empty'
}

write_ledger() { # TEXT
  local service
  for service in rows notes; do orc exec "ledger/$service.1" /busybox sh -c "printf $1-$service >/data/file"; done
}
expect_ledger() { # TEXT
  local service
  for service in rows notes; do expect "^$1-$service\$" exec "ledger/$service.1" /busybox cat /data/file; done
}

# The volumes are on two nodes, and their incremental backups show one moment. Each backup has a catalog of its files.
record_stack_backup() {
  local volume
  cat >"$disk/srv/ledger.yaml" <<END
name: ledger
services:
  rows: {$(waiting rows:/data), deploy: {placement: {constraints: [node.hostname == agent1]}}}
  notes: {$(waiting notes:/data), deploy: {placement: {constraints: [node.hostname == agent2]}}}
volumes: {rows: , notes: }
END
  orc apply -f ledger.yaml
  write_ledger saved
  # This volume keeps its whole backups, so that the record has both kinds.
  orc volume backup schedule archive_papers /srv/everything --at yearly --password-file password
  orc cluster backup schedule /srv/everything --all --incremental --at yearly --password-file password
  orc cluster backup now
  for volume in "$disk"/srv/everything/restic/volume-ledger_{rows,notes}*; do
    [[ $(restic -r "$volume" -p "$disk/srv/password" --no-cache --no-lock ls latest) = *volume.index* ]] ||
      fail "the backup in $volume has no catalog"
  done
  write_ledger later
}

record() {
  local host places=(server1/root/{srv,var/lib/orchestrator} agent{1,2}/root/var/lib/orchestrator)
  push_text_image
  if [ $workers -gt 0 ]; then record_standby; else set_date "$(day 2)"; start_node server1 dev; fi
  expect NODE_READY node ls -o json
  record_shop
  if is_from 0.4.0; then record_source; record_preview; record_incremental; record_sleep; fi
  if is_from 0.5.0; then record_renames; record_text; record_variables; record_everything; fi
  if is_from 0.6.0; then record_index; record_pause_and_question; fi
  if is_from 0.7.0; then record_defaults; record_generated; record_stack_backup; fi
  [ "$version" = 0.1.0 ] || orc cluster backup cluster.backup --password-file password
  # Free blocks of a pool would make the archive large.
  for host in $(seq -f 'agent%g' $workers); do lab run "$host" fstrim /var/lib/orchestrator/volumes/.pool; done
  lab blackout
  [ $workers -gt 0 ] || places=(srv var/lib/orchestrator)
  pack "$archive" "$archive_root" "${places[@]}"
}

check() {
  set_date "$(day 3)"
  unpack "$archive" "$archive_root"
  if [ $workers -gt 0 ]; then check_standby; else start_node server1 dev; fi
  expect_shop second
  orc rollout undo shop/db --to 1
  expect_shop first
  if is_from 0.4.0; then check_sleep; check_preview; check_incremental; check_source; fi
  if is_from 0.5.0; then check_renames; check_text; expect GREETING git variables ls site; check_everything; fi
  if is_from 0.6.0; then check_index; check_pause; expect_question "$unshared_files"; fi
  if is_from 0.7.0; then check_defaults; check_generated; check_stack_backup; fi
  [ "$version" = 0.1.0 ] || check_backup cluster.backup new
  if is_from 0.5.0; then check_backup /srv/everything newer; fi
  echo "the data is whole"
}

# The standby is read while the owner is off, because the owner would replace a copy that does not open.
check_standby() {
  start_server server1
  start_worker agent2
  expect 'agent2, [^(]+ behind' volume ls
  expect_snapshot agent2 0s latest
  start_worker agent1
  expect '^latest$' exec bank/db.1 /busybox cat /data/file
  expect_snapshot agent1 "$(day 1)T00:00:00Z" earlier
  write_copied continued
}

expect_snapshot() { # HOST TIME TEXT
  local found
  expect "on $1 has the files" volume restore bank_data --at "$2" --to "$3" --node "$1"
  found=$(orc volume snapshot "$3" -o - | tar -xO --wildcards '*file')
  [ "$found" = "$3" ] || fail "the snapshot of $2 on $1: expected $3, found: $found"
}

check_sleep() {
  local page
  expect sleeping ps idle
  page=$(lab run client curl -sS --max-time 60 http://10.99.0.11:8080/text)
  [ "$page" = "image " ] || fail "the sleeping service: expected its image's text, found: $page"
}

check_preview() {
  expect 'shop\.pr-1' preview ls
  expect '^$' cp shop.pr-1/db.1:/data/file found
  cmp "$disk/srv/own" "$disk/srv/found" || fail "the preview's volume has lost its file"
}

check_incremental() {
  local found
  orc volume backup restore shop_data --to restored --node agent1
  found=$(orc volume snapshot restored -o - | tar -xO --wildcards '*file' '*later')
  [[ $found = *volume* && $found = *increment* ]] || fail "the incremental backup: expected two files, found: $found"
}

# Only the stored private key lets the source read the new commit.
check_source() {
  local commit
  expect succeeded git runs site
  expect_site
  [ -e "$root/.cache/gitea/bin/gitea" ] || return 0
  commit=$(push_site continued)
  admit_source
  orc git set site --host-key "$(gitea host-key)"
  expect "${commit:0:8}" git show site
}

# A new replica must find the files, which still have the first names on their node.
check_renames() {
  apply_depot archive papers second
  expect_depot renamed
}

check_text() {
  local found
  found=$(call ExportStack '{"stack": "notes", "withText": true}' | jq -r '.text | .compose, .files["web.env"]')
  [[ $found = *"$kept_comment"*MODE=kept ]] || fail "the kept text: expected its comment and its file, found: $found"
}

check_everything() {
  orc exec archive/db.1 /busybox sh -c 'printf spoiled >/data/file'
  orc cluster restore archive --replace
  expect_depot renamed
}

check_index() {
  local found
  orc exec shop/db.1 /busybox sh -c 'printf continued >/data/continued'
  orc volume backup now shop_data
  orc volume backup restore shop_data --to again --node agent1
  found=$(orc volume snapshot again -o - | tar -xO --wildcards '*indexed' '*continued')
  [[ $found = *indexed* && $found = *continued* ]] || fail "the next backup: expected two files, found: $found"
}

check_pause() {
  expect_worker 1 second
  expect_worker 2 first
  expect '"held": *true' service ls -o json
  orc rollout abort queue/worker
  expect_worker 1 first
}

replicas_of() { orc ps "$1" -o json | jq -r '.[] | select(.desired != "DESIRED_SHUTDOWN").id'; } # STACK
expect_edition() { expect "^$2\$" exec "$1/web.1" /busybox sh -c 'echo $EDITION'; } # STACK EDITION

# A stored spec with the classic defaults must still serve for a rollback, and for an export that can be applied. The
# next apply of a plain file brings the recommended ones, although the cluster has stored its choice against them.
check_defaults() {
  local found
  expect_recorded_defaults
  found=$(call ExportStack '{"stack": "memo", "withText": true}' | jq -r .text.compose)
  [[ $found = *"$kept_comment"* ]] || fail "the kept text of memo: expected its comment, found: $found"
  expect_edition classic second
  orc rollback classic/
  expect_edition classic first
  found=$(replicas_of classic)
  orc stack export classic >"$disk/srv/exported.yaml"
  orc apply -f exported.yaml
  apply_site classic 8082 first
  expect_defaults classic recommended
  [ "$(replicas_of classic)" = "${found:?}" ] || fail "an unchanged apply of classic has replaced its replica"
}

# A new replica gets the stored value, and a rollback gets the one from before the rotation.
check_generated() {
  expect_key first rotated-key
  orc rollback safe/
  expect_key first first-key
  apply_safe second
  expect_key second first-key
}

# The next backup builds on the catalogs. The recorded moment must stay whole beside it.
check_stack_backup() {
  local plan
  expect_ledger later
  orc volume backup now ledger_rows
  plan=$(orc cluster restore ledger --replace --at "$(day 2)T12:00:00Z" 2>&1) || fail "ledger is not restored: $plan"
  [ "$(grep -oP 'will restore volume ledger_.* backup of \K.*' <<<"$plan" | uniq -c | awk '{ print $1 }')" = 2 ] ||
    fail "the backups of ledger: expected two of one moment, found: $plan"
  expect_ledger saved
  orc volume backup restore ledger_rows --alone --stop
  expect '^later-rows$' exec ledger/rows.1 /busybox cat /data/file
}

check_backup() { # BACKUP DATA-DIRECTORY
  lab kill server1
  start server1 server --data-dir "/srv/$2" --advertise 10.99.0.1 --restore "$1" --restore-password-file password
  expect 'EDITION.*second' --context "$2/admin.json" service ls -o json
  expect password --context "$2/admin.json" secret ls
}

ORC_LAB_OWN_FILES=1 lab net 1 $workers
"$verb"
