#!/usr/bin/env bash
# A migration makes a unique index over duplicate rows. A later one drops a column, and its program then crashes, but
# only in production. Right: the first fails on a copy without costing a request, and one command undoes the second.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=integration/cases/databases/postgres.sh
. "$root/integration/cases/databases/postgres.sh"
postgres_cluster 2
mail_server
must laptop mkdir migrations
# The migrations are in a writable directory, as in many files. A copy of production's would lack the new one.
release() { # MIGRATION START
  laptop sh -c 'cat >migrations/up.sql' <<<"$1"
  write <<END
services:
  db: { $server, volumes: ['data:/var/lib/postgresql/data'] }
  migrate:
    <<: { $client }
    command: [sh, -c, '$psql -f /migrations/up.sql']
    environment: { MIGRATION: '$(cksum <<<"$1")' }
    volumes: ['./migrations:/migrations']
    restart: 'no'
    depends_on: { db: { condition: service_healthy } }
  web:
    <<: { $client }
    command:
      - sh
      - -c
      - |
        $2
        mkdir -p /tmp/cgi-bin
        printf '#!/bin/sh\\nrows=\$\$(%s -c "select count(mail) from users") && echo && echo \$\$rows' '$psql' \\
          >/tmp/cgi-bin/rows
        chmod +x /tmp/cgi-bin/rows
        exec httpd -f -p 80 -h /tmp
    x-orc-http: { host: shop.test, port: 80 }
    depends_on: { migrate: { condition: service_completed_successfully } }
  mailer: { $mailer }
volumes: { data: }
secrets: { password: { file: ./password } }
END
}
rows() { on client curl -fs --noproxy '*' -m 15 -H 'Host: shop.test' http://10.99.0.11/cgi-bin/rows; }
release "create table users (id int, mail text); insert into users values (1, 'ann'), (2, 'bob'), (3, 'ann')" true
must orc apply --timeout 80s
within 20 '[ "$(rows)" = 3 ]' || missing "the shop does not answer"

until [ -e "$work/stop" ]; do rows || echo failed; sleep 0.05; done >"$work/answers" &
visitor=$!
trap 'touch "$work/stop"; wait $visitor; clean' EXIT
release 'create unique index on users (mail)' true
said=$(orc apply --rehearse 2>&1) && wrong "the index over duplicate rows passes"
grep -q 'could not create unique index' <<<"$said" || wrong "the failure lacks the log: $(one_line <<<"$said")"
[ "$(orc stack history shop -o json | jq length)" = 1 ] || wrong "production has got the release"
release 'create unique index on users (id)' true
as_before orc apply --rehearse
touch "$work/stop"
wait $visitor
! grep -qvx 3 "$work/answers" || wrong "$(grep -cvx 3 "$work/answers") requests have failed"
[ "$(sql "select count(*) from pg_indexes where tablename = 'users'")" = 1 ] || wrong "production lacks the index"

must sql "insert into users values (4, 'cem')"
release 'alter table users drop column mail' '[ -n "$$ORC_PREVIEW" ] || exit 1'
said=$(orc apply --rehearse 2>&1) && wrong "the crash in production is a success"
sql 'select mail from users' >/dev/null 2>&1 && missing "the release has not dropped the column: $(errors)"
must sql 'insert into users values (5)'
as_before orc rollback shop/ --with-data
grep -q 'shop_data.*without the changes of the last' <<<"$said" || wrong "the lost time is not named"
within 10 '[ "$(rows)" = 4 ]' || wrong "after the rollback, the shop answers '$(rows)'"
orc volume replaced shop_data | grep shop_data | grep -qv 'before a release' ||
  wrong "the trash has $(orc volume replaced | one_line)"
orc rollback shop/ --with-data >/dev/null 2>&1 && wrong "a second rollback discards the writes since the first"
within 20 has_no_copy || wrong "a copy is left"
check_mails
right "$(wc -l <"$work/answers") requests have succeeded beside two rehearsals, and one rollback has brought all rows"
