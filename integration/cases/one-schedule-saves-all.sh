#!/usr/bin/env bash
# The command from the status line protects each kind of data, and all of it returns after the loss of all machines.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1
new_disk
laptop sh -c 'echo empty >app.db'
stack() {
  apply <<END
services:
  app: { $idle, volumes: ['data:/named', /anonymous, './files:/directory', './app.db:/app.db', 'disk:/device'] }
  $1
volumes:
  data:
  old:
  disk: { driver_opts: { type: ext4, device: '$disk' } }
END
}
files='/named/rows /anonymous/rows /directory/rows /app.db /device/rows'
former="former: { $idle, volumes: ['old:/old'] }"
stack "$former"
must inside shop/app "echo orders | tee $files"
must inside shop/former 'echo orders >/old/rows'
stack ""
within 40 "orc volume ls -o json | holds '[.[] | select(.copy.kind == \"PATH_CHANGED_FILE\")] | length == 2'" ||
  missing "the cluster does not notice the file and the anonymous volume"
read -ra advice < <(orc status | grep -o 'cluster backup schedule PLACE') || wrong "the status names no command"
as_before orc "${advice[@]/PLACE//mnt/backups}" --password-file password
orc status | grep -q 'Backups: all are' || wrong "the status says $(orc status | grep Backups)"
lose_all
mkfs.ext4 -qF "$disk" || missing "the disk cannot be erased"
as_before orc cluster restore --yes --timeout 60s
found=$(inside shop/app "cat $files" | xargs)
[ "$found" = "orders orders orders orders orders" ] || wrong "the files have: $found"
stack "$former"
[ "$(inside shop/former 'cat /old/rows')" = orders ] || wrong "the unused volume is lost"
right "a named, an anonymous and an unused volume, a directory, a file and a device are back"
