#!/usr/bin/env bash
# Requests per second, and CPU time for each, through HTTP routes, HAProxy, nginx, Caddy and Traefik to one server.
# All run on the worker of a lab, and the server is a replica there. The routes are those of the program that ships.
# ROUNDS rounds of SECONDS_EACH, in turn; medians. KINDS chooses some, and PEERS some of the other programs.
# Each writes an access log to a file, except for "no-log", which is a second HAProxy.
# The kind "options" has headers, a password and a rate limit, but only at the routes and at Traefik.
set -euo pipefail
cd "$(dirname "$0")/.."
if [ "${1:-}" != inside ]; then
  [ "$(id -u)" -eq 0 ] || { echo "bench-http: root is needed" >&2; exit 1; }
  scripts/conda.sh
  scripts/images.sh nginx
  [ -n "${ORC_BIN:-}" ] || scripts/publish.sh
  dir=$(mktemp -d)
  . integration/standby/common.sh
  trap 'lab down' EXIT
  lab up 1 1
  lab run agent1 bench/http.sh inside "$dir"
  exit
fi
dir=$2
. integration/standby/common.sh

rounds=${ROUNDS:-5} seconds=${SECONDS_EACH:-5}
read -ra kinds <<<"${KINDS:-kept new large tls-kept tls-new tls-large h2-kept h2-streams h2-new h2-large options}"
declare -A says=(
  [kept]="HTTP/1.1, kept connections" [new]="HTTP/1.1, new connections" [large]="HTTP/1.1, 1 MB"
  [tls-kept]="TLS, kept connections" [tls-new]="TLS, new connections" [tls-large]="TLS, 1 MB"
  [h2-kept]="HTTP/2, kept connections" [h2-streams]="HTTP/2, 16 requests at a time" [h2-new]="HTTP/2, new connections"
  [h2-large]="HTTP/2, 1 MB" [options]="HTTP/1.1 with options")
names=(routes haproxy no-log nginx caddy)
traefik=.cache/traefik/bin/traefik
if [ -x $traefik ]; then names+=(traefik); else echo "bench-http: Traefik is left out, as it needs micromamba" >&2; fi
[ -z "${PEERS:-}" ] || read -ra names <<<"routes $PEERS"
declare -A port=([routes]=80 [haproxy]=8002 [nginx]=8003 [caddy]=8004 [traefik]=8005 [no-log]=8006) pid=()
tls_port() { if [ "$1" = 80 ]; then echo 443; else echo "1$1"; fi; } # PORT

