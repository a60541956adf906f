#!/usr/bin/env bash
# A program cannot write to ./app/storage, which came from the old server. Its manual advises a chown, as with Docker.
# Right: the next apply brings the chown, and replaces only that program. A later clone takes nothing away from it.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1
must laptop sh -c 'mkdir -p app/storage app/other; echo old >app/storage/package; echo old >app/other/file'
file="services:
  whole: { $idle, volumes: ['./app:/app'] }
  other: { $idle, volumes: ['./app/other:/other'] }
  web: { $idle, user: '10001:65533', volumes: ['./app/storage:/storage'] }"
# Only root on the laptop's disk may give files away.
give() { must chown -R "$1" "$LAB/disks/laptop/root$project/app/storage"; }
can_write() { inside shop/web 'touch /storage/* /storage/new && echo more >>/storage/package'; }
id_of() { inside "shop/$1" 'cat /tmp/id || cat /proc/sys/kernel/random/uuid | tee /tmp/id'; }
apply <<<"$file"
must orc exec shop/whole -- sh -c 'echo changed >/app/storage/package'
other=$(id_of other)

give 10001:65533
apply <<<"$file"
can_write || wrong "the program cannot write after the chown, and the apply says: $(one_line <<<"$said")"
[ "$(inside shop/web 'head -n 1 /storage/package')" = changed ] || wrong "the chown has undone a container's write"
[ "$(id_of other)" = "$other" ] || wrong "the chown has replaced a service that does not mount these files"

give "$(stat -c %u:%g "$LAB/disks/laptop/root$project")"
apply <<<"$file"
grep -q 'nothing changes' <<<"$said" || wrong "a clone without the chown is a change: $(one_line <<<"$said")"
must laptop sh -c 'echo text >app/storage/page'
apply <<<"$file"
{ can_write && inside shop/web 'echo more >>/storage/page'; } || wrong "an edit in a clone has taken the files away"
right "the chown arrives, and a clone does not undo it"
