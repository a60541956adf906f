#!/usr/bin/env bash
# Measures sources with a real Gitea, on a cluster of one server and one worker.
# First, the time from the end of `git push` until the changed line answers, with a webhook and a build.
# Then, the CPU time that idle sources add to the daemons and all their children. The forge's own time is left out.
# ROUNDS, SOURCES and IDLE_SECONDS change the sizes. ORC_BIN names a directory with other programs than out/bin.
set -euo pipefail
cd "$(dirname "$0")/.."
[ "$(id -u)" -eq 0 ] || { echo "bench-git: root is needed" >&2; exit 1; }
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
scripts/images.sh busybox
scripts/conda.sh git

# The idle time has two whole periods of polling.
rounds=${ROUNDS:-9} sources=${SOURCES:-100} idle=${IDLE_SECONDS:-360}
dir=${BENCH_DIR:-/var/tmp/orc-bench-git}
lab() { integration/lab.sh "$1" "$dir" "${@:2}"; }
gitea() { integration/gitea.sh "$1" "$dir" "${@:2}"; }
ms() { echo $(($(date +%s%N) / 1000000)); }

add_source() { # NAME OPTION...
  gitea deploy-key shop "$(lab orc git add ssh://git@10.99.0.254:2222/ann/shop.git --name "$@" -o json \
    --token-file "$dir/laptop/gitea.token" --forge-url http://10.99.0.254:3000 --allow-http |
    jq -r .source.keys.deployKey)"
  lab orc git sync "$1" >"$dir/sync.log" 2>&1 || { cat "$dir/sync.log" >&2; exit 1; }
}

await() { # WHAT PAUSE CMD...
  local deadline=$((SECONDS + 120))
  until "${@:3}"; do
    [ $SECONDS -lt $deadline ] || { echo "bench-git: gave up waiting for $1" >&2; exit 1; }
    sleep "$2"
  done
}
answers() { [ "$("${client[@]}" curl -s --max-time 1 --noproxy '*' http://10.99.0.11:8096/)" = "$1" ]; } # TEXT
is_green() { [[ $(gitea statuses shop "$1") = *" success "* ]]; } # COMMIT

# A process counts the time of its children once they have ended.
ticks() {
  awk '{ sum += $14 + $15 + $16 + $17 } END { print sum }' /proc/{"$(lab pid server1)","$(lab pid agent1)"}/stat
}
idle_percent() { # SECONDS
  local before
  before=$(ticks)
  sleep "$1"
  awk "BEGIN { printf \"%.2f\", 100 * ($(ticks) - $before) / $(getconf CLK_TCK) / $1 }"
}

lab down
trap 'lab down' EXIT
lab up 1 1
client=(nsenter "--net=/run/netns/$(cat "$dir/prefix")-client" --)
lab push busybox:1 .cache/images/busybox.tar --cmd sh >/dev/null
lab orc api enable >/dev/null
gitea up
gitea repo shop
clone=$dir/laptop/shop
mkdir "$clone"/{app,idle}
printf 'FROM 10.99.0.254:5000/busybox:1\nCOPY page /www/index.html\nCMD httpd -f -p 80 -h /www\n' \
  >"$clone/app/Dockerfile"
echo 'services: {web: {build: ., ports: ["8096:80"], stop_signal: SIGKILL}}' >"$clone/app/compose.yaml"
echo 'services: {web: {image: "10.99.0.254:5000/busybox:1", deploy: {replicas: 0}}}' >"$clone/idle/compose.yaml"
echo first >"$clone/app/page"
gitea push shop first >/dev/null
add_source app --directory app --stack app
webhook=$(lab orc git webhook app -o json)
gitea webhook shop "https://10.99.0.1:4603$(jq -r .webhookPath <<<"$webhook")" "$(jq -r .webhookSecret <<<"$webhook")"

for round in $(seq "$rounds"); do
  echo "version $round" >"$clone/app/page"
  commit=$(gitea push shop "version $round")
  start=$(ms)
  await "version $round" 0.02 answers "version $round"
  echo $(($(ms) - start)) >>"$dir/live"
  await "the status of version $round" 0.5 is_green "$commit"
done
sort -n "$dir/live" | awk '{ v[NR] = $1 } END {
  print "a pushed line is live after " v[int((NR + 1) / 2)] " ms (median of " NR "; at most " v[NR] " ms; goal: 5 s)"
}'

# The stacks stay when their sources are removed, so both measurements have the same state.
lab orc git rm app --force >/dev/null
for number in $(seq "$sources"); do add_source "idle$number" --directory idle --stack "idle$number"; done
sleep 10
with=$(idle_percent "$idle")
for number in $(seq "$sources"); do lab orc git rm "idle$number" --force >/dev/null; done
sleep 10
without=$(idle_percent $((idle / 3)))
echo "$sources idle sources over SSH cost $(awk "BEGIN { printf \"%.2f\", $with - $without }") % of a core" \
  "($with % with them, $without % without; goal: 1 % for 100)"
