#!/usr/bin/env bash
# Runs manifests/metrics with Debian's Prometheus, which also is the team's own one outside the cluster. See lib.sh.
# shellcheck source=integration/recipes/lib.sh
. "$(dirname "$0")/lib.sh"
workers=(agent1 agent2)

offer_images() {
  lab push prom/prometheus:v2.53.4 "$images/prometheus.tar" --entrypoint prometheus --user 65534 --workdir /prometheus
}

deploy() {
  start_peer prometheus prometheus --config.file=/dev/null --storage.tsdb.path="$dir/samples" \
    --web.listen-address=$outside:9090 --web.enable-remote-write-receiver
  apply_site 3 "$(block telemetry yaml 1 | grep -o 'labels: .*')"
  block telemetry sh 1 | sed "s/prometheus.example.com/$outside/" | type_in
}

has_value() { # EXPRESSION VALUE
  [ "$(web -G $outside:9090/api/v1/query --data-urlencode "query=$1" | jq -r '.data.result[0].value[1]')" = "$2" ]
}
samples() {
  await "sample of each replica" has_value 'sum(cakes_total{stack="site", service="web"})' 21
  has_value 'count(up)' 3 || fail "the agents read other targets, too"
}

live deploy samples
