# forms.sh sources this file. It makes one lab, in which a user types Compose's commands. Run it as root.
#   ORC_BIN   the directory with orc, orcd and orc-runtime
#   COMPOSE   the words that the user types (default: "orc compose"); "docker compose" is the oracle
#   ENGINE    cluster: a laptop without root, one server and two workers that share no disk (the default for orc)
#             dockerd: root on one machine with Debian 13's Docker Engine (the default for docker)
# The preparation uses other commands, and the checks read the services' pages. So each form is judged alone.
# shellcheck shell=bash disable=SC2034
set -u
export ORC_BIN=${ORC_BIN:?directory with orcd and orc} ORC_LAB_PAUSE=0.3 ORC_LAB_OWN_FILES=1
root=$(cd "$(dirname "$0")/../.." && pwd)
. "$root/scripts/sdk.sh"
COMPOSE=${COMPOSE:-orc compose}
case $COMPOSE in docker*) ENGINE=${ENGINE:-dockerd} ;; *) ENGINE=${ENGINE:-cluster} ;; esac
name=$(basename "$0" .sh)
work=$(mktemp -d -t orc-case.XXXXXX)
chmod 755 "$work"
LAB=$work/lab out=$work/out err=$work/err
project=/home/ann/shop registry=10.99.0.254:5000 tools=$LAB/agent1/docker
tried=0 passed=0

lab() { local verb=$1; shift; "$root/integration/lab.sh" "$verb" "$LAB" "$@"; }
missing() { echo "-      $name: not tried, $*"; exit 77; }
one_line() { tr -s '\n ' ' ' | cut -c1-200; }
clean() {
  cd /
  # Docker's shims have no path of the lab in their command lines, so the lab would not find them.
  [ "$ENGINE" != dockerd ] || ip netns pids "$(cat "$LAB/prefix")-agent1" | xargs -r kill -9
  lab down
  rm -rf "$work"
} >/dev/null 2>&1
trap clean EXIT

# user COMMAND... runs in the project's directory, on the user's machine. $tool is the word for "docker" there.
if [ "$ENGINE" = cluster ]; then
  tool=orc
  user() { lab run laptop env -C "$project" "PATH=$ORC_BIN:$PATH" "COMPOSE=$COMPOSE" timeout -k 5 90 "$@"; }
else
  tool=docker socket=/run/docker.sock
  user() {
    lab run agent1 env -C "$project" "PATH=$tools/bin:$PATH" "COMPOSE=$COMPOSE" "DOCKER_HOST=unix://$socket" \
      "DOCKER_CONFIG=$tools" DOCKER_CLI_HINTS=false COMPOSE_MENU=false timeout -k 5 90 "$@"
  }
fi
put() { user sh -c 'mkdir -p "$(dirname "$0")" && cat >"$0"' "$1"; } # FILE, from the standard input

# within SECONDS 'COMMAND' repeats the command until it succeeds.
within() {
  local end=$((SECONDS + $1))
  until eval "$2" >/dev/null 2>&1; do [ $SECONDS -lt $end ] || return 1; sleep 0.5; done
}

# publish RELEASE [NAME] moves the tag app:1, or NAME, to an image with this number in /release.
# Its program "serve NAME" answers on port 80 with the release, $COLOR and a number for this start.
publish() {
  local tree=$work/image
  if [ ! -d "$tree" ]; then
    mkdir -p "$tree"/{bin,etc,tmp,proc,sys,dev}
    chmod 1777 "$tree/tmp"
    cp "$(type -P busybox)" "$tree/bin/busybox"
    busybox --list | grep -vx busybox | sed "s|^|$tree/bin/|" | perl -lne 'symlink "busybox", $_'
    cat >"$tree/bin/serve" <<'END'
#!/bin/sh
mkdir -p /tmp/www && cd /tmp/www && ln -sfn /data data && ln -sfn /files files
cp /release release; echo "${COLOR:-}" >color; cat /proc/sys/kernel/random/uuid >start
sleep "${DELAY:-0}"; echo "$1 begins"; echo "$1 is ready"
exec httpd -f -p 80
END
    chmod +x "$tree/bin/serve"
  fi
  echo "$1" >"$tree/release"
  tar -C "$tree" -cf "$work/image.tar" . && lab push "${2:-app:1}" "$work/image.tar" >/dev/null 2>&1
}

