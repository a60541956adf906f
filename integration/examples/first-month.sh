#!/usr/bin/env bash
# Follows docs/first-month.md, with two major versions of PostgreSQL. See lib.sh.
# shellcheck source=integration/examples/lib.sh
. "$(dirname "$0")/lib.sh"
. "$root/integration/example.sh"
page=docs/first-month.md
project=$dir/laptop/$stack
workers=(agent1)
variables+=(COMPOSE_PROJECT_NAME=shop)

write_file() { # NUMBER
  example $page "$1" yaml | sed -E "s#image: (.*/)?#image: $registry/#" >"$project/compose.yaml"
}
follow() { # NUMBER
  lab run laptop env -C "$project" "${variables[@]}" "PATH=$ORC_BIN:$PATH" timeout 300 bash -euc "$(example $page "$1")"
}
sql() { orc exec shop/db psql -U postgres -Atc "$1"; }

begin() {
  lab up 1 1
  install -d -o 65534 -g 65534 "$project"
  install -D "$root/integration/postgres-entrypoint.sh" "$dir/added/usr/local/bin/docker-entrypoint.sh"
  local version
  for version in 15 17; do
    push_with "postgres:$version" "postgres${version#15}" "$dir/added" --entrypoint docker-entrypoint.sh \
      --cmd postgres --env PGHOST=/tmp \
      --env "PATH=/usr/local/bin:/usr/lib/postgresql/$version/bin:/usr/sbin:/usr/bin:/sbin:/bin"
  done
  lab push web:3 "$images/busybox.tar" --cmd 'httpd -f -p 80 -h /etc'
}

upgrade_postgres() {
  write_file 1
  orc apply
  sql "create table cakes as select 'lemon' as name"
  follow 1
  sed -i 's/postgres:15/postgres:17/; s/data15/data17/' "$project/compose.yaml"
  follow 2
  sql 'show server_version' | grep '^17'
  sql 'select name from cakes' | grep -x lemon
  orc exec shop/web true
}

move_disk() {
  lab shut-down agent1
  lab reset agent1
  mkdir "$dir/agent1/mnt"
  truncate -s 4G "$dir/agent1/disk"
  mkfs.ext4 -q "$dir/agent1/disk"
  lab run agent1 bash -euc "$(example $page 5 |
    sed "s#/mnt#$dir/agent1/mnt#; s#/dev/sdb1#$dir/agent1/disk#; s#/var/lib/orchestrator#$dir/agent1/data#g")"
  rm -r "$dir/agent1/data.old"
  lab start agent1
  await "database on the new disk" eval "sql 'select name from cakes' | grep -x lemon"
  write_file 1
  orc apply --accept other-data
  sql 'show server_version' | grep '^15'
  orc stack rm shop --wait
}

end_redirects() {
  write_file 2
  openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=shop.example.com \
    -addext subjectAltName=DNS:shop.example.com -keyout - 2>/dev/null >"$project/origin.pem"
  orc apply
  local connect=(--connect-to "::$(address_of agent1):" --cacert "$project/origin.pem")
  await "answer with TLS" web "${connect[@]}" https://shop.example.com/passwd
  web "${connect[@]}" -I -H 'X-Forwarded-Proto: https' http://shop.example.com/passwd | grep '^HTTP/1.1 308'
}

change_owner() {
  write_file 3
  sed -i 's/^    user:.*/&\n    command: sleep 999\n    init: true/' "$project/compose.yaml"
  orc apply
  ! orc exec shop/web touch /srv/uploads/photo || fail "the program could write before the recipe"
  follow 3
  orc exec shop/web touch /srv/uploads/photo
  orc stack rm shop --wait
}

reach_node() {
  write_file 4
  echo on-the-node >"$dir/agent1/index.html"
  lab run agent1 busybox httpd -p 9000 -h "$dir/agent1"
  orc apply
  follow 4 | grep -x on-the-node
}

live upgrade_postgres move_disk end_redirects change_owner reach_node
