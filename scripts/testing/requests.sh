#!/usr/bin/env bash
# No request may fail while a service is updated, scaled and moved, and while agents and servers are killed. wrk asks
# through a virtual IP, a published port and an HTTP route, with a new connection for each request, on three servers and
# four agents. When a container is killed or a machine is cut off, the requests that it had may fail.
set -euo pipefail
cd "$(dirname "$0")/../.."
[ "$(id -u)" -eq 0 ] || { echo "requests: containers and network namespaces need root: sudo make requests" >&2; exit 1; }
scripts/setup.sh build test bench
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
scripts/images.sh nginx

dir=$(mktemp -d) registry=10.99.0.254:5000 lost=0
lab() { integration/lab.sh "$1" "$dir" "${@:2}"; }
trap 'lab down' EXIT
lab up 3 4
lab push nginx:1 .cache/images/nginx.tar --cmd sh >/dev/null

apply() { # VERSION
  cat >"$dir/shop.yaml" <<END
name: shop
services:
  web:
    image: $registry/nginx:1
    command: ["sh", "-c", 'printf "worker_processes 1; events { worker_connections 4096; } http { access_log off; server { listen 80 backlog=4096; location / { return 200 ok; } } }" >/tmp/n.conf; exec nginx -c /tmp/n.conf -g "daemon off;"']
    stop_signal: SIGQUIT
    environment: ["VERSION=$1"]
    ports: ["8141:80"]
    x-orc-http: {host: "*", port: 80}
    healthcheck: {test: ["CMD", "bash", "-c", "exec 3<>/dev/tcp/127.0.0.1/80"], interval: 5s}
    deploy: {replicas: 10, update_config: {parallelism: 2}}
END
  lab orc apply -f "$dir/shop.yaml" >/dev/null
}
apply 1
lab run client timeout 60 sh -c 'until curl -sf -o /dev/null http://10.99.0.12/; do sleep 0.1; done'
virtual_ip=$(lab orc exec shop/web.1 getent hosts web | awk '{ print $1 }')

# Prints how many had an answer and how many had not.
ask() { # HOST URL SECONDS
  lab run "$1" wrk -t1 -c8 -d"$3s" -H 'Connection: close' "$2" | awk '
    / requests in / { answered = $1 } /Socket errors/ { gsub(",", ""); lost += $4 + $6 + $8 + $10 } /Non-2xx/ { lost += $NF } END { printf "%d %d\n", answered, lost }'
}
meanwhile() { # ALLOWED|NONE SECONDS WHAT COMMAND...
  local allowed=$1 seconds=$2 what=$3 answered failed port route way
  shift 3
  ask client http://10.99.0.14:8141/ "$seconds" >"$dir/port" &
  port=$!
  # By the node whose agent is killed.
  ask client http://10.99.0.12/ "$seconds" >"$dir/route" &
  route=$!
  ask agent3 "http://$virtual_ip/" "$seconds" >"$dir/virtual" &
  local virtual=$!
  sleep 0.5
  "$@" >"$dir/command" 2>&1 || { cat "$dir/command" >&2; exit 1; }
  wait $port
  wait $route
  wait $virtual
  for way in port route virtual; do [ "$(cut -d' ' -f1 "$dir/$way")" -gt 0 ] || { echo "$what: nobody answered through the $way" >&2; exit 1; }; done
  read -r answered failed < <(awk '{ a += $1; f += $2 } END { print a, f }' "$dir/port" "$dir/route" "$dir/virtual")
  echo "$what: $answered answered, $failed not"
  [ "$allowed" = allowed ] || lost=$((lost + failed))
}

scale() { lab orc service scale shop/web 2; sleep 2; lab orc service scale shop/web 10; }
drain() { lab orc node drain agent1 --wait; lab orc node activate agent1; }
kill_agent() { lab kill agent2; sleep 1; lab start agent2; }
kill_servers() { local server; for server in server1 server2 server3; do lab kill $server; done; for server in server1 server2 server3; do lab start $server; done; }
kill_container() { lab orc ps shop -o json | sed -n 's/.*"pid": *\([0-9]*\).*/\1/p' | head -1 | xargs kill -9; }

meanwhile none 20 "ten replicas updated" apply 2
meanwhile none 12 "scaled from 10 to 2 to 10" scale
meanwhile none 15 "a node drained" drain
meanwhile none 8 "an agent killed" kill_agent
meanwhile none 12 "all servers killed" kill_servers
meanwhile none 20 "updated again" apply 3
meanwhile allowed 5 "a container killed" kill_container
meanwhile allowed 12 "a machine cut off" lab cut agent1
echo "lost: $lost"
[ "$lost" -eq 0 ]
