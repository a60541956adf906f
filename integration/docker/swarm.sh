#!/usr/bin/env bash
# Uses Swarm's commands on three servers and three workers that share no disk. The Docker CLI runs on agent1, where it
# finds the socket at Docker's own path.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
. "$root/scripts/sdk.sh"
dir=$(mktemp -d /tmp/orc-swarm-XXXX)
. "$root/integration/docker/common.sh"
chmod a+rx "$dir"
trap 'lab down' EXIT
image=10.99.0.254:5000/busybox:1 files=$dir/agent1/shop patience=60

orc() { lab orc "$@"; }
docker() { lab run agent1 timeout -s KILL 100 docker "$@"; }
orc_on_agent() { ORC_ENGINE=$dir/agent1/run/engine.sock lab run agent1 "${ORC_BIN:-$root/out/bin}/orc" "$@"; }
deploy() { docker stack deploy -c "$files/compose.yaml" shop; }
page() { lab run client curl -sfm 2 "http://10.99.0.$1:8080/page"; }
plan() { cp -r "$files" "$dir/laptop/" && orc plan -f "$dir/laptop/shop/compose.yaml"; }
use_token() { orc token create "$1" --role "$2" >"$dir/agent1/data/docker.token" 2>/dev/null; }

start_lab() {
  ORC_LAB_OWN_FILES=1 lab up 3 3
  lab push busybox:1 "$root/.cache/images/busybox.tar" --cmd sh
  lab run agent1 ln -s /run /var/run
  lab stop agent1
  lab start agent1 --docker-socket /var/run/docker.sock
  await "socket" docker ps
}

write_stack() {
  mkdir "$files"
  echo first >"$files/page"
  echo hidden >"$files/key"
  cat >"$files/compose.yaml" <<END
services:
  web:
    image: $image
    command: httpd -f -p 80 -h /www
    init: true
    ports: ["8080:80"]
    networks: [proxy, back]
    configs: [{source: page, target: /www/page}]
    secrets: [{source: key, mode: 0400}]
    healthcheck: {test: "wget -qO- http://127.0.0.1/page", interval: 1s}
    deploy: {replicas: 3, labels: {tier: front}, update_config: {parallelism: 3, monitor: 1s}}
  db:
    image: $image
    command: sleep 1000
    init: true
    networks: [back]
    secrets: [key]
    volumes: ["data:/data"]
networks: {back: {internal: true}, proxy: {external: true}}
volumes: {data: {labels: {kind: rows}}}
configs: {page: {file: ./page}}
secrets: {key: {file: ./key}}
END
}

deploy_as_deployer() {
  echo wrong >"$dir/agent1/data/docker.token"
  refused "docker.token of this node: the token is malformed" docker node ls
  use_token deploys shop=deployer
  prints 6 wc -l < <(docker node ls -q)
  says "server1 .*Ready .*Drain" docker node ls --filter role=manager
  orc network create proxy
  orc stack allow shop network:proxy
  await "network" docker network inspect proxy
  deploy
  await "page" prints first page 13
  says "nothing changes" plan
}

redeploy_and_roll_back() {
  echo second >"$files/page"
  sed -i 's/replicas: 3/replicas: 2/' "$files/compose.yaml"
  deploy
  await "new page" prints second page 12
  says "nothing changes" plan
  orc stack rollback shop
  await "old page" prints first page 12
}

deploy_after_removals() {
  docker stack rm shop
  deploy
  await "page after docker's removal" prints second page 11
  orc stack rm shop
  deploy
  await "page after orc's removal" prints second page 11
}

keep_what_orc_has_made() {
  use_token owns owner
  refused "shop_key belongs to stack shop" docker service create -d --name other --secret shop_key $image true
  sed -i 's/volumes: {data: {/&x-orc-ephemeral: true, /' "$files/compose.yaml"
  plan
  orc apply -d -f "$dir/laptop/shop/compose.yaml"
  docker service scale -d shop_db=0
  refused "volume shop_data has settings that Swarm lacks" docker service update -d --env-add A=1 shop_db
  docker stack rm shop
  docker secret create shared "$files/key"
  sed -i 's/x-orc-ephemeral: true, //; s/secrets: {key: {/&name: shared, /' "$files/compose.yaml"
  refused "secret shared already exists, and belongs to no stack" deploy
  docker stack rm shop
}

show_events_of_objects() {
  orc config create motd "$dir/laptop/shop/page"
  await "new config" says "config create .*name=motd" events -f config=motd
  docker config rm motd
  await "removal" says "config remove .*motd" orc_on_agent events --since 1h --until 0s -f type=config
  says "config update .*name=shop_page" events -f scope=swarm
  says "network remove .*name=shop_back" events -f type=network -f scope=swarm
}

update_after_rollback_to_removed_secret() {
  docker service update -d --secret-rm shop_key shop_db
  docker service update -d --secret-rm shop_key shop_web
  docker secret rm shop_key
  docker service rollback -d shop_db
  docker service update -d --env-add A=1 shop_db
  says shop_key docker service inspect -f '{{json .Spec.TaskTemplate.ContainerSpec.Secrets}}' shop_db
  docker service update -d --label-add tier=back shop_web
  refused "would undo the one before it" docker service rollback -d shop_web
}

follow_events_of_a_new_leader() {
  local leader
  leader=$(docker node ls --format '{{.Hostname}} {{.ManagerStatus}}' | awk '$2 == "Leader" { print $1 }')
  lab kill "$leader"
  orc node drain agent3
  await "event" says "node update .*availability.new=drain" events -f node=agent3
  orc node activate agent3
}

use_root_permit() {
  local id
  docker service create -q --name tool --init --constraint node.hostname==agent1 -p 80 \
    --mount type=bind,src=/var/run/docker.sock,dst=/docker.sock $image sleep 1000
  says '\*:30000->80' docker service ls --filter name=tool
  id=$(docker inspect -f '{{.State.Pid}}' "$(docker ps -q -f name=tool)")
  refused "docker:root" docker -H "unix:///proc/$id/root/docker.sock" run --rm $image true
  orc stack allow tool docker:root
  await "permit" docker -H "unix:///proc/$id/root/docker.sock" run --rm $image true
  docker service rm tool
}

start_lab
write_stack
deploy_as_deployer
redeploy_and_roll_back
follow_events_of_a_new_leader
update_after_rollback_to_removed_secret
deploy_after_removals
keep_what_orc_has_made
show_events_of_objects
use_root_permit
says '^\[\]$' orc stack ls -o json
