#!/usr/bin/env bash
# Makes a cluster of an x86-64 machine and an emulated arm64 machine. It builds and serves a stack, and is upgraded.
#   arm64-cluster.sh DIR 4k|16k
# With pages of 4 KiB, the arm64 machine joins as a worker. With pages of 16 KiB, it is the server.
set -euo pipefail
. "$(dirname "$0")/nspawn.sh"
. "$root/integration/arm64-machine.sh"
orc() { laptop timeout 900 orc "$@"; }
patience=300
declare -A programs=([amd64]=$ORC_BIN [arm64]=${ORC_BIN_ARM64:-$root/out/bin-arm64})

send() { # PATH TYPE FILE
  lab run client curl -sSf -X PUT -H "Content-Type: $2" --data-binary "@$3" -o /dev/null "$1"
}
digest() { echo "sha256:$(sha256sum <"$1" | cut -d' ' -f1)"; } # FILE
describe() { # TYPE FILE
  printf '"mediaType":"application/vnd.oci.image.%s","digest":"%s","size":%s' "$1" "$(digest "$2")" "$(stat -c %s "$2")"
}
send_blob() { # REPOSITORY FILE
  local place
  place=$(lab run client curl -sSf -X POST -w '%header{location}' "$1/blobs/uploads/")
  send "$place&digest=$(digest "$2")" application/octet-stream "$2"
}

# Pushes busybox as "base:both", which is an index, and as "base:amd64" and "base:arm64".
push_base() (
  local base=http://$registry/v2/base architecture entries=()
  mkdir -p "$dir/base/tree"
  cd "$dir/base"
  tar -C tree -xf "$root/.cache/images/busybox.tar"
  for architecture in amd64 arm64; do
    cp "$(unpacked bookworm $architecture busybox-static)/bin/busybox" tree/bin/
    tar -C tree -cf layer .
    printf '{"architecture":"%s","os":"linux","config":{},"rootfs":{"type":"layers","diff_ids":["%s"]}}' \
      $architecture "$(digest layer)" >config
    printf '{"schemaVersion":2,"config":{%s},"layers":[{%s}]}' \
      "$(describe config.v1+json config)" "$(describe layer.v1.tar layer)" >manifest
    send_blob "$base" "$PWD/layer" && send_blob "$base" "$PWD/config"
    send "$base/manifests/$architecture" application/vnd.oci.image.manifest.v1+json "$PWD/manifest"
    entries+=("$(printf '{%s,"platform":{"os":"linux","architecture":"%s"}}' \
      "$(describe manifest.v1+json manifest)" $architecture)")
  done
  printf '{"schemaVersion":2,"manifests":[%s,%s]}' "${entries[@]}" >index
  send "$base/manifests/both" application/vnd.oci.image.index.v1+json "$PWD/index"
)

make_cluster() { # FIRST SECOND
  echo "== each machine gets the packages for its processor"
  PROGRAMS=${programs[arm64]} QUICK=1 PACKAGES=$dir/laptop/packages "$root/scripts/releasing/package.sh" >/dev/null
  orc cluster init "root@10.99.0.$1" --packages packages
  orc node add "root@10.99.0.$2"
  await "two nodes" nodes_are 2
  [ "$(on 9 "dpkg-query -W -f '\${Architecture}' orchestrator")" = arm64 ] || fail "the machine has other packages"
}

write_project() {
  mkdir "$dir/laptop/mixed"
  printf 'FROM %s\nRUN mkdir /www && uname -m >/www/index.html\n' "$registry/base:both" >"$dir/laptop/mixed/Dockerfile"
  cat >"$dir/laptop/mixed/compose.yaml" <<END
services:
  web: {build: ., command: httpd -f -h /www, init: true, ports: ['8080:80'], deploy: {mode: global}}
  old: {image: '$registry/base:amd64', command: sleep 1d, init: true, deploy: {replicas: 2}}
END
}

# Each machine must balance over the replicas of both machines.
serves_both() { # NUMBER
  [ "$(for _ in 1 2 3 4; do lab run client curl -sf -m 20 "http://10.99.0.$1:8080/"; done | sort -u | xargs)" = \
    "aarch64 x86_64" ]
}

deploy() {
  echo "== both machines build and serve one service"
  write_project
  orc apply -f mixed/compose.yaml --timeout 600s
  for number in 1 9; do await "pages of both processors on machine $number" serves_both $number; done
  [ "$(orc ps mixed | grep -c ' old\.[12] .* machine1 .* running')" -eq 2 ] || fail "an amd64 image is on arm64"

  echo "== a replica waits for a node that can run its image"
  echo "services: {lost: {image: '$registry/base:amd64', deploy: {placement: {constraints: [node.hostname == arm]}}}}" \
    >"$dir/laptop/lost.yaml"
  orc apply -f lost.yaml --name lost --detach
  await "reason" eval 'orc why lost.1 | grep linux/amd64'
  cat "$dir/await.log"
  orc stack rm lost --wait
}

# Each program gets one more byte, because equal programs are not replaced.
make_next_release() {
  local architecture program
  openssl ecparam -name prime256v1 -genkey -noout -out "$dir/release.key"
  openssl ec -in "$dir/release.key" -pubout 2>/dev/null >"$dir/laptop/release.pub"
  for architecture in amd64 arm64; do
    for program in orc orcd orc-runtime; do
      { cat "${programs[$architecture]}/$program"; echo; } | install -D /dev/stdin "$dir/next/$architecture/$program"
    done
    SIGNING_KEY=$dir/release.key PROGRAMS=$dir/next/$architecture COMPRESS=fast PACKAGES=$dir/laptop/next \
      "$root/scripts/releasing/package.sh" >/dev/null
  done
}

replicas() { orc ps mixed | awk '/running/ { print $1 }' | sort; }
runs_next() { # NUMBER ARCHITECTURE
  [ "$(on "$1" 'sha256sum </proc/$(systemctl show --value -p MainPID orcd-agent)/exe')" = \
    "$(sha256sum <"$dir/next/$2/orcd")" ] || fail "machine $1 does not run the new program"
}

upgrade() {
  echo "== an upgrade needs the files of both processors, and replaces no replica"
  local before
  before=$(replicas)
  make_next_release
  refused arm64 orc upgrade "next/$(basename "$dir"/laptop/next/*amd64.tar.gz)" --key release.pub
  orc upgrade next --key release.pub --timeout 10m
  runs_next 1 amd64
  runs_next 9 arm64
  [ "$(replicas)" = "$before" ] || fail "the upgrade has replaced a replica"
  for number in 1 9; do await "pages after the upgrade on machine $number" serves_both $number; done
}

lab net 1 0
make_laptop
push_base
start_arm "$2"
make_machine 1
if [ "$2" = 4k ]; then make_cluster 1 9; else make_cluster 9 1; fi
deploy
upgrade
echo "the mixed cluster works"
