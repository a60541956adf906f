#!/usr/bin/env bash
# One bit changes in the only backup of 50 files.
# Right: a restore fails and makes no volume. With --skip-damaged, it brings the other 49 files back.
# shellcheck source=integration/cases/backups/lib.sh
. "$(dirname "$0")/backups/lib.sh"
volume_in_use
change 'for n in $(seq 50); do head -c 200000 /dev/urandom >file$n; done'
must schedule
flip_bit "$(packs | head -n 1)"

! backup restore --to trial --node agent1 >/dev/null 2>&1 || wrong "a restore has not noticed the damage"
! on agent1 test -e "$LAB/agent1/data/volumes/trial" || wrong "the failed restore has left a volume"
count=$(restored_files --skip-damaged)
[ "$count" = 49 ] || wrong "$count of 50 files have come back: $(one_line <"$work/restore.log")"
grep -q '^warning: ' "$work/restore.log" || wrong "no warning tells of the lost file"
right "all files but the damaged one have come back"
