#!/usr/bin/env bash
# Gives a token the rights for one preview, and tries what it may and may not do. See lib.sh.
# shellcheck source=integration/recipes/lib.sh
. "$(dirname "$0")/lib.sh"
workers=(agent1)

deploy() {
  cat >"$project/compose.yaml" <<END
name: shop
services:
  web: { image: "$registry/busybox:1", command: [sleep, "9999"], init: true }
END
  orc apply
  block bots sh 1 | type_in
}

allowed() { block bots sh 2 | type_with_token; }

forbidden() {
  local line
  while read -r line; do
    refused "permission denied" type_with_token <<<"$line"
  done < <(block bots sh 3; echo 'orc apply --preview other')
  orc ps shop/web | grep -w running || fail "production has stopped"
}

live deploy allowed forbidden
