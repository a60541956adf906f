#!/usr/bin/env bash
# A pipeline makes twenty releases of a Flask application with Redis, each from a new directory. They change the image,
# variables, a secret and the scale, and add, rename and remove services. A proxy in the stack calls the application.
# Right: no release needs --accept, each one serves when its apply ends, and no request fails.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
"$root/scripts/images.sh" flask redis nginx
cluster 2
for image in flask redis nginx; do must lab push $image:1 "$root/.cache/images/$image.tar" --cmd sh; done
code=0 variable=0 secret=0 replicas=1 front=proxy extra=''
release() { # NUMBER
  enter "/home/ann/releases/$1/shop"
  laptop sh -c 'cat >app.py' <<END
import os, flask, redis
app, store = flask.Flask(__name__), redis.Redis(host="db")
@app.get("/")
def page():
    return f"$code {os.environ['COLOR']} {open('/run/secrets/key').read().strip()} {store.incr('hits')}"
app.run(host="0.0.0.0", port=5000)
END
  laptop sh -c "echo $secret >key; printf 'FROM $registry/flask:1\nCOPY app.py /\n' >Dockerfile"
  write <<END
services:
  $front:
    image: $registry/nginx:1
    command: [nginx, -c, /proxy.conf]
    configs: [{ source: proxy, target: /proxy.conf }]
    depends_on: [app]
    x-orc-http: { host: shop.test, port: 80 }
  app:
    build: .
    command: [python3, /app.py]
    environment: { COLOR: '$variable' }
    secrets: [key]
    deploy: { replicas: $replicas }
  db:
    image: $registry/redis:1
    command: [redis-server, --dir, /data, --protected-mode, 'no']
    volumes: ['rows:/data']
  $extra
volumes: { rows: }
secrets: { key: { file: ./key } }
configs:
  proxy:
    content: |
      daemon off; user root; events {}
      http { access_log off; server { listen 80; location / { proxy_pass http://app:5000; } } }
END
  as_before orc apply
}
visit() { on client curl -sSf --noproxy '*' -m 20 -H 'Host: shop.test' http://10.99.0.11/; }
release 0
within 60 visit || missing "the site does not answer"
(while :; do visit >>"$work/answers" 2>>"$work/failed"; echo >>"$work/answers"; sleep 0.1; done) &
helper_pid=$!
for number in $(seq 20); do
  case $((number % 7)) in
    1) code=$number ;;
    2) variable=$number ;;
    3) replicas=$((replicas % 2 + 1)) ;;
    4) [ "$extra" ] && extra='' || extra="mailer: { $idle }" ;;
    5) secret=$number ;;
    6) front=front$number ;;
  esac
  release "$number"
  [[ $(visit) = "$code $variable $secret "* ]] || wrong "release $number has succeeded, but the site says $(visit 2>&1)"
  [ ! -s "$work/failed" ] || wrong "$(wc -l <"$work/failed") requests have failed in release $number"
done
right "all $(wc -l <"$work/answers") requests were answered"
