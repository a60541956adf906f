#!/usr/bin/env bash
# PostgreSQL has its log in a second volume, which the file leaves out of the backups. Then the file is corrected.
# Right: the schedule's rehearsal fails with an alert, and passes afterwards. An owner can look into a restored copy.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=integration/cases/databases/postgres.sh
. "$root/integration/cases/databases/postgres.sh"
postgres_cluster 2
mail_server
file() { # BACKUP_OF_LOG LEAST_ROWS
  cat <<END
x-orc-preview: { check: rows }
services:
  db:
    <<: { $server }
    entrypoint: [sh, -c]
    command:
      - |
        chown postgres /wal; cd /var/lib/postgresql/data
        [ ! -d pg_wal -o -L pg_wal ] || { mv pg_wal/* /wal; rmdir pg_wal; ln -s /wal pg_wal; }
        exec /postgres-entrypoint.sh postgres
    volumes: ['data:/var/lib/postgresql/data', 'wal:/wal']
  rows:
    <<: { $client }
    command: [sh, -c, '[ \$\$($psql -c "select count(*) from users") -ge $2 ] || { echo too few; exit 1; }']
    restart: 'no'
    profiles: [rehearsal]
  mailer: { $mailer }
  web: { $site, ports: ['8080:80'], x-orc-http: { host: shop.test, port: 80 } }
volumes: { data: , wal: { x-orc-backup: $1 } }
secrets: { password: { file: ./password } }
END
}
apply < <(file false 3)
must orc restart shop/db
must sql "create table users (mail text); insert into users values ('ann'), ('bob')"
said=$(laptop "$ORC_BIN/orc" alert channel webhook ops 2>&1 <<<http://10.99.0.254:2525/) || missing "$said"
as_before orc cluster backup schedule /mnt/backups --password-file password --rehearse 'every 30s'
within 100 "grep -q 'shop has failed the rehearsal' '$work/mails'" ||
  wrong "no alert has come: $(orc status | one_line)"
as_before orc cluster backup schedule /mnt/backups --password-file password --rehearse yearly
said=$(orc cluster backup rehearse shop 2>&1) && wrong "a database without its log passes"
grep -q 'db.1 | .*could not locate a valid checkpoint' <<<"$said" ||
  wrong "the failure lacks the log: $(one_line <<<"$said")"

apply < <(file true 3)
must orc cluster backup now
said=$(orc cluster backup rehearse shop 2>&1) && wrong "the job that checks the rows has not run"
grep -q 'rows.1 | too few' <<<"$said" || wrong "the job's failure is not shown: $(one_line <<<"$said")"
before=$(date -u +%FT%TZ)
sleep 1 # Backups have their times in whole seconds.
must sql "insert into users values ('cem')"
must orc cluster backup now
as_before orc cluster backup rehearse shop
orc status | tr -s '\n ' ' ' | grep -q 'Rehearsed: shop passed' || wrong "the status says $(orc status | one_line)"
within 20 has_no_copy || wrong "a copy is left"

as_before orc cluster restore shop --preview old --at "$before"
[ "$(sql 'select count(*) from users' shop.old) $(sql 'select count(*) from users')" = "2 3" ] ||
  wrong "the copy or production has other rows"
! orc preview ls -o json | grep -q /tcp || wrong "the copy has a port"
token=$(orc token create ci --role shop=deployer+logs+shell 2>/dev/null)
as_deployer() { with_token "$token" "$@" </dev/null; }
must as_deployer exec shop/db true
for words in 'exec shop.old/db true' 'logs shop.old/db' 'preview password shop.old'; do
  read -ra command <<<"$words"
  as_deployer "${command[@]}" 2>&1 | grep -q 'lacks the role owner' || wrong "a deployer may run $words"
done
check_mails
right "a backup without a needed volume fails with an alert, a whole one passes, and no copy has sent a mail"
