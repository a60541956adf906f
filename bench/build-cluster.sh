#!/usr/bin/env bash
# Changes one line of a Python app in a 300 MB image, on a client without an agent. Prints the time from `orc apply`
# until the new version answers on three workers. Also prints how many bytes the node that builds sends meanwhile.
# ROUNDS is the number of rounds. ORC_BIN names a directory with other programs than out/bin.
set -euo pipefail
cd "$(dirname "$0")/.."
[ "$(id -u)" -eq 0 ] || { echo "bench-build-cluster: root is needed" >&2; exit 1; }
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
scripts/images.sh flask

rounds=${ROUNDS:-9}
dir=${BENCH_DIR:-/var/tmp/orc-bench-builds}
lab=integration/lab.sh
bin=$(realpath "${ORC_BIN:-out/bin}")
client() { $lab run "$dir" client "$@"; }
on_worker() { ORC_ENGINE=$dir/agent1/run/engine.sock $lab run "$dir" agent1 "$bin/orc" "$@"; }
on_client() { HOME=$dir/home ORC_CONTEXT=$dir/admin.json ORC_ENGINE=$dir/none client "$bin/orc" "$@"; }
median() { sort -n | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] }'; }
sent() { client awk '$1 == "p-agent1:" { print $2 }' /proc/net/dev; }

$lab down "$dir"
trap '$lab down "$dir"' EXIT
$lab up "$dir" 1 3
mkdir -p "$dir"/{home,app}

head -c 130000000 /dev/urandom >"$dir/app/data"
on_worker import .cache/images/flask.tar flask:1 >/dev/null
printf 'FROM flask:1\nCOPY data /data\nCOPY app.py /app/\nCMD ["python3", "/app/app.py"]\n' >"$dir/app/Dockerfile"
cat >"$dir/app/compose.yaml" <<'END'
name: app
services:
  web:
    build: .
    ports: ["8096:5000"]
    stop_grace_period: 0s
    deploy: {mode: global, update_config: {order: start-first, parallelism: 0}}
END
write_app() { # TEXT
  cat >"$dir/app/app.py" <<END
from http.server import BaseHTTPRequestHandler, HTTPServer
class Page(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"$1")
    def log_message(self, *args):
        pass
HTTPServer(("", 5000), Page).serve_forever()
END
}
# A node can pass a request to any replica, so each replica must have answered with the new text.
answers() { # TEXT
  local node round
  for round in 1 2 3; do
    for node in 11 12 13; do
      [ "$(client curl -s --max-time 1 "http://10.99.0.$node:8096/")" = "$1" ] || return 1
    done
  done
}
for round in $(seq 0 "$rounds"); do
  write_app "version $round"
  before=$(sent) start=$(date +%s%N)
  on_client apply -f "$dir/app/compose.yaml" --build-node agent1 --settle 0ms >"$dir/apply.log" 2>&1 ||
    { cat "$dir/apply.log" >&2; exit 1; }
  until answers "version $round"; do sleep 0.02; done
  [ "$round" -eq 0 ] && continue
  echo $((($(date +%s%N) - start) / 1000000)) >>"$dir/redeploy"
  echo $((($(sent) - before) / 1000)) >>"$dir/sent"
done
echo "redeploy: $(median <"$dir/redeploy") ms until the new version answers on three nodes," \
  "$(median <"$dir/sent") KB sent"
