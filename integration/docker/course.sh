#!/usr/bin/env bash
# Checks details of Docker on which courses and scripts rely. The machine in DIR is up.
#   course.sh DIR
set -euo pipefail
dir=${1:?usage: course.sh DIR}
. "$(dirname "$0")/common.sh"

serve() { # NAME OPTION...
  docker run -d --init --name "$1" "${@:2}" $image sh -c "echo $1 >/page; exec httpd -f -h /"
}
once() { docker run --rm "$@"; }
field() { docker inspect -f "$2" "$1"; } # CONTAINER TEMPLATE

check_names() {
  docker network create own
  serve first --network own -h box --domainname example.test
  serve second
  prints first once --network own --link first:db $image wget -qO- http://db/page
  prints second once --link second:db $image wget -qO- http://db/page
  refused "could not get container for missing" once --link missing $image true
  prints first once --network own --dns 10.97.0.2 $image wget -qO- http://first/page
  prints "box first" once --network container:first $image sh -c 'echo $(hostname) $(wget -qO- http://first/page)'
  prints box.example.test docker exec first hostname -f
  echo "10.97.0.2 mine" >"$dir/hosts"
  prints "10.97.0.2 mine" once -v "$dir/hosts:/etc/hosts:ro" $image cat /etc/hosts
}

check_links_of_a_later_network() {
  docker network create earlier
  serve moving --network earlier
  docker network disconnect earlier moving
  docker network connect --link first:db own moving
  prints first docker exec moving wget -qO- http://db/page
}

check_owners_and_ipv6() {
  serve six --user 7:8 -p '[::1]:8086:8080' --entrypoint sh $image -c 'exec httpd -f -p 8080 -h /tmp'
  echo six >"$dir/page"
  docker cp -a "$dir/page" six:/tmp/
  prints 7:8 docker exec six stat -c %u:%g /tmp/page
  await "page" prints six machine inside curl -sf 'http://[::1]:8086/page'
  prints 7 status_of machine inside curl -s http://127.0.0.1:8086/page
  prints '[::1]:8086' docker port six 8080
}

check_flags() {
  local asking=(setpriv --reuid 65534 --regid 7 --clear-groups "$cli" -H "unix://$socket" ps)
  refused "permission denied" "${asking[@]}"
  docker ps -q | xargs "$cli" -H "unix://$socket" rm -f
  machine stop
  ORC_MACHINE_FLAGS="--docker-group 7 --bridge-subnet 10.77.0.0/16" machine start
  await "access" "${asking[@]}"
  says '^10\.77\.' once $image hostname -i
  docker network create --subnet 172.30.0.0/24 freed
}

check_addresses() {
  refused "expected a part of the subnet" docker network create --subnet 172.20.0.0/16 --ip-range 172.20.0.0/14 ranged
  refused "has no address" docker network create --subnet 172.20.0.0/16 --ip-range 172.20.0.0/31 ranged
  docker network create --subnet 172.20.0.0/16 --ip-range 172.20.5.128/25 ranged
  prints 172.20.5.128/25 field ranged '{{(index .IPAM.Config 0).IPRange}}'
  serve chosen --network ranged --ip 172.20.0.2
  prints "172.20.5.128 chosen" once --network ranged $image sh -c 'echo $(hostname -i) $(wget -qO- http://chosen/page)'
  refused "172.20.0.2 is already in use" once --network ranged --ip 172.20.0.2 $image true
  ! grep Exception "$dir/orcd.log" || fail "a refusal was logged as a fault of the agent"
}

check_commands() {
  docker exec second sh -c 'echo app:x:7:7::/home/app:/bin/sh >>/etc/passwd; test -f /.dockerenv'
  prints /home/app docker exec -u app second sh -c 'echo $HOME'
  says ^xterm docker exec -t second sh -c 'echo $TERM'
  says "network connect .*container start .*exec_create: .*exec_start: .*exec_die" events
  refused "already in use by container \"$(field second {{.Id}})\"" serve second
}

check_health() {
  docker run -d --init --name sick --health-cmd 'echo why; exit 3' --health-interval 100ms $image sleep 1000
  await "five probes" prints "3 why,3 why,3 why,3 why,3 why," \
    field sick '{{range .State.Health.Log}}{{.ExitCode}} {{.Output}},{{end}}'
  await "streak" says '^unhealthy ([4-9]|[0-9]{2,})$' \
    field sick '{{.State.Health.Status}} {{.State.Health.FailingStreak}}'
  docker stop sick
  says "kill .*signal=15.* die .* stop " events -f container=sick
}

check_ports_and_mounts() {
  serve low -p 18050-18051:80 --cpu-quota 50000 --mount src=kept,dst=/kept,readonly -v /unnamed
  serve high -p 18050-18051:80
  says :18051 docker port high 80
  refused "port is already allocated" serve third -p 18050:80
  prints third docker ps -f status=created --format '{{.Names}}'
  says '^128 .*18050' field third '{{.State.ExitCode}} {{.State.Error}}'
  prints high docker ps -f publish=18051-18059/tcp --format '{{.Names}}'
  prints "50000 kept" field low '{{.HostConfig.CpuQuota}} {{(index .HostConfig.Mounts 0).Source}}'
  says '(^| )[0-9a-f]{64} ' field low '{{range .Mounts}}{{.Name}} {{end}}'
  docker stop low
  docker start third
  docker stop third
  prints "" field third '{{.State.Error}}'
  refused "read-only" docker cp "$dir/hosts" low:/kept
  refused "volume is in use" docker volume rm kept
}

check_build() {
  mkdir "$dir/context"
  echo copied >"$dir/context/file"
  printf 'FROM %s\nCOPY file /\nEXPOSE 81\n' $image | docker build -q -t child -f - "$dir/context" 2>/dev/null
  prints copied docker run --name built child cat /file
  prints built docker ps -a -f "ancestor=$image" -f expose=81 --format '{{.Names}}'
  refused "unable to remove repository reference" docker rmi child
  docker save child | bzip2 | says "Loaded image: child" docker load
}

check_names
check_links_of_a_later_network
check_owners_and_ipv6
check_addresses
check_commands
check_health
check_ports_and_mounts
check_build
check_flags
