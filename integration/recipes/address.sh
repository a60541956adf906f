#!/usr/bin/env bash
# Runs manifests/address with Debian's keepalived. See lib.sh.
# shellcheck source=integration/recipes/lib.sh
. "$(dirname "$0")/lib.sh"
floating=10.99.0.100
variables+=("BASE=$registry/debian:13")

offer_images() { offer_debian; }

holders() { # NODE...
  local node
  for node; do ! lab run "$node" ip -o address | grep -F " $floating/" >/dev/null || echo "$node"; done
}
is_served_by_one_of() { [ "$(holders "$@" | wc -l)" = 1 ] && answers 200 $floating; } # NODE...
others_than() { printf '%s\n' "${workers[@]}" | grep -vx "$1"; } # NODE
has_left() { # NODE
  local others
  mapfile -t others < <(others_than "$1")
  is_served_by_one_of "${others[@]}"
}

deploy() {
  apply_site 3
  block address sh 1 | sed "s/192.168.1.50/$floating/" | type_in
  await "answer at the floating address" is_served_by_one_of "${workers[@]}"
}

drain() {
  local node
  node=$(holders "${workers[@]}")
  orc node drain "$node" --wait
  await "move after the drain" has_left "$node"
  [ -z "$(holders "$node")" ] || fail "the drained node has kept the address"
  orc node activate "$node"
}

stopped_agent() {
  local node
  node=$(holders "${workers[@]}")
  lab stop "$node"
  await "move after the stop of the agent" has_left "$node"
  [ -z "$(holders "$node")" ] || fail "the node without an agent has kept the address"
  lab start "$node"
  await "return of $node" is_ready "$node"
}

power_cut() {
  local node
  node=$(holders "${workers[@]}")
  lab power-off "$node"
  await "move after the power cut" has_left "$node"
}

live deploy drain stopped_agent power_cut
