#!/usr/bin/env bash
# Saves and restores a counting container. The machine of machine.sh in DIR is up, and has criu on its PATH.
#   checkpoint.sh DIR
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
dir=${1:?usage: checkpoint.sh DIR}
. "$root/integration/checks.sh"
image=127.0.0.1:5000/busybox:1
orc() { "$root/integration/machine.sh" orc "$dir" "$@"; }
trap 'orc rm -f -v counter counter-tty >/dev/null 2>&1 || true' EXIT

count() { orc container logs counter | wc -l; }
has_passed() { [ "$(count)" -gt "$1" ]; }
counts_on() { await "further count" has_passed $(($(count) + 1)); }
state_is() { [ "$(orc inspect -f "{{.State.$2}}" "$1")" = "$3" ] || fail "$2 of $1 is not $3"; }
confinement() {
  orc exec counter sh -c 'grep -E "^(Uid|Cap|Seccomp|NoNewPrivs)" /proc/1/status; cat /proc/1/cgroup
    cut -d" " -f5,6 /proc/1/mountinfo | sort; cat /proc/sys/net/core/somaxconn'
}

orc run -d --name counter --restart always -m 64m --sysctl net.core.somaxconn=77 -v /data --tmpfs /www \
  --init -p 18037:8080 $image \
  sh -c 'trap "exit 7" TERM; echo kept >/www/file; i=0; while :; do echo $((i += 1)) >/dev/stdout; sleep 0.1; done'
counts_on
before=$(confinement)
orc checkpoint create --leave-running counter early
counts_on
refused "already" orc checkpoint create counter early
refused "is invalid" orc checkpoint create counter ../up
refused "stop it first" orc start --checkpoint early counter

for name in first second; do
  orc checkpoint create counter $name
  state_is counter Status exited
  orc start --checkpoint $name counter
  counts_on
done
orc container logs counter | awk '$0 != NR { exit 1 }' || fail "the count has a gap, or has begun anew"
diff <(echo "$before") <(confinement) || fail "the restored process has other rights or mounts"
orc exec -d counter httpd -f -p 8080 -h /www
await "file from the tmpfs" "$root/integration/machine.sh" outside "$dir" curl -sfm 2 http://10.97.0.1:18037/file
orc stop counter
state_is counter ExitCode 7

refused "does not run" orc checkpoint create counter late
orc checkpoint rm counter first
refused "has no checkpoint" orc start --checkpoint first counter
[ "$(orc checkpoint ls counter | awk 'NR > 1 { print $1 }' | xargs)" = "early second" ] || fail "the list is wrong"
rm "$dir/data/containers/$(orc inspect -f '{{.Id}}' counter)/checkpoints/second/pstree.img"
refused "cannot be restored" orc start --checkpoint second counter
orc start --checkpoint early counter
counts_on

orc run -d -t --name counter-tty $image sleep 600
refused "has a terminal" orc checkpoint create counter-tty first
orc exec counter-tty true
echo "checkpoint: ok"
