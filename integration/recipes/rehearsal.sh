#!/usr/bin/env bash
# Tries a migration on a copy of the data, with Debian's PostgreSQL and the token of a CI job. See lib.sh.
# shellcheck source=integration/recipes/lib.sh
. "$(dirname "$0")/lib.sh"
workers=(agent1)

offer_images() {
  install -D "$root/integration/postgres-entrypoint.sh" "$dir/added/usr/local/bin/docker-entrypoint.sh"
  push_with postgres:17 postgres "$dir/added" --entrypoint docker-entrypoint.sh --cmd postgres \
    --env PATH=/usr/local/bin:/usr/lib/postgresql/15/bin:/usr/sbin:/usr/bin:/sbin:/bin
  offer_nginx
}

sql() { orc exec shop/db -- psql -h 127.0.0.1 -U postgres -Atc "$1"; }
has_index() { [ "$(sql "select count(*) from pg_indexes where tablename = 'users'")" = 1 ]; }
run_job() { block rehearsal sh 2 | type_with_token; }

deploy() {
  block rehearsal yaml 1 >"$project/compose.yaml"
  echo "$password" >"$project/db_password"
  echo 'create table users (mail text);' >"$project/migration.sql"
  orc apply
  sql "insert into users values ('ann'), ('bob'), ('ann')"
  block rehearsal sh 1 | type_in
  orc token create ci --role shop=deployer+logs >"$project/token"
}

bad_migration() {
  echo 'create unique index on users (mail);' >"$project/migration.sql"
  refused "could not create unique index" run_job
  [ "$(orc stack history shop -o json | jq length)" = 1 ] || fail "the job has applied production"
}

# The preview that the failure has left still has the double row.
good_migration() {
  sql "delete from users where mail = 'ann'"
  run_job
  has_index || fail "production has not got the migration"
  ! orc preview ls | grep rehearsal || fail "the preview is left"
}

live deploy bad_migration good_migration
