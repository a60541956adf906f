#!/usr/bin/env bash
# Cuts the power of an emulated machine, first as the standby of PostgreSQL and then as its owner. A killed agent would
# not show a missing flush, because the kernel keeps the pages. Prints "ok NAME" for each case, and the counts.
#   standby.sh KERNEL INITRD DISK KERNEL-FLAGS    called by scripts/testing/test-v2.sh
set -euo pipefail
kernel=$1 initrd=$2 disk=$3 flags=$4
dir=$(mktemp -d) machine='' passed=0 max_loss=60 patience=300 PGHOST=10.99.0.11,10.99.0.20
. integration/standby/common.sh
. integration/standby/database.sh
trap '[ $? = 0 ] || tail -8 "$dir/console"; stop_writers; cut_power; lab down' EXIT

ok() { echo "ok $*"; passed=$((passed + 1)); }
cut_power() { [ -z "$machine" ] || { kill -9 "$machine"; wait "$machine" || true; } 2>/dev/null; machine=; }
boot() {
  nsenter "--net=/run/netns/$(<"$dir/prefix")-client" -- qemu-system-x86_64 -accel tcg,thread=multi -cpu qemu64 \
    -m 2000 -smp 2 -nodefaults -no-user-config -display none -no-reboot -kernel "$kernel" -initrd "$initrd" \
    -append "console=ttyS0 quiet panic=-1 $flags" -serial "file:$dir/console" \
    -drive "file=$disk,if=virtio,format=raw,cache=unsafe" -drive "file=$dir/token,if=virtio,format=raw" \
    -netdev tap,id=net,ifname=guest,script=no,downscript=no -device virtio-net-pci,netdev=net,romfile= </dev/null &
  machine=$!
  await "guest" mentions " guest +ready " orc node ls
}
boot_again() { await "loss of the guest" mentions " guest +down " orc node ls && boot; }
check_loss() {
  await_rows
  count_loss
  [ "$lost_ms" -le $((max_loss * 1000)) ] || fail "$lost_ms ms were lost"
  check_database
}

ORC_LAB_SERVER_FLAGS="--node-down-after 15s" lab up 1 1
lab run client sh -c 'ip tuntap add guest mode tap && ip link set guest master sw up'
(umask 077; orc cluster info --tokens -o json | jq -r .agentToken >"$dir/token")
truncate -s 512 "$dir/token"
# The time in which the guest boots counts as possible loss. The checks allow less real loss.
deploy_database bank "{max_loss: ${patience}s}" 5432
client pgbench -iq 2>/dev/null
boot
await_copy bank_data
start_writers
await_rows
confirmed=$(tail -1 "$dir/acknowledged")
await_copy bank_data
cut_power
lab power-off agent1
export PGHOST=10.99.0.20
boot_again
grep -q "unflushed data: none" "$dir/console" || fail "the guest has kept data that was not flushed"
ok "a power cut loses data that was not flushed"
await "failover" has_left bank_data agent1
await "database" sql 'select 1'
expect "the last confirmed row" 1 "$(sql "select count(*) from written where at = $confirmed")"
power_on agent1
check_loss
ok "a standby has its confirmed copy after a power cut ($lost_ms ms lost)"

# This time the standby stays up, so the policy needs no room for a boot.
deploy_database bank "{max_loss: ${max_loss}s}" 5432
await_copy bank_data
await_rows
cut_power
last=$(tail -1 "$dir/acknowledged")
export PGHOST=10.99.0.11
await "failover" has_left bank_data guest
check_loss
ok "the database continues after a power cut of its owner ($lost_ms ms lost)"

stop_writers
boot_again
await "unsent snapshot" mentions "-unsent +[0-9]+ [a-z]+ +guest" orc volume history bank_data
orc volume restore bank_data --at "$(orc volume history bank_data | awk '/-unsent .*guest/ { print $1 }')" --stop
await "database" sql 'select 1'
expect "the last acknowledged row" 1 "$(sql "select count(*) from written where at = $last")"
check_database
ok "the owner's pool has each acknowledged row after the power cut"
echo "counts: $passed passed, 0 failed"
