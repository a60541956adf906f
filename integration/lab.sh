#!/usr/bin/env bash
# Runs a cluster of real programs for the demo, the integration tests and experiments. Each host is a network namespace
# on this machine. The hosts are connected by a bridge in another namespace, where the CLI and the image registry run.
# Nothing is reachable from outside.
#
#   lab.sh up DIR [SERVERS] [AGENTS]     make the hosts, start all programs, wait until all are members (default: 3 3)
#   lab.sh net DIR [SERVERS] [AGENTS]    make only the hosts and the registry
#   lab.sh start DIR HOST FLAGS...       start the program of server1, agent2, ... (again)
#   lab.sh restart DIR HOST              end its orcd by SIGTERM, and start the installed one with the same flags
#   lab.sh kill DIR HOST                 kill -9 its orcd; its containers continue
#   lab.sh stop DIR HOST                 end its orcd by SIGTERM
#   lab.sh shut-down DIR HOST            stop its orcd as systemd does at a shutdown, and then lose the power
#   lab.sh power-off DIR HOST            lose orcd, containers and network at once
#   lab.sh blackout DIR                  lose the power of all hosts at once; only their disks remain
#   lab.sh reset DIR HOST                do the same to one host
#   lab.sh new-servers DIR FLAGS...      make three more hosts, and start a cluster on them; the first gets the flags
#   lab.sh cut DIR HOST | heal DIR HOST  disconnect its network, and connect it again
#   lab.sh link DIR HOST SETTING...      give its cable faults: rtt=MS, loss=PERCENT in each direction, the rates
#                                        up=KBIT and down=KBIT (0: any), and drop=MS, which loses all for this time
#   lab.sh orc DIR ARGS...               run the CLI outside the hosts
#   lab.sh run DIR HOST|laptop CMD...    run a command on a host, or as the user of the CLI
#   lab.sh run DIR client CMD...         run a command as root in the network of the CLI, with this machine's files
#   lab.sh push DIR NAME TAR ARGS...     import a root file system into the lab's registry as NAME
#   lab.sh forward DIR ADDRESS:PORT      offer a port of the lab on this machine's 127.0.0.1, and print that address
#   lab.sh pid DIR HOST                  print the pid of its orcd
#   lab.sh save-logs DIR TARGET          copy the logs of all programs into a directory
#   lab.sh down DIR                      end and remove everything
# With ORC_LAB_OWN_FILES=1 at `up` or `net`, the machines share no disk. Each sees only DIR/NAME of this machine's
# files, and the servers also see DIR/backups as /mnt/backups. The CLI runs on "laptop", without root or an agent.
# ORC_LAB_FLAGS and ORC_LAB_SERVER_FLAGS have more flags for each orcd, or for each server.
# With ORC_LAB_OWN_PROGRAMS=1, each host has its own copy of the programs, so that `orc upgrade` can replace them.
# With ORC_LAB_SOPS=1, all machines have the sops of `scripts/conda.sh git`. gitea.sh adds a forge to a lab.
# All machines have the runsc of scripts/runsc.sh, if that has run.
# ORC_LAB_PAUSE is the number of seconds between two checks of a condition.
set -euo pipefail

