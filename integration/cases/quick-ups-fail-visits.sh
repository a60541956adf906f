#!/usr/bin/env bash
# A script runs `orc up -d` several times in a row, for a service with a route that stops first, and listens after a
# second. It checks each release with a visit.
# Right: the visits wait for each replacement, also while the version before is still being watched.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
release() { # NUMBER
  write <<<"services: { web: { $base, environment: { RELEASE: '$1' }, x-orc-http: { host: shop.test, port: 80 },
    command: [sh, -c, 'sleep 1; exec httpd -f -p 80 -h /etc'], deploy: { update_config: { order: stop-first } } } }"
  must orc up -d
}
visit() { on client curl -sf --noproxy '*' -m 20 -o /dev/null -H 'Host: shop.test' http://10.99.0.11/; }
cluster 1
release 1
within 30 visit || missing "the site does not answer"
proved
(while :; do visit || echo >>"$work/failed"; sleep 0.1; done) &
helper_pid=$!
for number in 2 3 4 5 6 7 8; do
  release $number
  within 30 visit || missing "release $number does not answer"
done
proved
[ ! -e "$work/failed" ] || wrong "$(wc -l <"$work/failed") visits have failed"
right "no visit has failed"
