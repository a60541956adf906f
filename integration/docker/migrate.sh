#!/usr/bin/env bash
# Moves a real Swarm and real Compose hosts in, from a laptop without root.
#   migrate.sh DIR [STEP...]
set -euo pipefail
. "$(dirname "$0")/hosts.sh"
trap '[ -n "${KEEP:-}" ] || stop_machines' EXIT
programs=/usr/lib/postgresql/15/bin
rows=20000

expect() { [ "$2" = "$3" ] || fail "$1 is \"$3\", and not \"$2\""; } # WHAT EXPECTED FOUND
sql() { lab run client env PGPASSWORD=hunter2 timeout 60 psql -h "10.99.0.1$1" -p "$2" -U postgres -qAtc "$3"; }
fill() { # NUMBER PORT
  await "database" sql "$1" "$2" 'select 1'
  sql "$1" "$2" "create table t as select i, md5(i::text) from generate_series(1, $rows) i"
}
has_rows() { # NUMBER PORT COUNT
  await "database" sql "$1" "$2" 'select 1'
  expect "the number of rows" "$3" "$(sql "$1" "$2" 'select count(*) from t where md5 = md5(i::text)')"
}
take_way_back() { laptop sh -e "$1/way-back.txt" >/dev/null; } # DIRECTORY
objects() { on "$1" 'docker volume ls -q; docker image ls --format {{.Repository}}:{{.Tag}}' | sort; }

# The image is built on the machine, and has no `cat`.
write_database() { # NUMBER DIRECTORY
  local project=$(root_of "agent$1")$2
  mkdir -p "$project"
  on "$1" 'docker import -' <"$root/.cache/images/postgres.tar" >"$dir/base"
  on "$1" "docker tag $(<"$dir/base") base"
  cat >"$project/start" <<END
#!/bin/sh -e
cd /pg; chown postgres .; as="/usr/bin/setpriv --reuid 70 --regid 70 --clear-groups"
[ -d data ] || \$as $programs/initdb -D data --auth trust --locale C
echo 'host all all all password' >data/pg_hba.conf
echo "alter user postgres password '\$(head -n 1 /run/secrets/password)'" | \$as $programs/postgres --single -D data
exec \$as $programs/postgres -D data -h '*' -k '' -c jit=off
END
  printf '%s\n' 'FROM base' 'COPY start /' 'RUN rm /bin/cat; chmod 755 /start' 'STOPSIGNAL SIGINT' 'CMD ["/start"]' \
    >"$project/Dockerfile"
}

start_swarm() { # MANAGER WORKER
  on "$1" "docker swarm init --advertise-addr 10.99.0.1$1" >/dev/null
  on "$2" "docker swarm join --token $(on "$1" 'docker swarm join-token -q worker') 10.99.0.1$1:2377" >/dev/null
}

# This kernel may lack IPVS, so the services use neither virtual addresses nor the routing mesh.
deploy_swarm() { # MANAGER WORKER STACK PORT
  write_database "$2" /srv/db
  on "$2" "DOCKER_BUILDKIT=0 docker build -q -t $3-db:7 /srv/db" &>/dev/null
  on "$1" "cd /srv; printf hunter2 >password; echo 'costs \$5' >motd; docker stack deploy -d -c - $3" &>/dev/null <<END
services:
  db:
    image: $3-db:7
    secrets: [password]
    volumes: ["data:/pg"]
    ports: [{target: 5432, published: $4, mode: host}]
    deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.hostname == agent$2]}}
  notes:
    image: $registry/busybox:1
    command: [sh, -c, 'for d in /own /unnamed; do [ -e \$\$d/name ] || echo \$\$NODE >\$\$d/name; done;
       exec sleep 1d']
    init: true
    environment: {NODE: "{{.Node.Hostname}}"}
    configs: [motd]
    volumes: ["own:/own", /unnamed]
    deploy: {mode: global, endpoint_mode: dnsrr}
volumes: {data: {}, own: {}}
secrets: {password: {file: ./password}}
configs: {motd: {file: ./motd}}
END
  fill "$2" "$4"
}

deploy_project() { # NUMBER NAME PORT
  write_database "$1" "/srv/$2"
  on "$1" "cd /srv/$2; printf hunter2 >password; echo PORT=$3 >.env; mkdir pg site; echo page >site/index; echo 1 >state
    echo own >key; chown 7 key; chmod 600 key
    cat >docker-compose.yml; DOCKER_BUILDKIT=0 docker compose up -d" &>"$dir/compose.log" <<END
# The team's own comment.
services:
  db:
    build: .
    restart: always
    secrets: [password]
    volumes: ["./pg:/pg"]
    ports: ["\${PORT}:5432"]
  web:
    image: $registry/busybox:1
    command: [sh, -c, 'trap "echo last >>/state; exit" TERM; echo old >>/unnamed/log; sleep 1d & wait']
    volumes: ["./site:/site:ro", "./state:/state", "./key:/key", /unnamed]
secrets: {password: {file: ./password}}
END
  fill "$1" "$3"
}

prepare() {
  local number
  "$root/scripts/images.sh" busybox postgres
  start_cluster 2 4
  lab push busybox:1 "$root/.cache/images/busybox.tar" --cmd sh >/dev/null
  for number in 1 2 3 4; do start_docker $number; done
}

deploy() {
  start_swarm 3 4
  deploy_swarm 3 4 shop 5432
  deploy_project 3 blog 5433
  on 3 "docker run -d --name solo --init -e 'A=b \$c' -p 8080:80 -v site:/site $registry/busybox:1 \
    sh -c 'hostname >>/site/index.html; exec httpd -f -h /site'" &>/dev/null
}

