#!/usr/bin/env bash
# `orc status` said that everything is fine, and one power cut then stopped two services. A drain also stopped a replica
# that fitted nowhere else, and said that it was being replaced.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 2
must orc node label agent1 disk=ssd
must orc node drain agent2
apply <<END
services:
  web: { $idle }
  search: { $idle, deploy: { placement: { constraints: [node.labels.disk==ssd] } } }
  db: { $idle, volumes: ["data:/data"] }
volumes:
  data:
END
noticed data
must orc node activate agent2
fates() { jq -r '[.services[] | "\(.service) \(.fate)"] | join(", ")'; }
expected='shop/db FATE_WAITS, shop/search FATE_WAITS, shop/web FATE_MOVES'

within 30 'orc status | grep "^Forecast: without agent1, shop/db and shop/search would stop"' ||
  wrong "the status has no forecast: $(orc status | one_line)"
orc status -o json | holds '.ok and (.forecast.survives | not)' || wrong "the forecast is a problem of the status"
for command in "doctor --without disk=ssd" "node drain agent1 --leave-volumes --dry-run"; do
  # shellcheck disable=SC2086
  said=$(orc $command -o json 2>/dev/null | fates)
  [ "$said" = "$expected" ] || wrong "orc $command says: $said"
done
[ "$(runs_on db.1)" = agent1 ] || wrong "the dry run has drained the node"

must on agent2 touch /run/reboot-required
orc doctor -o json | holds '[.questions[] | select(.subject == "reboot") | .machine] == ["agent2"]' ||
  wrong "the doctor does not note the reboot"

as_before orc node drain agent1 --leave-volumes --wait
[[ $said = *"shop/search stops, because"* && $said != *"being replaced elsewhere"* ]] ||
  wrong "the drain says: $(one_line <<<"$said")"
within 30 '[ "$(runs_on web.1)" = agent2 ]' && [ -z "$(runs_on search.1)$(runs_on db.1)" ] ||
  wrong "the drain has other results than its forecast"
right "the status, the doctor and the drain name the services that stop"
