#!/usr/bin/env bash
# Orders a wildcard certificate from pebble. lego writes the proof into the name server Knot, with a TSIG key.
#   wildcard.sh DIR
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
dir=$1 peer=10.99.0.254 peers=()
export ORC_LAB_OWN_FILES=1 ORC_LAB_PAUSE=0.3 ORC_LAB_SERVER_FLAGS="--metrics 10.99.0.1:9100"
. "$root/integration/checks.sh"
orc() { lab orc "$@"; }
trap 'kill "${peers[@]}" || true; wait; lab down' EXIT

start_peer() { "$root/integration/lab.sh" run "$dir" client "$@" >>"$dir/peers.log" 2>&1 & peers+=($!); }

start_name_server() { # KEY
  mkdir "$dir/knot"
  printf '%s\n' '@ 5 SOA ns ops 1 60 60 60 5' '@ 5 NS ns' "ns 5 A $peer" >"$dir/knot/shop.test.zone"
  cat >"$dir/knot/knot.conf" <<END
server:
  listen: $peer@53
  rundir: $dir/knot
database:
  storage: $dir/knot
key:
  - id: orders
    algorithm: hmac-sha256
    secret: $1
acl:
  - id: orders
    key: orders
    action: update
zone:
  - domain: shop.test
    storage: $dir/knot
    acl: orders
END
  start_peer knotd -c "$dir/knot/knot.conf"
}

start_authority() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 -subj /CN=pebble \
    -addext "subjectAltName=IP:$peer" -keyout "$dir/key.pem" -out "$dir/laptop/pebble.pem" 2>/dev/null
  cat >"$dir/pebble.json" <<END
{"pebble": {"listenAddress": "$peer:14000", "managementListenAddress": "$peer:15000",
 "certificate": "$dir/laptop/pebble.pem", "privateKey": "$dir/key.pem"}}
END
  start_peer env PEBBLE_VA_NOSLEEP=1 pebble -config "$dir/pebble.json" -dnsserver $peer:53
  await "authority" lab run client curl -sko "$dir/root.pem" https://$peer:15000/roots/0
  orc cluster set acme-directory=https://$peer:14000/dir acme-root=pebble.pem
}

set_key() { # KEY
  printf 'RFC2136_%s\r\n' NAMESERVER=$peer TSIG_KEY=orders TSIG_ALGORITHM=hmac-sha256. "TSIG_SECRET='$1'" \
    >"$dir/laptop/dns.env"
  orc cluster set acme-dns=rfc2136:dns.env
}
has_metric() { lab run client curl -s 10.99.0.1:9100/metrics | grep -F "orchestrator_certificate_$1"; }

lab up 1 1
lab push busybox:1 "$root/.cache/images/busybox.tar" >/dev/null
key=$(openssl rand -base64 32) wrong=$(openssl rand -base64 32)
start_name_server "$key"
start_authority
cat >"$dir/laptop/compose.yaml" <<END
services:
  web:
    image: $peer:5000/busybox:1
    command: [httpd, -f, -h, /etc]
    x-orc-http: { host: "*.shop.test", port: 80, tls: auto }
END
refused "acme-dns=PROVIDER:FILE" orc apply

set_key "$wrong"
orc apply
await "failed order" has_metric 'order_failed{host="*.shop.test"} 1'
refused "lego says" orc doctor

set_key "$key"
await "certificate" lab run client curl -sSf --cacert "$dir/root.pem" --connect-to ::10.99.0.11: \
  https://any.shop.test/group
has_metric 'expiry_timestamp_seconds{host="*.shop.test"}'
! grep -F -e "$key" -e "$wrong" "$dir/server1/log" || fail "the log has a key"
echo "the wildcard works"
