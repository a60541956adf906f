#!/usr/bin/env bash
# A service is down until its alert is open. Then an apply mends it.
# Right: the forecast names the outage, and the list of alerts is empty some seconds after the apply.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 2
write <<<"services: { web: { $base, command: ['false'] } }"
must orc apply --detach
within 60 'orc alert ls | grep "shop/web is down"' || missing "the outage is not listed"
orc doctor --without agent1 | grep -q 'shop/web is down' || wrong "the forecast ignores the outage"
within 90 "orc events | grep -i 'alert.*shop/web is down'" || missing "the alert does not open"
apply <<<"services: { web: { $idle } }"
within 15 '! orc alert ls | grep shop/web' || wrong "the problem stays: $(orc alert ls | one_line)"
right "the problem has ended with its cause"
