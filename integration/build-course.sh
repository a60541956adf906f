#!/usr/bin/env bash
# The steps of a Docker course about builds: install programs in an image, build from a git repository, make a small
# image in several stages, and deploy a compose file with `build:` to all nodes, without another registry.
#   build-course.sh DIR: a running cluster of lab.sh with three workers
set -euo pipefail

root=$(cd "$(dirname "$0")/.." && pwd)
lab=$root/integration/lab.sh
cluster=$1
# A build needs an agent, so the student works on the first worker.
dir=$cluster/agent1/builds
mkdir -p "$dir"/{whale,served,app,page}
cp "$cluster/admin.json" "$root/.cache/images/debian.tar" "$dir/"

fail() { echo "build course: $*" >&2; exit 1; }
same() { [ "$2" = "$3" ] || fail "$1: \"$2\" and \"$3\" differ"; }
client() { "$lab" run "$cluster" client "$@"; }
on() { # WORKER ARGS...
  ORC_CONTEXT=$dir/admin.json ORC_ENGINE=$cluster/$1/run/engine.sock \
    "$lab" run "$cluster" "$1" "${ORC_BIN:-$root/out/bin}/orc" "${@:2}"
}
await() { # WHAT CMD...
  local deadline=$((SECONDS + 30)) what=$1
  shift
  until "$@" >"$dir/await.log" 2>&1; do
    [ $SECONDS -lt $deadline ] || fail "gave up waiting for $what: $(tail -3 "$dir/await.log")"
    sleep 0.1
  done
}

answers() { [ "$(client curl -sS --max-time 5 "http://10.99.0.$1:8097/")" = "$2" ]; }

servers=()
end() { [ ${#servers[@]} -eq 0 ] || kill "${servers[@]}" 2>/dev/null || true; }
trap end EXIT
serve() { # CMD...
  nsenter --net="/run/netns/$(cat "$cluster/prefix")-client" -- "$@" >>"$dir/servers.log" 2>&1 &
  servers+=($!)
}

on agent1 import "$dir/debian.tar" debian:12 >/dev/null
tar -C "$dir/served" -xf "$root/.cache/images/debian.tar" --strip-components=3 ./srv/packages
serve busybox httpd -f -p 10.99.0.254:8099 -h "$dir/served"
await "the packages" client curl -sf http://10.99.0.254:8099/Packages

cat >"$dir/whale/Dockerfile" <<'END'
FROM debian:12
RUN apt-get -y update && apt-get install -y fortunes cowsay
CMD /usr/games/fortune -a | /usr/games/cowsay
END
on agent1 build -t whale "$dir/whale" || fail "the first build has failed"
on agent1 run --rm whale | tee "$dir/whale.txt" | grep -q '(oo)' || fail "no cow speaks: $(cat "$dir/whale.txt")"

# A quiet build still explains its failure.
printf 'FROM whale\nRUN echo "step $((6 * 7))"; exit 3\n' | on agent1 build -q - 2>"$dir/failed.txt" &&
  fail "a build with a failing step has succeeded"
grep -qx 'step 42' "$dir/failed.txt" || fail "the output of the failed step is missing: $(cat "$dir/failed.txt")"

cp "$(type -P busybox)" "$dir/app/busybox"
cat >"$dir/app/Dockerfile" <<'END'
FROM debian:12 AS files
RUN echo "from a git repository" >/greeting
FROM scratch
COPY --from=files /greeting /greeting
COPY busybox /bin/busybox
CMD ["/bin/busybox", "cat", "/greeting"]
END
git init -q -b main "$dir/app"
git -C "$dir/app" add .
git -C "$dir/app" -c user.name=course -c user.email=course@example.org commit -q -m "Greet"
serve git daemon --listen=10.99.0.254 --port=9418 --export-all --base-path="$dir" "$dir"
await "the repository" client git ls-remote git://10.99.0.254/app
on agent1 build -q -t greeting git://10.99.0.254/app#main >/dev/null || fail "the build from git has failed"
same "the output of the image from git" "from a git repository" "$(on agent1 run --rm greeting)"
on agent1 export "$(on agent1 create greeting)" -o "$dir/greeting.tar"
tar -tf "$dir/greeting.tar" | grep -q '^\(\./\)\?etc/debian_version' && fail "the last stage has files of the first one"

echo one >"$dir/page/index.html"
printf 'FROM debian:12\nCOPY --from=greeting /bin/busybox /bin/busybox\nCOPY index.html /www/\n' >"$dir/page/Dockerfile"
cat >"$dir/page/compose.yaml" <<'END'
name: page
services:
  web:
    build: .
    command: /bin/busybox httpd -f -p 8000 -h /www
    ports: ["8097:8000"]
    deploy: { mode: global, update_config: { order: start-first, parallelism: 0 } }
END
for text in one two; do
  echo $text >"$dir/page/index.html"
  on agent1 apply -f "$dir/page/compose.yaml" || fail "the stack with build: was not deployed"
  # Replicas of the old version can still answer for a moment.
  for node in 11 12 13; do await "the page \"$text\" on node $node" answers $node $text; done
done
on agent1 stack rm page
echo "build course: all images were built and run"
