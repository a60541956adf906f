#!/usr/bin/env bash
# Requests per second and latency through a service's virtual IP and a published port, beside the same containers asked directly, HAProxy as the balancer, and
# Docker's published port. Two hosts (network namespaces) joined by VXLAN; nginx answers 2 bytes, wrk asks over 32 connections: kept ones, and a new one for each
# request. ROUNDS rounds of SECONDS_EACH, in turn; medians, also of what each round had as a part of what it stands beside: one round differs from the next by a third here.
set -euo pipefail
cd "$(dirname "$0")/.."
[ "$(id -u)" -eq 0 ] || { echo "bench-traffic: root is needed" >&2; exit 1; }
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
scripts/images.sh busybox nginx

rounds=${ROUNDS:-9} seconds=${SECONDS_EACH:-2}
dir=${BENCH_DIR:-/tmp/orc-bench-traffic}
lab=integration/lab.sh
registry=10.99.0.254:5000
serve='printf "events { worker_connections 4096; } http { access_log off; keepalive_requests 10000000; server { listen 80; location / { return 200 ok; } } }" >/tmp/n.conf; exec nginx -c /tmp/n.conf -g "daemon off;"'

docker() { command docker -H "unix://$dir/docker/socket" "$@"; }
start_docker() {
  mkdir -p "$dir/docker"
  setsid "$lab" run "$dir" agent2 dockerd --data-root "$dir/docker/data" --exec-root "$dir/docker/exec" -H "unix://$dir/docker/socket" --pidfile "$dir/docker/pid" \
    </dev/null >"$dir/docker/log" 2>&1 &
  until docker info >/dev/null 2>&1; do sleep 0.1; done
  docker import .cache/images/nginx.tar nginx >/dev/null
  docker run -d --name web -p 8082:80 nginx sh -c "$serve" >/dev/null
}
clean_up() {
  local pid
  [ -z "${haproxy:-}" ] || kill "$haproxy" 2>/dev/null || true
  if [ -s "$dir/docker/pid" ]; then
    docker rm -f web >/dev/null 2>&1 || true
    pid=$(cat "$dir/docker/pid")
    kill "$pid" 2>/dev/null || true
    while [ -e "/proc/$pid" ] && [ "$(awk '{ print $3 }' "/proc/$pid/stat" 2>/dev/null)" != Z ]; do sleep 0.1; done
    findmnt -rno TARGET | grep -F "$dir/docker/" | sort -r | xargs -rn1 umount -l 2>/dev/null || true
  fi
  $lab down "$dir"
}

