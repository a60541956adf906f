#!/usr/bin/env bash
# Pauses a whole machine from outside, which none of its clocks shows: what must not run twice stands still until a
# server has confirmed it. A server and a second agent run in network namespaces here; the guest reaches them through
# qemu's own network, from one of these namespaces. Prints "ok NAME" or "not ok NAME", and a last line with the counts.
#   paused.sh KERNEL INITRD DISK    called by scripts/testing/test-v2.sh
# FENCE=SECONDS gives a guest on a busy machine more time to reach its server again.
set -euo pipefail
kernel=$1 initrd=$2 disk=$3
# Of its own: nobody else may remove it before the cluster has ended.
dir=$(mktemp -d)
passed=0 failed=0 seen=0 machine= fence=${FENCE:-12}
console=$dir/console

lab() { integration/lab.sh "$1" "$dir/lab" "${@:2}"; }
end() {
  exec 8>&-
  [ -z "$machine" ] || { kill "$machine" && wait "$machine"; } 2>/dev/null || true
  lab down
  rm -rf "$dir"
}

check() { # NAME CMD...
  local name=$1
  shift
  if "$@"; then
    echo "ok $name"
    passed=$((passed + 1))
  else
    echo "not ok $name; the guest's console ends with:"
    tail -5 "$console"
    failed=$((failed + 1))
  fi
}

# Waits for a line on the guest's console, after the one that was found before.
says() { # SECONDS LINE
  local deadline=$((SECONDS + $1)) found
  until found=$(tail -n "+$((seen + 1))" "$console" | tr -d '\r' | grep -nxm 1 "$2"); do
    [ $SECONDS -lt $deadline ] || return 1
    sleep 0.05
  done
  seen=$((seen + ${found%%:*}))
}

await() { # SECONDS CMD...
  local deadline=$((SECONDS + $1))
  shift
  until "$@"; do
    [ $SECONDS -lt $deadline ] || return 1
    sleep 0.5
  done
}

boot() {
  mkfifo "$dir/monitor"
  exec 8<>"$dir/monitor"
  nsenter "--net=/run/netns/$(cat "$dir/lab/prefix")-client" -- timeout --kill-after=10 600 \
    qemu-system-x86_64 -accel tcg,thread=multi -cpu max -m 1500 -smp 2 -nodefaults -no-user-config -display none \
    -no-reboot -kernel "$kernel" -initrd "$initrd" -append "console=ttyS0 quiet panic=-1" \
    -drive "file=$disk,if=virtio,format=raw" -drive "file=$dir/token,if=virtio,format=raw" \
    -netdev user,id=net -device virtio-net-pci,netdev=net,romfile= \
    -serial "file:$console" -monitor stdio <"$dir/monitor" >"$dir/monitor.log" 2>&1 8>&- &
  machine=$!
}
machine_is() { echo "$1" >&8; } # stop|cont

is_ready() { lab orc node ls | grep -q " guest .* ready "; }
runs_on() { lab orc ps vm | grep -q " $1 .* running "; }

trap end EXIT
lab up 1 1
lab push busybox:1 .cache/images/busybox.tar >/dev/null
lab orc node drain agent1 >/dev/null
# The guest sees it as a small disk.
(umask 077; lab orc cluster info --tokens -o json | sed -n 's/.*"agentToken": *"\([^"]*\)".*/\1/p' >"$dir/token")
truncate -s 512 "$dir/token"
boot
check "an agent in an emulated machine joins" await 240 is_ready
cat >"$dir/compose.yaml" <<END
name: vm
services:
  db:
    image: 10.99.0.254:5000/busybox:1
    command: ["sh", "-c", "while true; do echo written; sleep 0.2; done"]
    stop_grace_period: ${fence}s
    x-orc-identity: stable
    x-orc-fence-after: ${fence}s
END
lab orc apply -f "$dir/compose.yaml" >"$dir/apply.log" 2>&1 || cat "$dir/apply.log"
check "it runs a container that must not run twice" says 60 "db: running"
lab orc node activate agent1 >/dev/null

# Longer than x-orc-fence-after, and too short for the servers to replace anything.
machine_is stop
sleep $((fence + 1))
machine_is cont
# The guest is too slow to see it frozen for a second, so the agent's log has to tell.
check "after a pause the agent freezes the container" says 20 ".*this machine was paused.*"
check "until a server has answered" says 20 ".*a server has answered.*"
check "and the servers have replaced nothing" runs_on guest

machine_is stop
check "after a longer pause there is a successor" await $((2 * fence + 30)) runs_on agent1
machine_is cont
resumed=$(date +%s%N)
check "beside which the old container does not run on" says 20 "db: none"
echo "it was gone $((($(date +%s%N) - resumed) / 1000000)) ms after the machine went on"
echo "counts: $passed passed, $failed failed"
