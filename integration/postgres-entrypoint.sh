#!/bin/sh -e
# Starts Debian's PostgreSQL as the entry point of the official image does.
[ "$1" = postgres ] || exec "$@"
data=/var/lib/postgresql/data
as_postgres="/usr/bin/setpriv --reuid 70 --regid 70 --clear-groups"
chown postgres "$data"
chmod 700 "$data"
if [ ! -s "$data/PG_VERSION" ]; then
  cp "$POSTGRES_PASSWORD_FILE" /tmp/password
  chown postgres /tmp/password
  $as_postgres initdb -D "$data" -U postgres --pwfile /tmp/password --auth trust --locale C
  rm /tmp/password
  echo 'host all all all scram-sha-256' >>"$data/pg_hba.conf"
fi
exec $as_postgres "$@" -D "$data" -h '*' -k /tmp -c jit=off
