#!/usr/bin/env bash
# MariaDB has an anonymous volume, and gets another tag, which loses a table. This happens without and with a schedule.
# Right: the cluster saves it first both times, and one rollback brings the program and the rows. Other applies do not.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
"$root/scripts/images.sh" mariadb >/dev/null
cluster 1
cp "$root/.cache/images/mariadb.tar" "$work/mariadb.tar"
tar -C "$root/integration/examples/images/mariadb" --owner=0 --group=0 -rf "$work/mariadb.tar" .
for tag in 10.11 11.8; do
  must lab push mariadb:$tag "$work/mariadb.tar" --entrypoint docker-entrypoint.sh
done
file() { # TAG [VARIABLE]
  cat <<END
services:
  db:
    image: $registry/mariadb:$1
    environment: { MARIADB_DATABASE: shop, MARIADB_USER: shop, MARIADB_PASSWORD_FILE: /etc/hostname, NOTE: '${2:-}' }
    volumes: [/var/lib/mysql]
    healthcheck: { test: healthcheck.sh, start_interval: 500ms, start_period: 60s }
END
}
sql() { orc exec shop/db -- mariadb shop -Ne "$1"; }
upgrade_and_return() { # WAY ROWS
  write < <(file 11.8)
  as_before orc apply
  grep -q "^saved .* in $1" <<<"$said" || wrong "the data is not in $1: $(one_line <<<"$said")"
  must sql 'drop table users'
  [ "$1" = "the trash" ] || for _ in 1 2; do sleep 1; must orc cluster backup now; done
  as_before orc rollback shop/ --with-data
  [ "$(sql 'select count(*) from users')" = "$2" ] || wrong "the rows do not return from $1"
  orc service ls | grep -q mariadb:10.11 || wrong "the program does not return"
}
apply < <(file 10.11)
must sql "create table users (mail text); insert into users values ('ann')"
noticed var-lib-mysql
write < <(file 10.11 edited)
as_before orc apply
! grep -q ^saved <<<"$said" || wrong "an ordinary release saves the data"
said=$(orc rollback shop/ --with-data 2>&1) && wrong "a rollback has found data that was never saved"

upgrade_and_return "the trash" 1
must orc cluster backup schedule /mnt/backups --password-file password --keep 1
must sql "insert into users values ('bob')"
upgrade_and_return "a backup" 2
must orc cluster backup now
as_before orc cluster backup rehearse shop
right "MariaDB returns with its rows from the trash and from a backup, and starts from its backups"
