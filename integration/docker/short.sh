#!/usr/bin/env bash
# Uses the real Docker CLI for containers, a build, a stack and the socket of a service. The machine in DIR is up.
#   short.sh DIR
set -euo pipefail
dir=${1:?usage: short.sh DIR}
. "$(dirname "$0")/common.sh"

run_containers() {
  docker pull -q $image
  echo piped | prints piped docker run --rm -i $image cat
  prints 7 status_of docker run --rm $image sh -c 'exit 7'
  prints 127 status_of docker run --rm $image no-such-program
  # The reader is late, so that all buffers fill.
  docker run --rm $image head -c 8000000 /dev/zero | { sleep 1; prints 8000000 wc -c; }
  printf 'FROM %s\nRUN echo built >/page\n' $image | docker build -q -t site - 2>/dev/null
  docker network create --subnet 10.213.0.0/28 own
  docker run -d --name web --network own --ip 10.213.0.9 --network-alias www site httpd -f -h /
  await "page" prints built orc run --rm --network own site wget -qO- http://www/page
  orc rename web front
  prints 10.213.0.9 docker inspect -f '{{.NetworkSettings.Networks.own.IPAddress}}' front
  docker cp front:/page - | prints built tar xO
  docker network disconnect own front
  docker network connect --alias again own front
  prints built docker exec front wget -qO- http://again/page
  docker restart -t 0 front
  docker run -d --rm --name passing site sleep 1000
  docker restart -t 0 passing
  docker stop -t 50 passing &
  docker exec passing true
  docker kill passing
  wait $!
  says "container rename" events
  says "network create" orc events --since 1h --until 0s
}

deploy_stack() {
  refused "not a swarm manager" docker node ls
  orc token create looks --role viewer >"$dir/data/docker.token" 2>/dev/null
  refused "permission denied" docker service create -d --name denied $image
  orc token create deploys --role shop=deployer >"$dir/data/docker.token" 2>/dev/null
  orc stack allow shop "read-path:$1"
  echo hidden >"$dir/key"
  cat >"$dir/stack.yaml" <<END
services:
  watch:
    image: $image
    command: sleep 1000
    init: true
    environment: {PASSWORD: "hidden \$\$sign"}
    secrets: [key]
    volumes: ["data:/data", "$1:/docker.sock:ro"]
    deploy: {resources: {limits: {memory: 64M}}}
  other: {image: "$image", command: sleep 1000, init: true}
volumes: {data: {}}
secrets: {key: {file: ./key}}
END
  docker stack deploy -d -c "$dir/stack.yaml" shop
  await "replica" prints 'hidden hidden $sign' orc exec shop/watch.1 sh -c 'echo $(cat /run/secrets/key) $PASSWORD'
  refused "a second writer" docker create --label=com.docker.compose.{project=shop,service=watch,oneoff=False} \
    -v shop_data:/data $image
  says "deploys .*apply a part of stack shop" orc audit
  says "nothing changes" orc plan -f "$dir/stack.yaml" --name shop
}

use_service_socket() {
  local id socket=$socket
  id=$(docker ps -q -f name=shop_watch)
  socket=/proc/$(docker inspect -f '{{.State.Pid}}' "$id")/root/docker.sock
  says PASSWORD= docker inspect "$id"
  [[ $(docker inspect "$id") != *hidden* ]] || fail "the service sees the value of a variable"
  refused "No such container" docker logs front
  refused "orc stack allow shop docker:root" docker stop "$id"
  for _ in 1 2; do machine kill; machine start; done
  says "$id" docker ps
  orc stack allow shop docker:read
  await "permit" says front docker ps
  refused "docker:root" docker exec front true
}

change_with_both() {
  sed -i 's/other: {/&depends_on: [watch], /' "$dir/stack.yaml"
  orc apply -f "$dir/stack.yaml" --name shop
  orc service scale shop/other 2
  await "event" says "service update .*replicas.new=2" events -f service=shop_other
  docker service update -d --env-add A=1 shop_watch
  refused "Swarm lacks (depends_on)" docker service update -d --env-add A=1 shop_other
  docker stack rm shop
  says "^\[\]$" orc stack ls -o json
}

run_containers
if [ -e /var/run/docker.sock ]; then
  echo "the socket of a service is not tested, because this machine has Docker"
  deploy_stack /dev/null
else
  deploy_stack /var/run/docker.sock
  use_service_socket
fi
change_with_both
docker rm -f front
docker network rm own
