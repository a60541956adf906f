#!/usr/bin/env bash
# Shows a maintenance page with Debian's nginx, and takes it away again. See lib.sh.
# shellcheck source=integration/recipes/lib.sh
. "$(dirname "$0")/lib.sh"
workers=(agent1)

offer_images() { offer_nginx; }

shows() { # TEXT
  lab run client curl -si --noproxy '*' -m 3 -H 'Host: shop.example.com' "http://$(address_of agent1)/" | tr -d '\r\n' |
    grep "$1"
}
web_replica() { orc ps shop/web -o json | jq -er '.[] | select(.observed.state == "RUNNING") | .id'; }

deploy() {
  block maintenance-page yaml 1 >"$project/compose.yaml"
  block maintenance-page text 1 >"$project/maintenance.yaml"
  orc apply
  await "site" shows 'HTTP/1.1 200.*Welcome to nginx'
  web_replica >"$dir/replica"
}

page() {
  block maintenance-page sh 1 | type_in
  await "maintenance page" shows 'HTTP/1.1 503.*Retry-After: 600.*back at noon'
}

back() {
  block maintenance-page sh 2 | type_in
  await "site after the maintenance" shows 'HTTP/1.1 200.*Welcome to nginx'
  [ "$(web_replica)" = "$(<"$dir/replica")" ] || fail "the maintenance has replaced the site's replica"
}

live deploy page back
