# Sourced by peers.sh: Docker Swarm. Its services have no ports, because its balancer needs IPVS in the kernel.
# shellcheck disable=SC2154,SC2034 # rows.sh describes the shared variables.
swarm_start() {
  local host token
  export DOCKER_HOST=unix://$dir/control/lib/docker.sock
  list=(docker service ps many)
  balances=
  note_version dockerd --version
  daemon control dockerd --insecure-registry "$registry" -H unix:///var/lib/docker.sock
  for host in "${workers[@]}"; do daemon "$host" dockerd --insecure-registry "$registry"; done
  await 120 'docker info'
  docker swarm init --advertise-addr 10.99.0.1 --availability drain >/dev/null
  token=$(docker swarm join-token -q worker)
  for host in "${workers[@]}"; do
    await 120 "on $host docker info"
    on "$host" docker swarm join --advertise-addr "$(address_of "$host")" --token "$token" 10.99.0.1:2377 >/dev/null
  done
  await 60 '[ "$(docker node ls | grep -c "Ready  *Active")" = 3 ]'
}

swarm_pull() { on "$1" docker pull "$image"; }

swarm_submit() {
  if [ "$3" = 1 ]; then
    docker service create --detach --name "$1" --replicas "$2" --env "SERVICE=$1" --env RELEASE=1 "$image"
  else
    docker service update --detach --env-add "RELEASE=$3" "$1"
  fi
}

await_no_containers() {
  local host
  for host in "${workers[@]}"; do await 180 "[ -z \"\$(on $host docker ps -aq)\" ]"; done
}

swarm_remove() { docker service rm "$1"; await_no_containers; }
swarm_running() { docker service ps "$1" --format '{{.CurrentState}}' | grep -c '^Running'; }
