#!/usr/bin/env bash
# Twelve services without reservations fill 2.5 GB on workers with 0.7, 1.4 and 2.4 GB. Then the middle one is lost.
# Right: the kernel kills nothing, and `orc why` shows the measured size.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 3
number=0
for memory in 700 1400 2400; do
  lab stop agent$((++number))
  lab start agent$number --memory ${memory}M --reserve-memory 1M
done
within 30 "orc node ls -o json | holds 'all(.description.reservedMemoryBytes | tonumber == 1048576)'" ||
  missing "the workers do not get their sizes"
file() {
  local number=0 size
  echo services:
  for size in 300 200 170 200 300 170 200 170 300 200 170 200; do
    echo "  s$((++number)): { $base, command: [sh, -c, 'dd if=/dev/zero bs=${size}M count=1 | sleep 9999'] }"
  done
}
# The kernel kills dd, and the replica runs on without it.
filled() { for number in $(seq 12); do inside shop/s$number 'pidof dd'; done | wc -l; }
is_measured() { for number in $(seq 12); do orc why shop/s$number.1 | grep 'measured peak' || return; done; }
apply < <(file)
within 40 is_measured
before=$(filled)

lab power-off agent2
within 90 '[ "$(orc ps shop | grep -v agent2 | grep -cw running)" = 12 ]' || wrong "the replicas do not run again"
sleep 8
[ "$before $(filled)" = "12 12" ] || wrong "$before programs have their memory at first, and $(filled) after the loss"
is_measured >/dev/null || wrong "a size is unknown: $(orc why shop/s1.1 | one_line)"
right "twelve services keep their memory on workers of different sizes, also after the loss of one"