# A replica's field from `orc ps`, and a command in its network.
of() { $lab orc "$dir" ps traffic -o json | python3 -c "
import json, sys
data = json.load(sys.stdin)
replicas = data if isinstance(data, list) else next(v for v in data.values() if isinstance(v, list))
replica = next(r for r in replicas if r['service'] == '$1' and r['observed']['state'].endswith('RUNNING'))
print(next(iter(replica['observed']['addresses'].values())) if '$2' == 'address' else replica['observed']['pid'])"; }
beside() { local pid; pid=$(of "$1" pid); shift; nsenter --target "$pid" --net -- "$@"; }
virtual_ip() { $lab orc "$dir" exec client.1 ping -c1 -W1 "$1" 2>&1 | sed -n '1s/.*(\([0-9.]*\)).*/\1/p'; }

# Prints requests per second and the 99th percentile in microseconds.
ask() { # URL MODE CMD...
  local url=$1 header='X-Mode: kept'
  # wrk passes over a header without the space.
  if [ "$2" = new ]; then header='Connection: close'; fi
  shift 2
  "$@" wrk -t2 -c32 -d"${seconds}s" --latency -H "$header" "$url" | awk '
    function us(t) { return t ~ /us$/ ? t + 0 : t ~ /ms$/ ? t * 1000 : t * 1000000 }
    $1 == "99%" { p = us($2) } /^Requests\/sec/ { r = $2 } /Socket errors|Non-2xx/ { bad = $0 } END { if (bad) print bad > "/dev/stderr"; printf "%d %d\n", r, p }'
}
median() { sort -n | awk '{ a[NR] = $1 } END { print a[int((NR + 1) / 2)] }'; }

$lab down "$dir"
trap clean_up EXIT
$lab up "$dir" 1 2
$lab push "$dir" busybox:1 .cache/images/busybox.tar --cmd sh >/dev/null
$lab push "$dir" nginx:1 .cache/images/nginx.tar --cmd sh >/dev/null
service() { printf '  %s: {image: %s, command: ["sh", "-c", %s], ports: [%s], deploy: {placement: {constraints: [node.hostname==%s]}}}\n' "$1" "$registry/$2" "$(python3 -c 'import json, sys; print(json.dumps(sys.argv[1].replace("$", "$$")))' "$3")" "$5" "$4"; }
{
  printf 'name: traffic\nservices:\n'
  service client busybox:1 'sleep 100000' agent1 ''
  # Another one asks directly: what has just been a connection of the same client and port to the same server cannot begin again through the balancer at once.
  service direct busybox:1 'sleep 100000' agent1 ''
  service proxy busybox:1 'sleep 100000' agent1 ''
  service near nginx:1 "$serve" agent1 ''
  service far nginx:1 "$serve" agent2 '"8081:80"'
} >"$dir/traffic.yaml"
$lab orc "$dir" apply -f "$dir/traffic.yaml" >/dev/null
start_docker
printf 'global\n  maxconn 4000\ndefaults\n  mode http\n  timeout connect 5s\n  timeout client 30s\n  timeout server 30s\nlisten web\n  bind :8080\n  server far %s:80\n' "$(of far address)" >"$dir/haproxy.cfg"
beside proxy haproxy -db -f "$dir/haproxy.cfg" >"$dir/haproxy.log" 2>&1 &
haproxy=$!
until beside proxy curl -sf -o "$dir/answer" http://127.0.0.1:8080/; do
  kill -0 "$haproxy" 2>/dev/null || { cat "$dir/haproxy.log" >&2; exit 1; }
  sleep 0.1
done

client=(nsenter --target "$(of client pid)" --net --)
direct=(nsenter --target "$(of direct pid)" --net --)
outside=($lab run "$dir" client)
names=(near-direct near-virtual far-direct far-virtual far-haproxy port-docker port-ours)
declare -A url=(
  [near-direct]="http://$(of near address)/" [near-virtual]="http://$(virtual_ip near)/" [far-direct]="http://$(of far address)/" [far-virtual]="http://$(virtual_ip far)/"
  [far-haproxy]="http://$(of proxy address):8080/" [port-docker]=http://10.99.0.12:8082/ [port-ours]=http://10.99.0.12:8081/)
declare -A says=(
  [near-direct]="same node, directly" [near-virtual]="same node, virtual IP" [far-direct]="other node, directly" [far-virtual]="other node, virtual IP"
  [far-haproxy]="other node, HAProxy" [port-docker]="published port, Docker" [port-ours]="published port")
declare -A beside_of=([near-virtual]=near-direct [far-virtual]=far-direct [far-haproxy]=far-direct [port-ours]=port-docker)

for round in $(seq 0 "$rounds"); do
  for mode in kept new; do
    for name in "${names[@]}"; do
      case $name in port-*) from=("${outside[@]}") ;; *-direct) from=("${direct[@]}") ;; *) from=("${client[@]}") ;; esac
      # The first round warms up.
      ask "${url[$name]}" $mode "${from[@]}" >>"$dir/result.$([ "$round" -eq 0 ] && echo warm || echo "$mode").$name"
    done
  done
done
printf '%-28s %10s %8s %7s   %10s %8s %7s\n' '' 'kept req/s' 'p99 ms' ratio 'new req/s' 'p99 ms' ratio
for name in "${names[@]}"; do
  printf '%-28s' "${says[$name]}"
  other=${beside_of[$name]:-$name}
  for mode in kept new; do
    rate=$(cut -d' ' -f1 "$dir/result.$mode.$name" | median)
    p99=$(cut -d' ' -f2 "$dir/result.$mode.$name" | median)
    ratio=$(paste -d' ' "$dir/result.$mode.$name" "$dir/result.$mode.$other" | awk '{ print $1 / $3 }' | median)
    awk -v r="$rate" -v p="$p99" -v q="$ratio" 'BEGIN { printf " %10d %8.2f %7.2f  ", r, p / 1000, q }'
  done
  echo
done