review() {
  echo "== the first step writes files, and stops nothing"
  refused "--ssh agent4=USER@HOST" orc migrate ops@10.99.0.13 --ssh agent4=ops@10.99.0.13
  orc migrate ops@10.99.0.13
  grep -q "own comment" "$dir/laptop/migration/blog/docker-compose.yml" || fail "the project has lost its file"
  ! grep -r hunter2 "$dir/laptop/migration/shop" || fail "a secret of the Swarm is on the laptop"
  has_rows 4 5432 $rows
  sql 4 5432 "insert into t values (0, md5('0'))"
}

refuse_foreign_data() {
  echo "== data of the cluster is never replaced, and Docker runs on"
  tar -c -T /dev/null | orc volume restore shop_data - --node agent1 >/dev/null
  refused "the cluster has shop_data on agent1 already" orc migrate ops@10.99.0.13 shop --move
  has_rows 4 5432 $((rows + 1))
  orc volume rm shop_data >/dev/null
  on 1 'mkdir -p /srv/blog/site; touch /srv/blog/site/other'
  refused "has files that the cluster does not know" orc migrate ops@10.99.0.13 blog --move
  has_rows 3 5433 $rows
  on 1 'rm -r /srv/blog'
}

interrupt() {
  echo "== a move that is killed can be taken back"
  local job
  laptop sh -c 'echo $$ >pid; exec orc migrate ops@10.99.0.13 shop --move' &>"$dir/move.log" &
  job=$!
  patience=200 await "copy" grep -q '^shop_notes.* writes to' "$dir/move.log"
  kill -9 "$(<"$dir/laptop/pid")"
  wait $job || true
  take_way_back migration/shop
  has_rows 4 5432 $((rows + 1))
  sql 4 5432 "insert into t values (-1, md5('-1'))"
  await "tasks" on 3 '[ "$(docker service ls --format {{.Replicas}} | xargs)" = "1/1 2/2" ]'
  # The new tasks have new volumes without names.
  refused "does not list" orc migrate ops@10.99.0.13 shop --move
  rm -r "$dir/laptop/migration/shop"
  orc migrate ops@10.99.0.13 shop >/dev/null
}

move() {
  echo "== the Swarm, a project and a container move to other machines"
  local before
  before=$(objects 3; objects 4)
  orc migrate ops@10.99.0.13 --move
  has_rows 2 5432 $((rows + 2))
  has_rows 1 5433 $rows
  expect "the config" 'costs $5' "$(orc exec "$(orc ps shop -o json | jq -r '.[-1].id')" -- cat /motd)"
  expect "the volumes of the nodes" "agent3 agent3 agent4 agent4" "$(for number in 1 2; do
    on $number "cat $dir/agent$number/data/volumes/shop_{own,notes-*}/*/name"; done | xargs)"
  expect "the project's files" "page 1 last old old" \
    "$(orc exec blog/web -- cat /site/index /state /unnamed/log | xargs)"
  expect "the owner" "7 600 own" "$(orc exec blog/web -- sh -c 'echo $(stat -c "%u %a" /key) $(cat /key)')"
  expect "the number of host names" 1 "$(lab run client curl -s 10.99.0.11:8080 | uniq -d | wc -l)"
  expect "the variable" 'b $c' "$(orc exec containers-agent3/solo -- sh -c 'echo "$A"')"
  expect "what runs in Docker" "" "$(on 3 'docker ps -q'; on 4 'docker ps -q')"
  expect "what Docker has lost" "" "$(comm -23 <(sort <<<"$before") <({ objects 3; objects 4; } | sort))"
  [[ $(orc migrate ops@10.99.0.13 --move) = *"shop has moved already"* ]] || fail "a second move does something"
  [[ $(laptop sh -c 'cd migration/blog && orc apply' 2>&1) = *"nothing changes"* ]] || fail "an apply changes blog"
}

move_again() {
  echo "== after the way back, the user decides between the files of Docker and of the cluster"
  orc stack rm blog >/dev/null
  take_way_back migration/blog
  has_rows 3 5433 $rows
  refused "may have written to /srv/blog/state" orc migrate ops@10.99.0.13 blog --move
  refused "may have written to /srv/blog/pg" orc migrate ops@10.99.0.13 blog --move
  has_rows 3 5433 $rows
}

move_in_place() {
  echo "== a Swarm and a project move in on the same machines, and go back"
  orc stack rm --wait shop containers-agent3 >/dev/null
  start_swarm 1 2
  deploy_swarm 1 2 same 6432
  on 1 "docker service create -d --name outer --network host --init $registry/busybox:1 sleep 1d" &>/dev/null
  deploy_project 1 wiki 6433
  orc migrate root@10.99.0.11 --dir here --rename same=kept --rename wiki=pages
  orc migrate root@10.99.0.11 --dir here --move
  has_rows 2 6432 $rows
  grep -q "network_mode: host" "$dir/laptop/here/outer/compose.yaml" || fail "a service has left the host's network"
  has_rows 1 6433 $rows
  orc exec "$(orc ps kept -o json | jq -r '.[-1].id')" -- ping -c 1 -W 5 tasks.db >/dev/null ||
    fail "the cluster's network does not work beside Swarm's"
  on 1 'kill $(cat /run/docker.pid)'
  await "end of Docker" on 1 '! test -e /run/docker.pid'
  start_dockerd 1
  expect "what a restart of Docker has started" "" "$(on 1 'docker ps -q')"
  take_way_back here/pages
  has_rows 1 6433 $rows
  expect "the policy" always "$(on 1 'docker inspect -f {{.HostConfig.RestartPolicy.Name}} wiki-db-1')"
}

steps=("${@:2}")
[ $# -gt 1 ] || steps=(prepare deploy review refuse_foreign_data interrupt move move_again move_in_place)
for step in "${steps[@]}"; do "$step"; done
echo "all stacks have moved"
