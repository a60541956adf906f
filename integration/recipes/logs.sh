#!/usr/bin/env bash
# Runs manifests/logs with Debian's rsyslog. The team's server only writes down what it receives. See lib.sh.
# shellcheck source=integration/recipes/lib.sh
. "$(dirname "$0")/lib.sh"
workers=(agent1 agent2)
variables+=("BASE=$registry/debian:13")

offer_images() { offer_debian; }

# The collectors start without their server, so the first lines must wait in their queues.
deploy() {
  block telemetry sh 2 | sed "s/logs.example.com/$outside/" | type_in
  apply_site 3
  await "early lines" has_written 6
  start_peer syslog socat -u TCP4-LISTEN:514,bind=$outside,fork STDOUT
}

has_written() { [ "$(orc logs site/web | grep -c "line $1 of")" = 3 ]; } # NUMBER
has_received() { # NUMBER
  [ "$(grep -cE "^<[0-9]+>1 [^ ]+ agent[12] site_web[^ ]+ - - - line $1 of" "$dir/syslog.log")" = 3 ]
}
lines() {
  await "lines from before the server" has_received 5
  await "later lines" has_received 20
}

live deploy lines
