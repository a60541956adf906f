#!/usr/bin/env bash
# With stop-first and a pause, a crashing release leaves an only replica down. A person at a terminal is offered its
# rollback.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
need script
keys="x-orc-http: { host: shop.test, port: 80 },
  deploy: { update_config: { order: stop-first, failure_action: pause } }"
cluster 1
apply <<<"services: { web: { $site, $keys } }"
write <<<"services: { web: { $base, command: [sh, -c, 'exit 3'], $keys } }"
said=$(echo y | laptop env -u CI SHELL=/bin/sh timeout 100 script -qec "'$ORC_BIN/orc' apply" /dev/null 2>&1) &&
  wrong "the apply of a crashing release succeeds"
grep -qF 'Roll back shop/web now?' <<<"$said" || wrong "the apply offers no rollback"
within 5 'answers 10.99.0.11' || wrong "the site is still down"
right "one answer brings the site back"