clean_up() {
  local all=("${pid[@]}")
  [ ${#all[@]} -eq 0 ] || kill "${all[@]}" 2>/dev/null || true
  wait
}
trap clean_up EXIT

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=tls.test -days 2 \
  -keyout "$dir/key.pem" -out "$dir/cert.pem" 2>/dev/null
cat "$dir/cert.pem" "$dir/key.pem" >"$dir/all.pem"
# Traefik checks the hash for each request, so the benchmark uses the cheapest one.
echo "ops:{SHA}$(printf secret | openssl sha1 -binary | base64)" >"$dir/users"

nginx_begin='worker_processes auto; daemon off; error_log error.log; events { worker_connections 4096; }'
cat >"$dir/backend.conf" <<END
$nginx_begin
pid backend.pid;
http {
  access_log off; keepalive_requests 1000000000;
  server {
    listen 80 backlog=4096;
    location = / { return 200 "hello world\n"; }
    location /large { root /tmp; }
  }
}
END
lab push nginx:1 .cache/images/nginx.tar --cmd sh >/dev/null
apply <<END
name: bench
services:
  web:
    image: $registry/nginx:1
    command: [sh, -c, "head -c 1048576 /dev/zero >/tmp/large; exec nginx -p /tmp -c /settings"]
    configs: [settings]
    x-orc-http:
      - {host: plain.test, port: 80}
      - {host: "*", port: 80, tls: certificate}
      - host: options.test
        port: 80
        request_headers: {X-Tenant: shop}
        response_headers: {X-Frame-Options: DENY}
        basic_auth: users
        rate_limit: 1000000
configs: {settings: {file: $dir/backend.conf}}
secrets: {certificate: {file: $dir/all.pem}, users: {file: $dir/users}}
END
backend=$(orc ps -o json | jq -r '.[0].observed.addresses[]'):80
pid[routes]=$(pgrep --ns $$ --nslist net -f 'orcd http ')
cat >"$dir/nginx.conf" <<END
$nginx_begin
pid nginx.pid;
http {
  access_log access.log combined buffer=64k; keepalive_requests 1000000000;
  upstream backend { server $backend; keepalive 64; keepalive_requests 1000000000; }
  server {
    listen 127.0.0.1:${port[nginx]} backlog=4096;
    listen 127.0.0.1:1${port[nginx]} ssl http2 backlog=4096;
    ssl_protocols TLSv1.2 TLSv1.3; ssl_certificate all.pem; ssl_certificate_key all.pem;
    location / {
      proxy_pass http://backend; proxy_http_version 1.1; proxy_set_header Connection "";
      proxy_set_header Host \$host; proxy_set_header X-Forwarded-For \$remote_addr;
    }
  }
}
END
haproxy_settings() { # NAME LOG_LINES
  cat >"$dir/$1.cfg" <<END
global
  maxconn 4000
defaults
  mode http
  timeout connect 5s
  timeout client 60s
  timeout server 60s
listen web
  bind 127.0.0.1:${port[$1]}
  bind 127.0.0.1:1${port[$1]} ssl crt $dir/all.pem alpn h2,http/1.1
  option forwardfor
  server backend $backend
  $2
END
}
haproxy_settings haproxy $'log stdout format raw local0\n  option httplog clf'
haproxy_settings no-log ''
cat >"$dir/Caddyfile" <<END
{
  admin off
  auto_https off
}
http://:${port[caddy]} {
  log
  reverse_proxy $backend
}
https://:1${port[caddy]} {
  log
  tls $dir/cert.pem $dir/key.pem
  reverse_proxy $backend
}
END
cat >"$dir/traefik.yaml" <<END
http:
  routers:
    plain: { rule: 'PathPrefix("/")', service: backend }
    tls: { rule: 'PathPrefix("/")', service: backend, tls: {} }
    options: { rule: 'Host("options.test")', service: backend, middlewares: [rate, login, headers] }
  middlewares:
    rate: { rateLimit: { average: 1000000, burst: 1000000 } }
    login: { basicAuth: { usersFile: $dir/users, removeHeader: true } }
    headers: { headers: { customRequestHeaders: { X-Tenant: shop }, customResponseHeaders: { X-Frame-Options: DENY } } }
  services: { backend: { loadBalancer: { servers: [url: "http://$backend"] } } }
tls: { stores: { default: { defaultCertificate: { certFile: $dir/cert.pem, keyFile: $dir/key.pem } } } }
END

run() { # NAME CMD...
  local name=$1
  shift
  "$@" >"$dir/$name.log" 2>&1 &
  pid[$name]=$!
}
run haproxy haproxy -db -f "$dir/haproxy.cfg"
run no-log haproxy -db -f "$dir/no-log.cfg"
run nginx nginx -e error.log -p "$dir" -c "$dir/nginx.conf"
XDG_DATA_HOME=$dir XDG_CONFIG_HOME=$dir run caddy caddy run --config "$dir/Caddyfile" --adapter caddyfile
[ ! -x $traefik ] || run traefik $traefik --global.checknewversion=false --providers.file.filename="$dir/traefik.yaml" \
  --accesslog --accesslog.bufferingsize=100 \
  --entrypoints.web.address="127.0.0.1:${port[traefik]}" --entrypoints.tls.address="127.0.0.1:1${port[traefik]}"
for name in "${names[@]}"; do
  for url in "http://plain.test:${port[$name]}/" "https://tls.test:$(tls_port "${port[$name]}")/"; do
    until curl -skf -o "$dir/answer" --connect-to "::127.0.0.1:" "$url"; do
      kill -0 "${pid[$name]}" 2>/dev/null || { cat "$dir/$name.log" >&2; exit 1; }
      sleep 0.1
    done
  done
done

