#!/usr/bin/env bash
# Another tool puts a site on each node, and a volume with `o: bind` mounts it for writing. A script drains one node.
# Right: the site never gets the other node's files unasked. It moves once its file says that all nodes have them.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 2
for host in agent1 agent2; do must on $host sh -c 'mkdir -p /srv/site; echo hello >/srv/site/index.html'; done
file() { # MOUNT
  cat <<END
services: { web: { $base, command: [httpd, -f, -p, '80', -h, /site], ports: ['8080:80'], volumes: [$1] } }
volumes: { site: { driver_opts: { type: none, o: bind, device: /srv/site } } }
END
}
apply < <(file "'site:/site'")
proved
noticed site
node=$(runs_on web.1)
said=$(orc node drain "$node" 2>&1) && wrong "the drain succeeds, although the other node has files of its own"
[[ $said = *"cannot leave $node"* && $(runs_on web.1) = "$node" ]] || wrong "the refused drain says: $(errors)"

write < <(file '{ type: bind, source: /srv/site, target: /site, x-orc-shared: true }')
must orc apply --accept untied-data
as_before orc node drain "$node" --wait
within 30 "answers 10.99.0.1$((3 - ${node#agent})):8080" || wrong "the site is down: $(orc ps shop | one_line)"
right "the drain waits for the user's choice, and the site then runs on the other node"
