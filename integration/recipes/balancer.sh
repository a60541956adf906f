#!/usr/bin/env bash
# Puts Debian's HAProxy in front of three workers, which reboot in turn under requests. See lib.sh.
# shellcheck source=integration/recipes/lib.sh
. "$(dirname "$0")/lib.sh"
ready=/.well-known/orc/ready
read -ra flags <<<"$(block address ini 1 | cut -d= -f2-)"

deploy() {
  local node
  for node in "${workers[@]}"; do
    lab stop "$node"
    lab start "$node" "${flags[@]}"
  done
  apply_site 2
  printf 'global\n  maxconn 100\n  stats socket %s\n' "$dir/stats" >"$dir/haproxy.cfg"
  block address text 1 | sed 's/10.0.0./10.99.0./' >>"$dir/haproxy.cfg"
  start_peer haproxy haproxy -db -f "$dir/haproxy.cfg"
  await "balancer" has_workers 3
}

has_workers() { # COUNT
  local up
  up=$(socat - "UNIX:$dir/stats" <<<'show stat' | awk -F, '$2 ~ /^worker/ && $18 == "UP" && $37 == "L7OK"' | wc -l)
  [ "$up" = "$1" ]
}
is_calm() { has_workers 3 && orc apply -f site.yaml --timeout 20s; }

drain() {
  orc node drain agent1 --wait
  await "balancer without agent1" has_workers 2
  answers 503 "$(address_of agent1)" $ready || fail "the drained node does not say so"
  answers 200 "$(address_of agent1)" || fail "the drained node serves no route"
  orc node activate agent1
  await "return of agent1" has_workers 3
}

# One client keeps its connection, and the other opens one for each request.
start_client() { # NAME OPTIONS...
  start_peer "$1" curl -s --noproxy '*' -m 5 --rate 10/s -o /dev/null -w '%{stderr}%{http_code}\n' \
    -H 'Host: site.test' "${@:2}" "http://$outside/?[1-100000]"
}

reboots() {
  local node
  start_client keeping
  start_client closing -H 'Connection: close'
  for node in "${workers[@]}"; do
    lab shut-down "$node"
    lab reset "$node"
    lab start "$node" "${flags[@]}"
    await "return of $node" is_calm
  done
  cat "$dir"/{keeping,closing}.log >"$dir/statuses"
  [ "$(wc -l <"$dir/statuses")" -ge 300 ] || fail "the clients have hardly asked"
  ! grep -qvx 200 "$dir/statuses" || fail "requests have failed: $(sort "$dir/statuses" | uniq -c | xargs)"
  echo "$(wc -l <"$dir/statuses") requests, and none has failed"
}

# An agent gives its leader up within seconds.
lost_leader() {
  local node end=$((SECONDS + 12))
  lab power-off server1
  while [ $SECONDS -lt $end ]; do
    for node in "${workers[@]}"; do
      answers 200 "$(address_of "$node")" $ready || fail "$node is not ready without a leader"
    done
    sleep 1
  done
}

live deploy drain reboots lost_leader
