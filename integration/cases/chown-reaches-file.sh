#!/usr/bin/env bash
# A program has written to its single file as root. It now gets a user, and the file gets that user by a chown.
# Right: the apply asks nothing, and the program can write to its data. A clone without the chown is no change.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1
must laptop sh -c 'echo sent >state'
mounts="volumes: ['./state:/state']"
# Only root on the laptop's disk may give files away.
give() { must chown "$1" "$LAB/disks/laptop/root$project/state"; }
apply <<<"services: { web: { $idle, $mounts } }"
must orc exec shop/web -- sh -c 'echo written >/state'

give 10001:65533
write <<<"services: { web: { $idle, user: '10001:65533', $mounts } }"
said=$(orc apply --timeout 80s 2>&1) || wrong "the apply fails after the chown: $(errors)"
inside shop/web 'echo more >>/state' || wrong "the program cannot write after the chown"
[ "$(inside shop/web 'head -n 1 /state')" = written ] || wrong "the chown has undone a container's write"

give "$(stat -c %u:%g "$LAB/disks/laptop/root$project")"
said=$(orc apply --timeout 80s 2>&1) || wrong "the apply of a clone fails: $(errors)"
grep -q 'nothing changes' <<<"$said" || wrong "a clone without the chown is a change: $(one_line <<<"$said")"
right "the chown arrives, and a clone does not undo it"
