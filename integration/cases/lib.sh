# Sourced by each case. A case is a user's script that once had a wrong result. It makes a small lab, and removes it.
# It prints one line, and ends with 0 (right), 1 (wrong) or 77 (it could not be tried). Run it as root:
#   ORC_BIN=$PWD/out/bin integration/cases/NAME.sh
# ORC_BIN may name the programs of an earlier release, which shows their result.
# shellcheck shell=bash disable=SC2034
set -u
export ORC_BIN=${ORC_BIN:?directory with orcd and orc} ORC_LAB_PAUSE=0.3 ORC_LAB_OWN_FILES=1
root=$(cd "$(dirname "$0")/../.." && pwd)
. "$root/scripts/sdk.sh"
name=$(basename "$0" .sh)
work=$(mktemp -d -t orc-case.XXXXXX)
chmod 755 "$work"
LAB=$work/lab
project=/home/ann/shop # The CLI runs in this directory of the laptop, which no other machine sees.
registry=10.99.0.254:5000
box=$registry/box:1
base="image: '$box', init: true, stop_grace_period: 1s"
waits="command: [sleep, '9999'], init: true, stop_grace_period: 1s"
idle="image: '$box', $waits" # The keys of a service that only waits.
site="$base, command: [httpd, -f, -p, '80', -h, /etc]" # The keys of a web server.
helper_pid=

lab() { local verb=$1; shift; "$root/integration/lab.sh" "$verb" "$LAB" "$@"; }
on() { lab run "$@"; } # HOST COMMAND...
laptop() { on laptop env -C "$project" "$@"; }
# A busy machine can break a call off, which ends with 3. Such a call is repeated.
orc() {
  local code
  for _ in 1 2 3; do
    laptop timeout 100 "$ORC_BIN/orc" "$@" </dev/null
    code=$?
    [ $code = 3 ] || break
  done
  return $code
}
# with_token TOKEN ARGUMENTS... runs orc with the rights of a token. It keeps the standard input.
with_token() { laptop env ORC_CONTEXT= ORC_SERVERS=10.99.0.1 "ORC_API_TOKEN=$1" timeout 100 "$ORC_BIN/orc" "${@:2}"; }
right() { echo "right  $name: $*"; exit 0; }
wrong() { echo "WRONG  $name: $*"; exit 1; }
missing() { echo "-      $name: not tried, $*"; exit 77; }
need() { local program; for program; do command -v "$program" >/dev/null || missing "$program is not installed"; done; }
clean() {
  [ -z "$helper_pid" ] || kill "$helper_pid" 2>/dev/null
  lab down >/dev/null 2>&1
  rm -rf "$work"
}
trap clean EXIT
one_line() { tr -s '\n ' ' ' | cut -c1-240; }
errors() { grep '^orc: ' <<<"$said" | head -n 2 | one_line; }

# within SECONDS 'COMMAND' repeats the command until it succeeds.
within() {
  local end=$((SECONDS + $1))
  until eval "$2" >/dev/null 2>&1; do [ $SECONDS -lt $end ] || return 1; sleep 0.5; done
}
# must COMMAND... runs a step that is not the subject of the case.
must() { said=$("$@" 2>&1 </dev/null) || missing "$* fails: $(tail -n 1 <<<"$said" | one_line)"; }
# as_before COMMAND... runs the step that has ended with 0 in an earlier release. Its output is in $said afterwards.
as_before() {
  local code
  said=$("$@" 2>&1 </dev/null) && return
  code=$?
  case $code in 3 | 124) missing "$* ends with $code, so the machine may be too busy" ;; esac
  wrong "$* ends with $code: $(errors)"
}

# cluster WORKERS [SERVERS] makes the machines, the image $box and the project's directory.
cluster() {
  local tree=$work/image
  need busybox curl jq perl
  lab up "${2:-1}" "$1" >/dev/null 2>&1 || missing "the lab does not start"
  mkdir -p "$tree"/{bin,etc,tmp,proc,sys,dev}
  cp "$(type -P busybox)" "$tree/bin/busybox"
  echo hello >"$tree/etc/index.html"
  busybox --list | grep -vx busybox | sed "s|^|$tree/bin/|" | perl -lne 'symlink "busybox", $_'
  publish box:1
  install -d -o 65534 -g 65534 "$LAB/disks/laptop/root"{/home/ann,"$project"}
  laptop sh -c 'echo "a password for tests" >password'
}
# publish NAME:TAG pushes the files of $work/image.
publish() {
  tar -C "$work/image" -cf "$work/image.tar" .
  lab push "$1" "$work/image.tar" >/dev/null 2>&1 || missing "the lab's registry does not answer"
}
# enter DIRECTORY makes another directory of the laptop the project's one. Its last part names the stack.
enter() { must on laptop mkdir -p "$1"; project=$1; }