root=$(cd "$(dirname "$0")/.." && pwd)
bin=${ORC_BIN:-$root/out/bin}
[[ $bin = /* ]] || bin=$PWD/$bin
verb=${1:?usage: lab.sh VERB DIR ...; see the head of this file}
dir=${2:?lab.sh $verb: a directory is needed}
shift 2
mkdir -p "$dir"
dir=$(cd "$dir" && pwd)
registry=10.99.0.254:5000
user=65534
sops=
[ -z "${ORC_LAB_SOPS:-}" ] || sops=$(realpath -qe "$root/.cache/go-sops/bin") || true
runsc=$(realpath -qe "$root/.cache/runsc") || true
PATH+=${sops:+:$sops}${runsc:+:$runsc}

prefix() { cat "$dir/prefix"; }
netns() { echo "/run/netns/$(prefix)-$1"; }
within() { local host=$1; shift; nsenter --net="$(netns "$host")" -- "$@"; }
has_own_files() { [ -d "$dir/disks" ]; }

# Sets `entry` to the words that run a command on a machine.
find_entry() { # HOST|laptop|client
  entry=(nsenter "--net=$(netns "${1/laptop/client}")")
  if [ "$1" = client ] || ! has_own_files; then
    [ "$1" != laptop ] || entry+=(env "ORC_CONTEXT=$dir/admin.json")
    return
  fi
  entry+=(--target "$(<"$dir/disks/$1/pid")" --mount --uts)
  if [ "$1" = laptop ]; then
    entry+=(--setuid "$user" --setgid "$user"
      env -C "$dir/laptop" -u ORC_ENGINE -u TMPDIR "HOME=$dir/laptop" "ORC_CONTEXT=$dir/laptop/admin.json")
  else
    entry+=(env -u TMPDIR HOME=/root)
  fi
}
on() { find_entry "$1"; "${entry[@]}" "${@:2}"; } # MACHINE CMD...
orc() { on laptop "$bin/orc" "$@"; }
# Runs orc for calls that are repeated until they succeed. ORC_CLI names another orc for them, because an orc that is
# not compiled ahead of time needs half a second of CPU time for each call.
ask() { on laptop "${ORC_CLI:-$bin/orc}" "$@"; }
pidfile() { echo "$dir/$1/pid"; }
pid_of() { cat "$(pidfile "$1")" 2>/dev/null || true; }
hosts() { find "$dir" -mindepth 2 -maxdepth 2 -name address -printf '%h\n' | xargs -rn1 basename | sort; }

# serverN has the address 10.99.0.N, and agentN has 10.99.0.(10+N). The IPv6 address is fd99:: with the same number.
address() { case $1 in server*) echo "10.99.0.${1#server}" ;; agent*) echo "10.99.0.$((10 + ${1#agent}))" ;; esac; }
# A host keeps its MAC address through a reset, because the others remember the old one for half a minute.
mac_of() { printf '02:99:00:00:00:%02x' "${1##*.}"; } # ADDRESS

# Repeats a command until it succeeds. After the time limit, it prints the end of the last output.
await() { # WHAT CMD...
  local deadline=$((SECONDS + 60)) what=$1
  shift
  until "$@" >"$dir/await.log" 2>&1; do
    if [ $SECONDS -ge $deadline ]; then
      echo "lab: gave up waiting for $what" >&2
      tail -5 "$dir/await.log" >&2
      return 1
    fi
    # A long pause must not extend the time limit.
    if [ $((deadline - SECONDS)) -gt 1 ]; then sleep "${ORC_LAB_PAUSE:-0.05}"; else sleep 0.05; fi
  done
}

make_network() { # SERVERS AGENTS
  [ -z "${ORC_TEST_LABS:-}" ] || printf '%s\t%s\n' "$root/integration/lab.sh" "$dir" >>"$ORC_TEST_LABS"
  echo "ol$(od -An -N4 -tx4 /dev/urandom | tr -d ' ')" >"$dir/prefix"
  ip netns add "$(prefix)-client"
  within client ip link add sw address "$(mac_of 10.99.0.254)" type bridge
  within client ip link set lo up
  within client ip link set sw up
  within client ip addr add 10.99.0.254/24 dev sw
  within client ip addr add fd99::254/64 dev sw nodad
  start_registry
  [ -z "${ORC_LAB_OWN_FILES:-}" ] || make_laptop
  local host
  for host in $(seq -f 'server%g' 1 "$1") $(seq -f 'agent%g' 1 "$2"); do make_host "$host"; done
}

make_laptop() {
  mkdir "$dir/disks" "$dir/backups"
  install -d -o $user -g $user "$dir/laptop"
  install -m 600 -o $user -g $user /dev/null "$dir/laptop/admin.json"
  ln -s laptop/admin.json "$dir/admin.json"
  mount_disk laptop
}

mount_disk() { # HOST|laptop
  local disk=$dir/disks/$1 mounts=("rw:$dir/$1") programs
  for programs in "$bin" "$(dirname "${ORC_CLI:-$bin/orc}")" "${DOTNET_ROOT:-/usr}" "${sops:-/usr}" "${runsc:-/usr}"; do
    [[ $programs/ = /usr/* ]] || mounts+=("ro:$programs")
  done
  [[ $1 != server* ]] || mounts+=("rw:$dir/backups:/mnt/backups")
  mkdir -p "$disk"
  setsid unshare --mount --uts "$root/integration/own-files.sh" "$1" "$disk" "${mounts[@]}" \
    </dev/null >>"$dir/$1/log" 2>&1 9>&- &
  echo $! >"$disk/pid"
  disown
  await "the disk of $1" test -e "/proc/$!/root/run/booted-$!"
}
unmount_disk() { kill_orcd "disks/$1" KILL; }

make_host() {
  local host=$1
  mkdir -p "$dir/$host"
  address "$host" >"$dir/$host/address"
  [ -z "${ORC_LAB_OWN_PROGRAMS:-}" ] || install_programs "$host"
  ! has_own_files || mount_disk "$host"
  ip netns add "$(prefix)-$host"
  within client ip link add "p-$host" type veth \
    peer name eth0 address "$(mac_of "$(address "$host")")" netns "$(prefix)-$host"
  within client ip link set "p-$host" master sw up
  within "$host" ip link set lo up
  within "$host" ip addr add "$(address "$host")/24" dev eth0
  within "$host" ip addr add "fd99::$(address "$host" | cut -d. -f4)/64" dev eth0 nodad
  within "$host" ip link set eth0 up
  within "$host" ip route add default via 10.99.0.254
}

# Gives a host its own directory of programs. The files are hard links, so hosts share them until an upgrade.
install_programs() { # HOST
  [ -d "$dir/programs" ] || { mkdir "$dir/programs"; cp -L "$bin"/{orc,orcd,orc-runtime} "$dir/programs/"; }
  cp -rl "$dir/programs" "$dir/$1/bin"
  # A host may not see this script, but the registry does.
  printf '#!/bin/sh\nexec nsenter --mount --target %s "%s" restart "%s" "%s"\n' \
    "$(pid_of registry)" "$root/integration/lab.sh" "$dir" "$1" >"$dir/$1/restart"
  chmod +x "$dir/$1/restart"
}

start_registry() {
  mkdir -p "$dir/registry"
  cat >"$dir/registry/config.yml" <<EOF
version: 0.1
log: {level: warn}
storage: {filesystem: {rootdirectory: $dir/registry/data}, delete: {enabled: true}}
http: {addr: $registry}
EOF
  spawn registry client docker-registry serve "$dir/registry/config.yml"
  await "the registry" within client curl -sf "http://$registry/v2/"
}

# Starts a program in a new session, so that Ctrl-C in the user's terminal does not end it.
spawn() { # NAME HOST CMD...
  local name=$1 host=$2
  shift 2
  printf '%s\0' "$@" >"$dir/$name/command"
  find_entry "$host"
  setsid "${entry[@]}" "$@" </dev/null >>"$dir/$name/log" 2>&1 9>&- &
  echo $! >"$(pidfile "$name")"
  disown
}

restart() { # HOST
  local command=()
  mapfile -d '' command <"$dir/$1/command"
  kill_orcd "$1" TERM
  spawn "$1" "$1" "${command[@]}"
}

# The agent asks systemctl whether its machine shuts down, so it must first restart with a stand-in on its path.
shut_down() { # HOST
  local command=() sessions
  has_own_files || { echo "lab: shut-down needs ORC_LAB_OWN_FILES=1" >&2; return 2; }
  mapfile -d '' command <"$dir/$1/command"
  on "$1" sh -ec "mkdir -p /run/systemd/system $dir/$1/systemd; cd $dir/$1/systemd
    printf '#!/bin/sh\necho stopping\n' >systemctl; chmod +x systemctl"
  kill_orcd "$1" TERM
  sessions=$(count_sessions "$1")
  spawn "$1" "$1" env "PATH=$dir/$1/systemd:$PATH" "${command[@]}"
  printf '%s\0' "${command[@]}" >"$dir/$1/command"
  await "$1 to connect" has_more_sessions "$1" "$sessions"
  kill_orcd "$1" TERM
  power_off "$1"
}
count_sessions() { grep -c 'connected to the cluster' "$dir/$1/log"; }
has_more_sessions() { [ "$(count_sessions "$1")" -gt "$2" ]; }

start() {
  local host=$1 join=() settings=() programs=$bin
  shift
  read -ra settings <<<"${ORC_LAB_FLAGS:-}$(case $host in server*) echo " ${ORC_LAB_SERVER_FLAGS:-}" ;; esac)"
  case $host in
    "server$(first_server)") ;;
    server*)
      [ -e "$dir/$host/data/joined" ] || join=(--join "10.99.0.$(first_server):4600" --token "$(token server)")
      ;;
    agent*)
      join=(--join "$(seq -s, -f '10.99.0.%g:4600' "$(first_server)" "$(last_server)")"
        --token "${agent_token:-$(token agent)}" --run-dir "$dir/$host/run" --cgroup-parent "$(prefix)-$host")
      ;;
  esac
  if [ -d "$dir/$host/bin" ]; then
    programs=$dir/$host/bin
    settings+=(--restart-program "$dir/$host/restart")
  fi
  spawn "$host" "$host" "$programs/orcd" "${host%%[0-9]*}" --data-dir "$dir/$host/data" --hostname "$host" \
    --advertise "$(address "$host")" --insecure-registry "$registry" "${join[@]}" "${settings[@]}" "$@"
}

token() { ask cluster info --tokens -o json | sed -n "s/.*\"${1}Token\": *\"\([^\"]*\)\".*/\1/p"; }
servers_are() { [ "$(ask cluster info -o json | grep -c '"raftAddress"')" -eq "$1" ]; }
nodes_ready_are() { [ "$(ask node ls -o json | grep -c 'NODE_READY')" -eq "$1" ]; }

first_server() { cat "$dir/first-server" 2>/dev/null || echo 1; }
last_server() { ls "$dir"/server*/address | wc -l; }

start_servers() { # FLAGS of the first server...
  local first host count=1
  first=server$(first_server)
  start "$first" "$@"
  await "$first's cluster" test -s "$dir/$first/data/admin.json"
  cp "$dir/$first/data/admin.json" "$dir/admin.json"
  await "$first to answer" servers_are 1
  touch "$dir/$first/data/joined"
  for host in $(seq -f 'server%g' $(($(first_server) + 1)) "$(last_server)"); do
    start "$host"
    await "$host to join" servers_are $((++count))
    touch "$dir/$host/data/joined"
  done
  [ "$count" -eq 1 ] || orc cluster context refresh >/dev/null 2>&1 || true
}

new_servers() { # FLAGS...
  local first=$(($(last_server) + 1)) host
  echo $first >"$dir/first-server"
  for host in $(seq -f 'server%g' $first $((first + 2))); do make_host "$host"; done
  start_servers "$@"
}

up() { # SERVERS AGENTS
  local agents=$2 host agent_token
  make_network "$1" "$agents"
  start_servers
  agent_token=$(token agent)
  for host in $(seq -f 'agent%g' 1 "$agents"); do start "$host"; done
  await "$agents ready nodes" nodes_ready_are "$agents"
}

kill_orcd() { # HOST SIGNAL
  local pid
  pid=$(pid_of "$1")
  [ -n "$pid" ] && kill "-$2" "$pid" 2>/dev/null || return 0
  await "$1 to end" gone "$pid"
  rm -f "$(pidfile "$1")"
}
gone() { ! kill -0 "$1" 2>/dev/null || [ "$(awk '{print $3}' "/proc/$1/stat" 2>/dev/null)" = Z ]; }

# The keeper is found by the host's directory in its command line, and container processes by the host's cgroups.
kill_containers() {
  local host=$1 parent round
  parent=$(prefix)-$host
  for round in 1 2 3; do
    pkill -9 -f -- "$dir/$host/" || true
    find /sys/fs/cgroup -regex ".*/$parent\(-builds\)?/.*" -name cgroup.procs -exec cat {} + 2>/dev/null |
      sort -u | xargs -r kill -9 2>/dev/null || true
  done
}

power_off() {
  cut_cable "$1" 2>/dev/null || true
  kill_orcd "$1" KILL
  kill_containers "$1"
}

cut_cable() { within client ip link set "p-$1" down; }
heal_cable() { within client ip link set "p-$1" up; }

# The host's cable ends at a bridge of its own, and the program carries the frames from there to all others.
start_link() { # HOST
  local program=$root/integration/Orchestrator.Link/bin/Release/net10.0/Orchestrator.Link
  [ -x "$program" ] || { echo "lab: first run: dotnet build -c Release integration/Orchestrator.Link" >&2; exit 1; }
  mkdir "$dir/link-$1"
  mkfifo "$dir/link-$1/settings"
  spawn "link-$1" client nice -n -10 "$program" "n-$1" "h-$1" "$dir/link-$1/settings"
  await "the link of $1" within client ip link show "h-$1"
  within client ip link add "b-$1" up type bridge
  within client ip link set "n-$1" master sw up
  within client ip link set "h-$1" master "b-$1" up
}

set_link() { # HOST SETTING...
  local setting
  for setting in "${@:2}"; do
    [[ $setting =~ ^(rtt|loss|up|down|drop)=[0-9]+(\.[0-9]+)?$ ]] ||
      { echo "lab.sh link: unknown setting $setting; see the head of this file" >&2; exit 2; }
  done
  [ -d "$dir/link-$1" ] || start_link "$1"
  within client ip link set "p-$1" master "b-$1"
  echo "${*:2}" >"$dir/link-$1/settings"
}

clean_host() {
  local host=$1 round
  power_off "$host"
  findmnt -rno TARGET 2>/dev/null | grep -F "$dir/$host/" | sort -r | xargs -rn1 umount -l 2>/dev/null || true
  for round in $(seq 20); do
    find /sys/fs/cgroup -depth -type d -regex ".*/$(prefix)-$host\(-builds\)?\(/.*\)?" -exec rmdir {} + \
      2>/dev/null || true
    [ -n "$(find /sys/fs/cgroup -type d -regex ".*/$(prefix)-$host\(-builds\)?" -print -quit 2>/dev/null)" ] || break
    sleep 0.1
  done
  unmount_disk "$host"
  ip netns del "$(prefix)-$host" 2>/dev/null || true
}

# Simulates a power failure of all hosts. All processes end at the same moment. Then each host is in the state of a
# machine that has just started: without networks, mounts, firewall rules, and files in /run.
blackout() {
  local host
  {
    for host in $(hosts); do
      pid_of "$host"
      pgrep -f -- "$dir/$host/" || true
      find /sys/fs/cgroup -path "*/$(prefix)-$host/*" -name cgroup.procs -exec cat {} + 2>/dev/null || true
    done
  } | sort -u | xargs -r kill -9 2>/dev/null || true
  for host in $(hosts); do reset_host "$host"; done
}

reset_host() { # HOST
  clean_host "$1"
  # The kernel removes the host's end of the cable only some time after the network namespace.
  within client ip link del "p-$1" 2>/dev/null || true
  rm -rf "${dir:?}/$1/run" "$(pidfile "$1")"
  make_host "$1"
}

save_logs() { # TARGET
  local log
  mkdir -p "$1"
  for log in "$dir"/*/log; do cp "$log" "$1/$(basename "$(dirname "$log")").log"; done
  on laptop timeout 10 "$bin/orc" ps --all >"$1/replicas.txt" 2>&1 || true
}

forward() { # ADDRESS:PORT
  kill_orcd forwarder TERM
  mkdir -p "$(dirname "$(pidfile forwarder)")"
  TARGET=TCP:$1 setsid socat TCP4-LISTEN:0,bind=127.0.0.1,fork \
    "SYSTEM:exec ip netns exec $(prefix)-client socat - \$TARGET" </dev/null >/dev/null 2>&1 &
  echo $! >"$(pidfile forwarder)"
  await "the forwarder" listens_at $!
  listens_at $!
}
listens_at() { ss -Hltnp | awk "/pid=$1,/ { print \$4 }" | grep .; } # PID

down() {
  [ -e "$dir/prefix" ] || { rmdir --ignore-fail-on-non-empty "$dir"; return; }
  local host
  for host in $(hosts); do clean_host "$host"; kill_orcd "link-$host" KILL; done
  kill_orcd forwarder TERM
  kill_orcd registry KILL
  kill_orcd gitea KILL
  unmount_disk laptop
  ip netns del "$(prefix)-client" 2>/dev/null || true
  rm -rf "$dir"
}

case $verb in
  up) up "${1:-3}" "${2:-3}" ;;
  net) make_network "${1:-3}" "${2:-3}" ;;
  start) start "$@" ;;
  restart) restart "$1" ;;
  kill) kill_orcd "$1" KILL ;;
  stop) kill_orcd "$1" TERM ;;
  power-off) power_off "$1" ;;
  shut-down) shut_down "$1" ;;
  blackout) blackout ;;
  reset) reset_host "$1" ;;
  new-servers) new_servers "$@" ;;
  forward) forward "$1" ;;
  cut) cut_cable "$1" ;;
  heal) heal_cable "$1" ;;
  link) set_link "$@" ;;
  orc) orc "$@" ;;
  run) find_entry "$1"; exec "${entry[@]}" "${@:2}" ;;
  push) within client "$bin/orc" image import "$2" "$registry/$1" --insecure-registry "$registry" "${@:3}" ;;
  pid) pid_of "$1" ;;
  save-logs) save_logs "$1" ;;
  down) down ;;
  *) echo "lab.sh: unknown verb $verb" >&2; exit 2 ;;
esac
