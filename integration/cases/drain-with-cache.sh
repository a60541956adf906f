#!/usr/bin/env bash
# A cache has a volume without a name, as the image of Redis gives it. A script drains its node for updates.
# Right: the drain ends with 0, and the cache runs on the other node with its file.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 2
apply <<<"services: {cache: {$idle, volumes: [/data]}}"
must inside shop/cache 'echo entries >/data/dump.rdb'
noticed shop_cache
old=$(runs_on cache.1)
as_before orc node drain "$old" --wait
has_moved() { new=$(runs_on cache.1); [ -n "$new" ] && [ "$new" != "$old" ]; }
within 30 has_moved || wrong "the cache runs on no other node"
[ "$(inside shop/cache 'cat /data/dump.rdb')" = entries ] || wrong "the file has stayed behind"
right "the node is empty, and the cache runs on $new"
