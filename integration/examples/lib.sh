# Sourced by the test of each example in manifests/. The test takes the real application through its life, on one
# server and three workers that share no disk. It needs root, and the images that the part `examples` makes:
#   ORC_BIN=$PWD/out/bin integration/examples/NAME.sh DIRECTORY [STEP...]
# With steps, only those run, and the lab stays up for further ones. The step `begin` makes it, and `end` removes it.
#
# A test sets $holder to the replica with its data, and defines these functions:
#   offer_images   pushes the images into the lab's registry
#   set_up         does what a user does after the first apply
#   add NAME       stores something through the application
#   has NAME       succeeds if the application returns it
# shellcheck shell=bash disable=SC2034,SC2154
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
dir=${1:?a directory for the lab is needed}
chosen=("${@:2}")
export ORC_BIN=${ORC_BIN:-$root/out/bin} ORC_LAB_PAUSE=0.3 ORC_LAB_OWN_FILES=1
. "$root/scripts/sdk.sh"
. "$root/integration/checks.sh"
stack=$(basename "$0" .sh)
images=$root/.cache/images
outside=10.99.0.254
registry=$outside:5000
workers=(agent1 agent2 agent3)
password=a-long-password-for-tests
variables=("REGISTRY=$registry")
patience=240

orc() { lab run laptop env -C "$dir/laptop/$stack" "${variables[@]}" timeout 420 "$ORC_BIN/orc" "$@" </dev/null; }
web() { lab run client curl -fsS --noproxy '*' --max-time 60 "$@"; }
address_of() { cat "$dir/$1/address"; } # HOST
node_of() { orc ps "$stack" | grep -F " $1 " | grep -w running | grep -oE 'agent[0-9]+' | head -n 1; } # REPLICA
# Stores the standard input as a further compose file, with changes that a test makes to its example.
override() { cat >"$dir/laptop/$stack/test-$1.yaml"; } # NAME
apply() { # OPTIONS...
  local files
  mapfile -t files < <(find "$dir/laptop/$stack" -name 'test-*.yaml' -printf '-f\n%f\n')
  orc apply -f compose.yaml "${files[@]}" "$@"
}
is_up() { apply --timeout 20s; }

# Starts a program beside the cluster, which runs until the lab ends.
start_peer() { # NAME CMD...
  "$root/integration/lab.sh" run "$dir" client "${@:2}" </dev/null >>"$dir/$1.log" 2>&1 &
  echo $! >>"$dir/peers"
}

# Pushes a cached root file system together with the files of a directory.
push_with() { # NAME:TAG ROOT DIRECTORY OPTIONS...
  cp "$images/$2.tar" "$dir/image.tar"
  tar -C "$3" --owner=0 --group=0 -rf "$dir/image.tar" .
  lab push "$1" "$dir/image.tar" "${@:4}"
  rm "$dir/image.tar"
}

keep() { add "$1" && echo "$1" >>"$dir/kept" || fail "the application does not take $1"; } # NAME
has_all() {
  local name
  for name in $(<"$dir/kept"); do has "$name" || { echo "$name is missing"; return 1; }; done
}
recovers() { # EVENT
  await "stack after the $1" is_up
  await "content after the $1" has_all
  keep "after-$1"
}

is_ready() { orc node ls | grep -w "$1" | grep -w ready; } # NODE
boot() { # HOST
  lab reset "$1"
  lab start "$1"
  [[ $1 = server* ]] || await "return of $1" is_ready "$1"
}

begin() {
  lab up 1 ${#workers[@]}
  cp -r "$root/manifests/$stack" "$dir/laptop/"
  echo "$password" >"$dir/laptop/password"
  chown -R 65534:65534 "$dir/laptop"
  offer_images
}

first_apply() {
  apply
  set_up
  keep first
}

running() { orc ps "$stack" -o json | jq -r ".[] | select(.observed.state == \"RUNNING\") | .$1"; } # FIELD
update() {
  local before
  before=$(running id | grep .)
  running service | jq -Rn '{services: [{(inputs): {environment: {RELEASE: "2"}}}] | add}' | override release
  apply
  ! running id | grep -xF "$before" || fail "the update has left a replica"
  recovers update
}

drain() {
  local node
  node=$(node_of "$holder")
  orc node drain "$node" --wait --yes
  recovers drain
  [ "$(node_of "$holder")" != "$node" ] || fail "$holder is still on $node"
  orc node activate "$node"
}

power_cut() {
  local node
  node=$(node_of "$holder")
  lab power-off "$node"
  await "loss of $node" eval "! is_ready $node"
  boot "$node"
  recovers power-cut
}

# The server is away for longer than a replica's usual lease and grace period.
server_reboot() {
  local back=$((SECONDS + 40))
  lab power-off server1
  while [ $SECONDS -lt $back ]; do has first || fail "the application has stopped without the server"; sleep 1; done
  keep without-server
  boot server1
  recovers server-reboot
}

back_up() { orc cluster backup schedule /mnt/backups --all --password-file ../password; }
restore() {
  back_up
  add too-late
  has too-late || fail "the application has not stored too-late"
  orc cluster restore "$stack" --replace --yes
  await "content after the restore" has_all
  ! has too-late || fail "the restore has kept what came after the backup"
  recovers restore
}

end() {
  [ ! -e "$dir/peers" ] || xargs kill <"$dir/peers" || true
  lab down
}

end_with_state() {
  local status=$?
  set +e
  [ $status = 0 ] || { orc ps --all; orc logs "$stack" --tail 20; } >&2
  end
  exit $status
}

live() { # STEP...
  local step began
  if [ ${#chosen[@]} = 0 ]; then
    chosen=(begin "$@")
    trap end_with_state EXIT
  fi
  for step in "${chosen[@]}"; do
    began=$SECONDS
    "$step" >&2
    echo "$stack: $step took $((SECONDS - began)) s"
  done
  echo "$stack: all steps have passed"
}