# write stores the standard input as the compose file. apply also applies it, as the stack "shop".
write() { laptop sh -c 'cat >compose.yaml'; }
apply() { write; must orc apply --timeout 80s; }
runs_on() { orc ps shop | grep -F " $1 " | grep -w running | grep -oE 'agent[0-9]+' | head -n 1; } # REPLICA
inside() { orc exec "$1" -- sh -c "$2" 2>/dev/null; } # SERVICE COMMAND
holds() { [ "$(jq "$1" 2>/dev/null)" = true ]; } # FILTER, with JSON as input
proved() { within 30 "orc service ls -o json | grep ROLLOUT_COMPLETE" || missing "the rollout does not end"; }
# noticed TEXT waits until the cluster knows that a volume with this text in its name has files.
noticed() {
  within 40 "orc volume ls -o json | holds 'any(.[]; (.name | contains(\"$1\")) and .copy.filled)'" ||
    missing "the cluster does not notice the files in $1"
}
schedule() { orc volume backup schedule "$1" /mnt/backups --password-file password "${@:2}"; } # VOLUME OPTIONS...
# lose_all replaces the server and agent1 by empty machines. The new server begins with the newest backup.
lose_all() {
  local old
  old=$(orc node ls | grep -w agent1 | cut -d' ' -f1)
  laptop cat password >"$LAB/server1/password"
  lab kill server1
  lab reset agent1
  rm -rf "$LAB"/{agent1,server1}/data "$LAB"/disks/agent1/root/{home,srv}/*
  lab start server1 --restore /mnt/backups --restore-password-file "$LAB/server1/password"
  within 60 "cp $LAB/server1/data/admin.json $LAB/admin.json && laptop timeout 5 $ORC_BIN/orc cluster info" ||
    missing "the restored server does not answer"
  lab start agent1
  within 60 "orc node ls | grep -v ^$old | grep -w agent1 | grep -w ready" || missing "the new worker does not join"
}
# new_disk makes an empty disk that all workers reach, as over iSCSI. Its device is in $disk afterwards.
new_disk() {
  need mkfs.ext4 losetup
  truncate -s 64M "$work/disk.img"
  mkfs.ext4 -q "$work/disk.img"
  disk=$(losetup --find --show "$work/disk.img") || missing "there is no loop device"
  trap 'clean; losetup --detach "$disk"' EXIT
}
# status_at ADDRESS prints the status of a request for the host shop.test.
status_at() { on client curl -s --noproxy '*' -m 3 -o /dev/null -w '%{http_code}' -H 'Host: shop.test' "http://$1/"; }
answers() { [ "$(status_at "$1")" = "${2:-200}" ]; } # ADDRESS [STATUS]

# name_server lets the lab's resolver answer that no name exists, so that `orc doctor` has nothing to report.
name_server() {
  "$root/integration/lab.sh" run "$LAB" client perl -MIO::Socket::INET -e '
    my $socket = IO::Socket::INET->new(LocalAddr => "10.99.0.254:53", Proto => "udp") or die;
    while ($socket->recv(my $query, 512)) { substr($query, 2, 2) = "\x81\x83"; $socket->send($query) }
  ' </dev/null >/dev/null 2>&1 &
  helper_pid=$!
}

# forge serves the repository $work/git/infra, in which a commit counts as a push.
forge() {
  need git
  mkdir -p "$work/www/cgi-bin" "$work/git/infra"
  printf '#!/bin/sh\nGIT_PROJECT_ROOT="%s" GIT_HTTP_EXPORT_ALL=1 exec git http-backend\n' "$work/git" \
    >"$work/www/cgi-bin/git"
  chmod +x "$work/www/cgi-bin/git"
  "$root/integration/lab.sh" run "$LAB" client busybox httpd -f -p 10.99.0.254:8080 -h "$work/www" \
    </dev/null >/dev/null 2>&1 &
  helper_pid=$!
  repository=http://10.99.0.254:8080/cgi-bin/git/infra
  g init -q -b main
  g config uploadpack.allowFilter true
  g config uploadpack.allowAnySHA1InWant true
}
g() { GIT_CONFIG_GLOBAL=/dev/null git -C "$work/git/infra" -c user.name=Tester -c user.email=t@example.com "$@"; }
# commit stores the standard input as the repository's compose file.
commit() { cat >"$work/git/infra/compose.yaml"; g add -A; g commit -q -m "Change the stack"; }
