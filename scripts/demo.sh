#!/usr/bin/env bash
# Runs a stack of two services on three servers and three agents, and takes the power from two machines in turn.
# KEEP=1 leaves it running.
set -euo pipefail
cd "$(dirname "$0")/.."
began=$SECONDS
[ "$(id -u)" -eq 0 ] || { echo "demo: containers and network namespaces need root: sudo make demo" >&2; exit 1; }
say() { printf '\n\033[1m[%3d s] %s\033[0m\n' $((SECONDS - began)) "$*"; }
. scripts/sdk.sh
short_lived
. integration/checks.sh

say "Compiling the programs, and making two images from this machine's files (minutes at first, then cached)"
scripts/setup.sh build
{ scripts/setup.sh demo && scripts/images.sh python redis; } &
images=$!
trap 'kill $images 2>/dev/null || true' EXIT
# The analyzers are the work of `make test`.
RunAnalyzers=false scripts/publish.sh --plain
export ORC_BIN=$PWD/out/plain ORC_LAB_OWN_FILES=1 ORC_LAB_PAUSE=0.5
wait $images

dir=${DEMO_DIR:-/tmp/orc-demo}
lab=integration/lab.sh
orc() { $lab orc "$dir" "$@"; }
# Runs orc on the machine of a worker, which stores images.
on_worker() {
  ORC_CONTEXT=admin.json ORC_ENGINE=$dir/agent1/run/engine.sock \
    $lab run "$dir" agent1 env -C "$dir/agent1" "$ORC_BIN/orc" "$@"
}
from_outside() { $lab run "$dir" client curl -sS --max-time 5 "$@"; }
is_healed() { [ "$(orc ps hits | grep ' web\.' | grep -v " $victim " | grep -c ' running ')" -eq 3 ]; }
clean_up() { [ -n "${KEEP:-}" ] || { say "Cleaning up"; $lab down "$dir"; }; }

$lab down "$dir"
trap clean_up EXIT
say "Three servers and three agents join (each has its own network and files)"
$lab up "$dir" 3 3
orc cluster info
orc node ls

say "The first worker gets two images as files"
cp -L "$dir/admin.json" .cache/images/{python,redis}.tar "$dir/agent1/"
on_worker import python.tar python:3
on_worker import redis.tar demo/redis:8

say "orc apply on a laptop without root and agent builds the third one there, and the other workers copy them"
orc node label agent1 orc.build=true
cp -r manifests "$dir/laptop/"
BASE=python:3 REGISTRY=demo orc apply -f manifests/hits/compose.yaml
orc ps

say "Every node answers on the published port"
for node in 11 12 13; do from_outside "http://10.99.0.$node:8080/"; done
for _ in $(seq 20); do from_outside "http://10.99.0.11:8080/" >/dev/null; done
before=$(from_outside http://10.99.0.11:8080/hits)

keeps_redis=$(orc ps hits -o json | tr -d '\n' | sed 's/{ *"id"/\n&/g' | grep '"service": *"redis"' | sed -n 's/.*"node": *"\([^"]*\)".*/\1/p' | head -1)
victim=$(printf 'agent1\nagent2\nagent3\n' | grep -vx "$keeps_redis" | head -1)
say "The machine $victim loses power (redis and its volume are on $keeps_redis)"
lost=$SECONDS
$lab power-off "$dir" "$victim"
await "silence of $victim" eval "orc node ls | grep ' $victim ' | grep -E ' (silent|down) '"
noticed=$SECONDS
await "replacement" is_healed
healed=$SECONDS
orc ps
after=$(from_outside "http://10.99.0.$((10 + ${keeps_redis#agent})):8080/hits")
say "Traffic avoids it after $((noticed - lost)) s, all replicas run again after $((healed - lost)) s;" \
  "$before hits before, $after after: none forgotten"
[ "$after" -ge "$before" ] || { echo "hits were forgotten" >&2; exit 1; }

say "The machine $victim returns, and a standby has a copy of the volume"
$lab heal "$dir" "$victim"
$lab start "$dir" "$victim"
await "return of $victim" eval "orc node ls | grep ' $victim .* ready '"
await "copy" eval "orc volume ls | grep ' [0-2][.0-9]\{0,2\} s behind *\$'"
orc volume ls

say "Now $keeps_redis loses power, with redis and its volume"
page=http://$(<"$dir/$victim/address"):8080 victim=$keeps_redis lost=$SECONDS
$lab power-off "$dir" "$victim"
await "answer" from_outside --fail --max-time 1 "$page/hits"
orc volume ls
from_outside "$page/"
continued=$(from_outside "$page/hits")
say "The standby has taken over after $((SECONDS - lost)) s, and the counter continues from $after to $continued"
[ "$continued" -gt "$after" ] || fail "hits were forgotten"

if [ -n "${KEEP:-}" ]; then
  say "Open the dashboard in a browser on this machine, and accept the cluster's own certificate"
  orc api enable --host 127.0.0.1 >/dev/null
  url=https://$($lab forward "$dir" 10.99.0.1:4603)/
  orc dashboard --url "$url"
  say "Left running. Try:"
  cat <<EOF
  export ORC_BIN=$ORC_BIN DOTNET_ROOT=$DOTNET_ROOT
  $lab orc $dir dashboard --url $url
  $lab orc $dir ps
  $lab orc $dir service scale hits/web 6
  $lab orc $dir logs -f web
  $lab run $dir client curl -s $page/
  $lab start $dir $victim && $lab heal $dir $victim
  $lab down $dir            # when done
EOF
fi
say "Done in $((SECONDS - began)) s"