# Hundredths of a second that a program and its workers have used.
cpu() { # PID
  local process
  for process in "$1" $(pgrep -P "$1"); do cat "/proc/$process/stat"; done | awk '{ s += $14 + $15 } END { print s }'
}
# Browsers begin the key exchange with X25519. Some builds of OpenSSL, which the clients use, begin with a slower group.
cat >"$dir/client.cnf" <<END
openssl_conf = all
[all]
ssl_conf = ssl
[ssl]
system_default = groups
[groups]
Groups = X25519:P-256:P-384
END
by_wrk() { # URL HOST HEADER
  OPENSSL_CONF=$dir/client.cnf wrk -t1 -c32 -d"${seconds}s" -H "Host: $2" -H "$3" "$1" |
    awk '/requests in/ { n = $1 } /Socket errors|Non-2xx/ { print > "/dev/stderr" } END { print n + 0 }'
}
by_h2load() { # PORT PATH OPTION...
  local at=$1 path=$2
  shift 2
  OPENSSL_CONF=$dir/client.cnf h2load -t1 --connect-to="127.0.0.1:$at" "$@" "https://tls.test$path" |
    awk '/^requests:/ { n = $8; if ($10 + $12 > 0) print > "/dev/stderr" } END { print n + 0 }'
}
# h2load cannot connect again, so it is started again.
by_new_h2load() { # PORT
  local sum=0 end=$((SECONDS + seconds))
  while [ $SECONDS -lt $end ]; do sum=$((sum + $(by_h2load "$1" / -c32 -n32))); done
  echo $sum
}
ask() { # KIND PORT
  local kept='X-Mode: kept' new='Connection: close' timed=(-D"$seconds" --warm-up-time=0) tls
  tls=$(tls_port "$2")
  case $1 in
  kept) by_wrk "http://127.0.0.1:$2/" plain.test "$kept" ;;
  options) by_wrk "http://127.0.0.1:$2/" options.test "Authorization: Basic $(printf ops:secret | base64)" ;;
  new) by_wrk "http://127.0.0.1:$2/" plain.test "$new" ;;
  large) by_wrk "http://127.0.0.1:$2/large" plain.test "$kept" ;;
  tls-kept) by_wrk "https://127.0.0.1:$tls/" tls.test "$kept" ;;
  tls-new) by_wrk "https://127.0.0.1:$tls/" tls.test "$new" ;;
  tls-large) by_wrk "https://127.0.0.1:$tls/large" tls.test "$kept" ;;
  h2-kept) by_h2load "$tls" / -c32 -m1 "${timed[@]}" ;;
  h2-streams) by_h2load "$tls" / -c8 -m16 "${timed[@]}" ;;
  h2-new) by_new_h2load "$tls" ;;
  h2-large) by_h2load "$tls" /large -c32 -m1 "${timed[@]}" ;;
  *) echo "bench-http: unknown kind $1; one of: ${!says[*]}" >&2; exit 2 ;;
  esac
}
measure() { # KIND NAME: requests per second, and microseconds of CPU time for each
  local used start count
  used=$(cpu "${pid[$2]}") start=$(date +%s%N)
  count=$(ask "$1" "${port[$2]}")
  awk -v n="$count" -v ns="$(($(date +%s%N) - start))" -v cpu="$(($(cpu "${pid[$2]}") - used))" \
    'BEGIN { if (n == 0) exit 1; printf "%.0f %.1f\n", n * 1e9 / ns, cpu * 1e4 / n }'
}
median() { sort -n | awk '{ a[NR] = $1 } END { print a[int((NR + 1) / 2)] }'; }
ratio() { # KIND NAME: the median of what each round had as a part of the other's
  paste -d' ' "$dir/result.$1.routes" "$dir/result.$1.$2" | awk '{ print $1 / $3 }' | median
}

# The first round warms up.
for round in $(seq 0 "$rounds"); do
  for kind in "${kinds[@]}"; do
    for name in "${names[@]}"; do
      measure "$kind" "$name" >>"$dir/result.$([ "$round" -eq 0 ] && echo warm || echo "$kind").$name"
    done
  done
done
# Programs that choose another key exchange differ in new connections for that reason alone.
key_exchange() { # PORT
  OPENSSL_CONF=$dir/client.cnf openssl s_client -connect "127.0.0.1:$(tls_port "$1")" -servername tls.test \
    </dev/null 2>/dev/null | sed -n 's/^Server Temp Key: //p'
}
for name in "${names[@]}"; do printf 'TLS key exchange of %s: %s\n' "$name" "$(key_exchange "${port[$name]}")"; done
printf '%-30s' 'requests/s, CPU us for each'
printf '%17s' "${names[@]}"
printf ' %8s' $(printf '/%s ' "${names[@]:1}")
echo
for kind in "${kinds[@]}"; do
  printf '%-30s' "${says[$kind]}"
  for name in "${names[@]}"; do
    printf '%9d %7.1f' "$(cut -d' ' -f1 "$dir/result.$kind.$name" | median)" "$(cut -d' ' -f2 "$dir/result.$kind.$name" | median)"
  done
  for name in "${names[@]:1}"; do printf ' %8.2f' "$(ratio "$kind" "$name")"; done
  echo
done
