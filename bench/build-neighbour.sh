#!/usr/bin/env bash
# Measures the p99 latency of a service, first alone, and then beside a build that takes all the CPU time it can get.
# The build runs four busy loops while a large layer is compressed. Prints the median of both latencies, and the median
# of their ratios. The services are nginx with a small file, and a Flask program that renders a page.
# ROUNDS is the number of rounds. ORC_BIN names a directory with other programs than out/bin.
set -euo pipefail
cd "$(dirname "$0")/.."
[ "$(id -u)" -eq 0 ] || { echo "bench-build-neighbour: root is needed" >&2; exit 1; }
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
scripts/images.sh nginx flask

rounds=${ROUNDS:-9}
dir=${BENCH_DIR:-/var/tmp/orc-bench-neighbour}
lab=integration/lab.sh
bin=$(realpath "${ORC_BIN:-out/bin}")
client() { $lab run "$dir" client "$@"; }
on_worker() {
  HOME=$dir/home ORC_CONTEXT=$dir/admin.json ORC_ENGINE=$dir/agent1/run/engine.sock \
    $lab run "$dir" agent1 "$bin/orc" "$@"
}
$lab down "$dir"
trap '$lab down "$dir"' EXIT
$lab up "$dir" 1 1
mkdir -p "$dir"/{home,spin}

on_worker import .cache/images/nginx.tar nginx:1 >/dev/null
on_worker run -d --name web -p 8095:80 nginx:1 nginx -g 'daemon off;' >/dev/null
on_worker import .cache/images/flask.tar flask:1 >/dev/null
on_worker run -d --name app -p 8096:5000 flask:1 python3 -c '
import flask, logging
logging.getLogger("werkzeug").setLevel(logging.ERROR)
app = flask.Flask("app")
page = app.jinja_env.from_string("{% for n in range(50) %}<li>{{ n }}</li>{% endfor %}")
app.add_url_rule("/", "page", lambda: page.render())
app.run("0.0.0.0")' >/dev/null
declare -A ports=([nginx]=8095 [flask]=8096)
for port in "${ports[@]}"; do
  until client curl -sf "http://10.99.0.11:$port/" >/dev/null; do sleep 0.1; done
done

# Measures the latency with wrk. The client of a real service runs on another machine. So wrk has the normal priority,
# and runs outside the cgroups of containers. Two connections leave a part of the processors free, as on a healthy node.
p99() { # SERVICE; prints microseconds
  client wrk -t1 -c2 -d3s --latency "http://10.99.0.11:${ports[$1]}/" | awk '
    function us(t) { return t ~ /us$/ ? t + 0 : t ~ /ms$/ ? t * 1000 : t * 1000000 } $1 == "99%" { print us($2) }'
}
write_build() { # ROUND
  cat >"$dir/spin/Dockerfile" <<END
FROM nginx:1
RUN head -c 50000000 /dev/urandom >/data; echo $1
RUN for i in 1 2 3 4; do (while :; do :; done) & done; sleep 6
END
}
measure() { # SERVICE ROUND
  local alone beside build
  alone=$(p99 "$1")
  write_build "$1 $2"
  on_worker build -q "$dir/spin" >"$dir/spin.log" 2>&1 &
  build=$!
  sleep 1.5
  beside=$(p99 "$1")
  if ! kill -0 "$build"; then
    echo "bench-build-neighbour: the build has ended too early" >&2
    cat "$dir/spin.log" >&2
    exit 1
  fi
  wait "$build"
  echo "$alone $beside" | tee -a "$dir/$1.latency" >&2
}
median() { sort -n | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] }'; }
column() { cut -d' ' -f"$2" "$dir/$1.latency" | median; }
for service in nginx flask; do
  p99 $service >/dev/null
  for round in $(seq "$rounds"); do measure $service "$round"; done
  echo "$service: p99 $(column $service 1) us alone, $(column $service 2) us beside a build;" \
    "ratio $(awk '{ print $2 / $1 }' "$dir/$service.latency" | median)"
done
