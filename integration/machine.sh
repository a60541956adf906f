#!/usr/bin/env bash
# Runs one machine with `orcd dev` for the tests in Orchestrator.Machine and experiments. The machine is a network
# namespace. A second namespace, "outside", stands for the rest of the network.
#
#   machine.sh up DIR                 make both namespaces and a registry with busybox:1, and start orcd dev
#   machine.sh start DIR              start orcd dev (again)
#   machine.sh kill DIR | stop DIR    end orcd by kill -9 or by SIGTERM; its containers continue
#   machine.sh crash DIR              end orcd and all containers at once, as a power loss does; files and mounts stay
#   machine.sh orc DIR ARGS...        run the CLI on the machine
#   machine.sh outside DIR CMD...     run a command in the outside network
#   machine.sh inside DIR CMD...      run a command in the network of the machine
#   machine.sh down DIR               end and remove everything
set -euo pipefail

root=$(cd "$(dirname "$0")/.." && pwd)
bin=${ORC_BIN:-$root/out/bin}
verb=${1:?usage: machine.sh VERB DIR ...; see the head of this file}
dir=${2:?machine.sh $verb: a directory is needed}
shift 2
mkdir -p "$dir"
dir=$(cd "$dir" && pwd)
registry=127.0.0.1:5000

name() { cat "$dir/name"; }
within() { local where=$1; shift; exec nsenter --net="/run/netns/$(name)-$where" -- "$@"; }
run_in() { (within "$@"); }
# The logins of this user are not for tests.
export ORC_ENGINE=$dir/run/engine.sock ORC_CONTEXT=$dir/data/admin.json DOCKER_CONFIG=$dir/docker
unset DOCKER_AUTH_CONFIG

await() { # SECONDS WHAT CMD...
  local deadline=$((SECONDS + $1)) what=$2
  shift 2
  until "$@" >"$dir/await.log" 2>&1; do
    if [ $SECONDS -ge $deadline ]; then
      echo "machine: gave up waiting for $what" >&2
      tail -n 5 "$dir/await.log" "$dir/orcd.log" >&2
      return 1
    fi
    sleep 0.05
  done
}

spawn() { # NAME CMD...
  local file=$1
  shift
  setsid nsenter --net="/run/netns/$(name)-inside" -- "$@" </dev/null >>"$dir/$file.log" 2>&1 &
  echo $! >"$dir/$file.pid"
  disown
}

make_network() {
  [ -z "${ORC_TEST_LABS:-}" ] || printf '%s\t%s\n' "$root/integration/machine.sh" "$dir" >>"$ORC_TEST_LABS"
  echo "om$(od -An -N4 -tx4 /dev/urandom | tr -d ' ')" >"$dir/name"
  ip netns add "$(name)-inside"
  ip netns add "$(name)-outside"
  run_in inside ip link set lo up
  run_in outside ip link set lo up
  run_in inside ip link add eth0 type veth peer name eth0 netns "$(name)-outside"
  run_in inside ip addr add 10.97.0.1/24 dev eth0
  run_in inside ip link set eth0 up
  run_in outside ip addr add 10.97.0.2/24 dev eth0
  run_in outside ip link set eth0 up
}

start_registry() {
  cat >"$dir/registry.yml" <<EOF
version: 0.1
log: {level: warn, accesslog: {disabled: true}}
storage: {filesystem: {rootdirectory: $dir/registry}, delete: {enabled: true}}
http: {addr: $registry}
EOF
  spawn registry docker-registry serve "$dir/registry.yml"
  await 10 "the registry" run_in inside curl -sf "http://$registry/v2/"
  run_in inside "$bin/orc" image import "$root/.cache/images/busybox.tar" "$registry/busybox:1" --cmd sh >/dev/null
}

start() {
  rm -f "$ORC_ENGINE"
  spawn orcd "$bin/orcd" dev --data-dir "$dir/data" --run-dir "$dir/run" --cgroup-parent "$(name)" \
    ${ORC_MACHINE_FLAGS:-}
  await 30 "orcd dev" run_in inside "$bin/orc" container ls
}

gone() { ! kill -0 "$1" 2>/dev/null || [ "$(awk '{print $3}' "/proc/$1/stat" 2>/dev/null)" = Z ]; }
end() { # NAME SIGNAL
  local pid
  pid=$(cat "$dir/$1.pid" 2>/dev/null || true)
  [ -n "$pid" ] || return 0
  kill "-$2" "$pid" 2>/dev/null || true
  await 20 "$1 to end" gone "$pid"
  rm -f "$dir/$1.pid"
}

# Keepers are found by the machine's network namespace, and container processes by its cgroups. The registry is in the
# same namespace, and goes on after a crash of the machine.
processes() {
  ip netns pids "$(name)-inside" 2>/dev/null | grep -vx "$(cat "$dir/registry.pid" 2>/dev/null || echo none)" || true
  find /sys/fs/cgroup -regex ".*/$(name)\(-builds\)?/.*" -name cgroup.procs -exec cat {} + 2>/dev/null || true
}
kill_all() {
  local round pid
  for round in 1 2 3; do
    for pid in $(processes | sort -u); do
      kill -9 "$pid" 2>/dev/null || true
    done
  done
}

down() {
  [ -e "$dir/name" ] || return 0
  end orcd KILL
  end registry KILL
  kill_all
  findmnt -rno TARGET 2>/dev/null | grep -F "$dir/" | sort -r | xargs -rn1 umount -l 2>/dev/null || true
  local round
  for round in $(seq 20); do
    find /sys/fs/cgroup -depth -type d -regex ".*/$(name)\(-builds\)?\(/.*\)?" -exec rmdir {} + 2>/dev/null || true
    [ -n "$(find /sys/fs/cgroup -type d -regex ".*/$(name)\(-builds\)?" -print -quit 2>/dev/null)" ] || break
    sleep 0.1
  done
  ip netns del "$(name)-inside" 2>/dev/null || true
  ip netns del "$(name)-outside" 2>/dev/null || true
  rm -rf "$dir"
}

case $verb in
  up) make_network; start_registry; start ;;
  start) start ;;
  kill) end orcd KILL ;;
  stop) end orcd TERM ;;
  crash) end orcd KILL; kill_all ;;
  orc) within inside "$bin/orc" "$@" ;;
  inside) within inside "$@" ;;
  outside) within outside "$@" ;;
  down) down ;;
  *) echo "machine.sh: unknown verb $verb" >&2; exit 2 ;;
esac
