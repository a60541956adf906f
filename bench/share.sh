#!/usr/bin/env bash
# Deploys a new image on one node, and another one of the same size on six nodes. The link of the registry carries
# 100 Mbit/s. Prints both times, and the bytes that left the registry for all nodes.
# Then it updates a service with images that no registry has: first all CHANGED MB are new, and then a file of 5 KB. It
# prints the times, and the bytes that one node received.
# SIZE is the size of the image in MB, RATE the speed of the link in Mbit/s, NODES the number of nodes.
set -euo pipefail
cd "$(dirname "$0")/.."
[ "$(id -u)" -eq 0 ] || { echo "bench-share: root is needed" >&2; exit 1; }
[ -n "${ORC_BIN:-}" ] || scripts/publish.sh
scripts/images.sh busybox

size=${SIZE:-1000}
rate=${RATE:-100}
nodes=${NODES:-6}
changed=${CHANGED:-300}
dir=${BENCH_DIR:-/var/tmp/orc-bench-share}
lab=integration/lab.sh
registry=10.99.0.254:5000
ms() { echo $(($(date +%s%N) / 1000000)); }

# Random data does not compress, so the image has the same size on the wire.
push() { # NAME
  mkdir -p "$dir/root"
  tar -xf .cache/images/busybox.tar -C "$dir/root"
  rm -f "$dir"/root/part*
  for part in $(seq 10); do head -c $((size * 100000)) /dev/urandom >"$dir/root/part$part"; done
  tar -C "$dir/root" -cf "$dir/image.tar" .
  $lab push "$dir" "$1:1" "$dir/image.tar" --cmd sh >/dev/null
  rm -rf "$dir/root" "$dir/image.tar"
}

sent() { $lab run "$dir" client awk '$1 == "sw:" { print $10 }' /proc/net/dev; }

deploy() { # NAME CONSTRAINT [IMAGE]; sets `time` and `bytes`
  cat >"$dir/$1.yaml" <<END
name: $1
services:
  app:
    image: ${3:-$registry/$1:1}
    command: sleep 100000
    stop_grace_period: 0s
    deploy: {mode: global$2}
END
  local start bytes_before
  bytes_before=$(sent)
  start=$(ms)
  $lab orc "$dir" apply -f "$dir/$1.yaml" --settle 0ms --timeout 60m >"$dir/apply.log" 2>&1 ||
    { cat "$dir/apply.log" >&2; exit 1; }
  time=$(($(ms) - start))
  bytes=$(($(sent) - bytes_before))
  [ -n "${3:-}" ] || $lab orc "$dir" stack rm "$1" >/dev/null
}

load() { # NAME; loads $dir/root on agent1
  scripts/tools/archive.sh "$dir/root" "$1" "$dir/image.tar"
  $lab run "$dir" agent1 env ORC_ENGINE="$dir/agent1/run/engine.sock" \
    "${ORC_BIN:-out/bin}/orc" load -i "$dir/image.tar" >/dev/null
  rm "$dir/image.tar"
}

received() { # NODE
  $lab run "$dir" client awk "\$1 == \"p-$1:\" { print \$10 }" /proc/net/dev
}

update() { # TAG WHAT; all nodes get the files of $dir/root as a new version
  load "large:$1"
  local before
  before=$(received agent2)
  deploy large "" "large:$1"
  before=$((($(received agent2) - before) / 1000))
  echo "$2 of $changed MB changed: $((time / 1000)).$((time % 1000 / 100)) s, $before KB to each node"
}

change() {
  mkdir -p "$dir/root"
  tar -xf .cache/images/busybox.tar -C "$dir/root"
  load large:1
  deploy large "" large:1
  head -c "${changed}000000" /dev/urandom >"$dir/root/data"
  update 2 all
  head -c 5000 /dev/urandom >"$dir/root/changed"
  update 3 "5 KB"
}

$lab down "$dir"
trap '$lab down "$dir"' EXIT
$lab up "$dir" 1 "$nodes"
push one
push all
# Only packets from the registry pass this device. Those between nodes do not.
$lab run "$dir" client tc qdisc add dev sw root tbf rate "${rate}mbit" burst 256k latency 50ms
deploy one ", placement: {constraints: [node.hostname == agent1]}"
alone=$time
echo "one node: $((alone / 1000)) s, $((bytes / 1000000)) MB from the registry"
deploy all ""
echo "$nodes nodes: $((time / 1000)) s, $((bytes / 1000000)) MB from the registry"
awk "BEGIN { printf \"ratio of the times: %.2f\n\", $time / $alone }"
change
