#!/usr/bin/env bash
# A queue has an anonymous volume, and saves its jobs only when it stops. Its node is drained, and `up -V` follows.
# Right: the queue has its job on the other node, and begins empty only when the user asks for that.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 2
apply <<END
services:
  queue:
    image: $box
    volumes: [/data]
    command: [sh, -c, 'trap "cp /tmp/jobs /data/dump; exit" TERM; cp /data/dump /tmp/jobs; sleep 9999 & wait']
END
must inside shop/queue 'echo invoice >/tmp/jobs'
within 30 "orc volume ls -o json | grep PATH_UNCHANGED_FILE" || wrong "the empty volume ties its replica"
old=$(runs_on queue.1)
as_before orc node drain "$old" --wait
within 30 '[ "$(inside shop/queue "cat /tmp/jobs")" = invoice ]' || wrong "the queue has lost its job"
[ "$(runs_on queue.1)" != "$old" ] || wrong "the queue is still on $old"

as_before orc compose up -d -V
[ -z "$(inside shop/queue 'ls /data')" ] || wrong "up -V has kept the old files"
within 20 'orc volume replaced | grep shop_queue' || wrong "the old files are not in the trash"
right "the queue has followed the drain, and up -V has renewed its volume"
