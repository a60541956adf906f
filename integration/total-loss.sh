#!/usr/bin/env bash
# Follows docs/operating/recovery.md. Three machines run the tutorial's stack, a PostgreSQL with its log in a second
# volume, and a project with a large file. They are destroyed twice, and come back from a bucket and from a directory.
#   total-loss.sh DIR
# shellcheck source-path=SCRIPTDIR disable=SC2154
set -euo pipefail
. "$(dirname "$0")/tutorial.sh"

follow_section() { # HEADING
  page=docs/operating/recovery.md follow_page "/^#* $1\$/,/^##/"
}

start_bucket() {
  mkdir "$dir/bucket"
  echo '{"identities": [{"name": "orc", "credentials": [{"accessKey": "orc", "secretKey": "the secret key"}],
    "actions": ["Admin", "Read", "Write", "List"]}]}' >"$dir/s3.json"
  start_peer bucket "$root/.cache/seaweedfs/bin/weed" -logtostderr server -dir "$dir/bucket" -ip 127.0.0.1 \
    -ip.bind 0.0.0.0 -filer -s3 -s3.config "$dir/s3.json" -s3.port 8333 -master.volumeSizeLimitMB 256
  await "bucket" lab run client curl -sf -X PUT --aws-sigv4 aws:amz:us-east-1:s3 -u 'orc:the secret key' \
    -H "x-amz-content-sha256: $(sha256sum </dev/null | cut -c-64)" "http://$outside:8333/backups"
}

write_keys() { laptop sh -c 'echo "a long password" >guestbook/password; echo "the secret key" >guestbook/key'; }

deploy_ledger() {
  laptop mkdir -p ledger/site
  laptop sh -c 'head -c 3000000 /dev/urandom >ledger/site/large'
  large=$(sha256sum <"$home/ledger/site/large")
  laptop tee ledger/compose.yaml >/dev/null <<'END'
services:
  db:
    image: postgres:17
    stop_signal: SIGINT
    command:
      - sh
      - -ec
      - |
        cd /pg; chown 70 . /wal; as="/usr/bin/setpriv --reuid 70 --regid 70 --clear-groups"
        [ -d data ] || $$as initdb -N -D data -X /wal/log --auth trust --locale C
        exec $$as postgres -D data -k '' -h 127.0.0.1 -c jit=off
    volumes: ["data:/pg", "log:/wal", "./site:/site:ro"]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U postgres, interval: 2s, start_period: 1m }
volumes: { data: , log: }
END
  orc apply -f ledger/compose.yaml --timeout 180s
  query 'create table entries (n serial primary key); insert into entries default values' >/dev/null
}

query() { orc exec ledger/db psql -h 127.0.0.1 -U postgres -Atc "$1" </dev/null; }

# A checkpoint between the copies of the two volumes would leave a database that cannot start.
save_under_writes() { # HEADING
  orc exec ledger/db -- sh -c "touch /tmp/writes; while [ -e /tmp/writes ]; do
    echo 'insert into entries default values; checkpoint; select pg_sleep(0.2);'; sleep 0.2; done |
    psql -h 127.0.0.1 -U postgres" </dev/null >/dev/null &
  follow_section "$1"
  orc exec ledger/db rm /tmp/writes </dev/null
  wait $!
}

check_data() {
  [ "$(query 'select count(*) > 0 and count(*) = max(n) from entries')" = t ] || fail "the ledger has lost rows"
  [ "$(orc exec ledger/db cat /site/large </dev/null | sha256sum)" = "$large" ] || fail "the large file differs"
  orc exec guestbook/web.1 -- python3 -c 'import app; print(app.query("select text from entries"))' </dev/null |
    grep -q 'What a nice site' || fail "the guestbook has lost its entry"
}

list_backups() { find "$dir/backups" -printf '%p %s %T@\n' | sort; }

practise() {
  local files
  files=$(list_backups)
  prepare_machine 4
  follow_section "Practise with a drill"
  orc context use drill
  check_data
  refused "is a drill" orc volume backup now ledger_data
  refused "takes no worker" orc node add root@10.99.0.2
  refused "was not restored" orc cluster init root@10.99.0.4 --restore /mnt/backups --drill \
    --password-file guestbook/password
  [ "$(list_backups)" = "$files" ] || fail "the drill has written to the place of the backups"
  orc context use 10.99.0.1
  nodes_are 3 || fail "the drill has disturbed the real cluster"
  lab power-off server4
}

lose_everything() {
  local number
  for number in 1 2 3; do lab power-off "server$number"; done
  for number in 1 2 3; do
    rm -rf "$dir/server$number/root"
    lab heal "server$number"
    prepare_machine "$number"
  done
  rm -rf "$home"/{guestbook/*,ledger,.config/orchestrator}
  write_keys
}

check_recovery() {
  check_data
  await "page after the restore" visit
  patience=60 await "cluster without findings" orc doctor
}

prepare_lab 4
start_bucket
follow_page '1,/^## 5/'
deploy_ledger
write_keys
save_under_writes "In a bucket"
save_under_writes "Save everything"
practise

echo "== all machines are lost, and a directory has the backups"
lose_everything
refused "password is wrong" laptop .local/bin/orc cluster init root@10.99.0.1 --restore /mnt/backups --no-drill \
  <<<"another password"
follow_section "After the loss of all machines"
check_recovery
await "backup of the restored ledger" orc volume backup now ledger_data
query 'delete from entries' >/dev/null
orc cluster restore ledger
[ "$(query 'select count(*) from entries')" = 0 ] || fail "a repeated restore has replaced data"
follow_section "Restore one stack"
check_data

echo "== all machines are lost, and a bucket has the backups"
lose_everything
follow_section "From a bucket"
page=docs/operating/recovery.md follow_page '/restore \/mnt.*no-drill/,/^add its/d; /^## After the loss/,/^##/'
check_recovery
[ "$differences" -eq 0 ] || fail "$differences lines differ"
echo "everything has come back"
