#!/usr/bin/env bash
# Reboots three emulated workers with systemd in turn, while a client asks the two others all the time. Prints "ok NAME"
# for each reboot, and the counts.
#   reboots.sh KERNEL INITRD DISK KERNEL-FLAGS    called by scripts/testing/test-v2.sh
set -euo pipefail
. tests/cgroup-v2/workers.sh

answers() { (in_lab curl -sf -m 10 -o /dev/null "http://10.99.0.2$1:${2:-8080}/"); } # NUMBER [PORT]

# Writes one line for each request to the workers other than this one.
visit_others() { # NUMBER
  local other port
  while sleep 0.1; do
    for other in 1 2 3; do
      for port in 8080 8081; do
        [ "$other" = "$1" ] || { answers "$other" "$port" && echo good || echo "worker$other:$port has failed"; }
      done
    done
  done
}

start_workers
lab push busybox:1 .cache/images/busybox.tar >/dev/null
apply <<END
name: site
x-web: &web
  image: $registry/busybox:1
  init: true
  command: [sh, -c, "touch /tmp/index.html && exec httpd -f -p 8000 -h /tmp"]
services:
  web: {<<: *web, ports: ["8080:8000"], deploy: {replicas: 3}}
  solo: {<<: *web, ports: ["8081:8000"]}
END
for number in 1 2 3; do await "port of worker$number" answers "$number"; done

for number in 1 2 3; do
  visit_others "$number" >"$dir/visits" &
  visitor=$!
  on_worker "$number" 'systemctl --no-block reboot'
  await "reboot of worker$number" has_rebooted "$number"
  await "return of worker$number" is_ready "$number"
  await "port of worker$number" answers "$number"
  kill "$visitor"
  ! grep failed "$dir/visits" || fail "requests have failed during the reboot of worker$number"
  echo "ok worker$number reboots, and none of $(wc -l <"$dir/visits") requests to the others fails"
done
echo "counts: 3 passed, 0 failed"
