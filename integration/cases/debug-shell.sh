#!/usr/bin/env bash
# An image has no shell, and its program is not root. Another service crashes at each start.
# Right: `orc debug` shows the processes, the port and the files of the first, and starts a copy of the second.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
export ORC_LAB_FLAGS="--registry-mirror docker.io=http://$registry"
cluster 2
publish library/busybox:1.37
find "$work/image/bin" -type l ! -name httpd ! -name false -delete
echo "only in the replica" >"$work/image/etc/index.html"
publish bare:1
write <<END
services:
  web:
    { image: "$registry/bare:1", command: [httpd, -f, -p, '8080', -h, /etc], user: "1000:1000", stop_grace_period: 1s,
      environment: { SLOT: "{{.Task.Slot}}" }, deploy: { replicas: 3 } }
  broken: { $base, command: ["false"], environment: { MODE: real }, volumes: ["data:/data"] }
  bare: { image: "$registry/bare:1", command: ["false"], environment: { MODE: bare } }
volumes: { data: }
END
must orc apply --detach
within 60 '[ "$(orc ps shop | grep -c "web.* running")" = 3 ]' || missing "the replicas do not run"
examine='pidof httpd; wget -qO- localhost:8080; cat /proc/1/root/etc/index.html; grep -ao "SLOT=." /proc/1/environ'
seen() { "$@" -- sh -c "$examine" 2>"$work/said" </dev/null | tr '\n' ,; }
expect() { [ "$1" = "$2" ] || wrong "$3 prints $1, and says $(one_line <"$work/said")"; }
for slot in 1 2 3; do
  expect "$(seen orc debug web.$slot)" "1,only in the replica,only in the replica,SLOT=$slot," "the shell of web.$slot"
done
shell=$(orc token create helper --role shop=viewer+shell 2>/dev/null) || missing "no token can be made"
expect "$(seen with_token "$shell" debug --image "$box" web)" "1,only in the replica,only in the replica,SLOT=1," \
  "the shell of a viewer"
said=$(echo 'echo "se""cret"; exit 7' | with_token "$shell" debug web 2>"$work/said")
expect "$? $said" "7 secret" "a script on the input"
[ -z "$(orc logs --grep secret 2>/dev/null)" ] || wrong "the output of a shell is in the logs"
deployer=$(orc token create deployer --role shop=deployer+logs 2>/dev/null)
with_token "$deployer" debug web true </dev/null 2>&1 | grep -q 'denied' || wrong "a shell needs no right"

within 30 "orc ps shop -a -o json | holds 'map(select(.failuresInRow > 1).service) | unique | length == 2'"
expect "$(orc debug broken -- sh -c 'echo $MODE; ls -d /data' 2>"$work/said" | tr '\n' ,)" "real,/data," "the copy"
expect "$(orc debug bare -- sh -c 'echo $MODE' 2>"$work/said")" bare "the copy of an image without a shell"

laptop timeout -s KILL 6 "$ORC_BIN/orc" debug web sleep 999 </dev/null >/dev/null 2>&1
within 20 '! orc ps shop | grep -E "debug@.* running"' || wrong "a shell outlives its client"
[ "$(orc ps shop -a | grep -c 'web\.')" = 3 ] || wrong "a replica was replaced: $(orc ps shop -a | one_line)"
right "a shell joins each replica without one, and a crashing service gets a copy"