start_lab() {
  local peer
  command -v busybox >/dev/null || missing "busybox is not installed"
  case $ENGINE in cluster) lab up 1 2 ;; dockerd) lab net 1 1 ;; *) false ;; esac \
    >/dev/null 2>&1 || missing "the lab does not start"
  publish 1 || missing "the lab's registry does not answer"
  [ "$ENGINE" != cluster ] || { install -d -o 65534 -g 65534 "$LAB/disks/laptop/root$project"; return; }
  peer=$("$root/scripts/docker-peer.sh") || missing "Docker is not available"
  mkdir "$tools"
  cp -r "$peer"/{bin,cli-plugins} "$tools/"
  cp "$root/.cache/docker-compose/bin/docker-compose" "$tools/bin/" || missing "scripts/conda.sh has not run"
  echo '{}' >"$tools/daemon.json"
  lab run agent1 mkdir -p "$project"
  lab run agent1 env "PATH=$tools/bin:$PATH" bash -c "ln -s /run /var/run
    mount --make-rshared /; setsid dockerd --config-file $tools/daemon.json --insecure-registry $registry \
      --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent /$(<"$LAB/prefix")-agent1-builds \
      </dev/null &>$tools/log &"
  within 60 'user docker info' || missing "Docker's socket does not answer"
}

# These three do not use $COMPOSE.
deploy() {
  if [ $tool = orc ]; then user orc apply --yes; else user docker compose up -d --remove-orphans --pull always; fi
}
wipe() {
  if [ $tool = orc ]; then
    user orc stack rm --wait shop other && within 20 'user orc volume rm -f shop_data other_data' &&
      user orc volume prune --cluster --force
  else
    user sh -c 'docker ps -aq | xargs -r docker rm -f; docker volume ls -q | xargs -r docker volume rm'
  fi
}
replicas() { # SERVICE [STACK]
  if [ $tool = orc ]; then
    user orc ps "${2:-shop}" | grep -E " $1\.[0-9]+ " | grep -cw running
  else
    user docker ps --format '{{.Names}}' | grep -cE "^${2:-shop}-$1-[0-9]+$"
  fi
}

# The steps of a trial. Each one ends the trial if it does not hold.
fail() { echo "$*" >"$work/why"; exit 1; }
complaint() { grep -v '^ ' "$err" | tail -n 1; }
read -ra words <<<"$COMPOSE"
# Debian's Compose lacks some forms, and the newest one cannot build with Debian's Buildx.
use_newest() { [ $tool = orc ] || words=(docker-compose); }
try() { user "${words[@]}" "$@" >"$out" 2>"$err"; } # It leaves the output in the files $out and $err.
c() { try "$@" || fail "\`$*\` ends with $?: $(complaint)"; }
ends_with() { try "${@:2}"; [ $? = "$1" ] || fail "\`${*:2}\` does not end with $1: $(complaint)"; }
refuses() { ! try "$@" || fail "\`$*\` ends with 0"; }
prints() { [ "$(<"$out")" = "$1" ] || fail "it prints \"$(head -c 80 "$out" | tr -cd '[:print:]\n')\", not \"$1\""; }
holds() { eval "$1" >/dev/null 2>&1 || fail "$2"; } # 'COMMAND' COMPLAINT
page() { lab run client curl -sfm 2 "http://10.99.0.11:${ports[$1]}/$2"; } # SERVICE PATH
shows() { # SERVICE PATH TEXT
  within 30 "[ \"\$(page $1 $2)\" = '$3' ]" || fail "$1 shows \"$(page "$1" "$2")\" as $2, not \"$3\""
}
serves() { local one; for one; do within 30 "page $one start" || fail "$one does not serve"; done; }
is_off() { # SERVICE... A command that stops something returns only after its end.
  local one
  for one; do [ "$(replicas "$one")" = 0 ] && ! page "$one" start >/dev/null || fail "$one runs"; done
}
has() { within 30 "[ \$(replicas $1) = $2 ]" || fail "$1 has $(replicas "$1") replicas, not $2"; } # SERVICE NUMBER
declare -A ports=([web]=8080 [db]=8081 [worker]=1) starts=()
note() { local one; for one; do serves "$one"; starts[$one]=$(page "$one" start); done; }
is_same() { local one; for one; do [ "$(page "$one" start)" = "${starts[$one]}" ] || fail "$one was touched"; done; }
is_new() { within 30 "page $1 start | grep -v '${starts[$1]}'" || fail "$1 was not started anew"; }

# judge TITLE 'STEPS' runs one trial, and prints one line.
judge() {
  tried=$((tried + 1))
  : >"$work/why"
  if (eval "$2"; true) </dev/null; then
    passed=$((passed + 1))
    echo "  right  $1"
  else
    echo "  WRONG  $1: $(one_line <"$work/why")"
  fi
}
verdict() { # NOUN
  [ $tried -gt 0 ] || missing "the pattern matches nothing"
  [ $passed = $tried ] && echo -n "right " || echo -n "WRONG "
  echo " $name: $passed of $tried $1 are right with \`$COMPOSE\` ($ENGINE)"
  [ $passed = $tried ]
}
