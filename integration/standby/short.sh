#!/usr/bin/env bash
# Gives two volumes with data a standby, drains their node, and undoes a mistake.
#   short.sh LAB
set -euo pipefail
dir=$1
. "$(dirname "$0")/common.sh"

stack() { # STANDBY
  apply <<END
name: notes
services:
  db:
    image: $registry/busybox:1
    command: [sh, -c, 'trap "echo stop >>/b/stops; exit" TERM; sleep 1000 & wait']
    volumes: ["a:/a", "b:/b"]
volumes: {a: {x-orc-standby: $1}, b: {x-orc-standby: $1}}
END
}
db() { orc exec notes/db.1 sh -c "$1"; }

stack false
db 'echo old >/a/text; chown 70 /a'
stack '{every: 500ms}'
await_copy notes_a
drained=$owner
orc node drain "$drained" --wait >/dev/null
has_left notes_a "$drained" || fail "the drain has ended before the handover"
orc node activate "$drained" >/dev/null
await "replica" db true
expect "the files after the drain" "old stop stop 70" "$(db 'cat /a/text /b/stops; stat -c %u /a' | xargs)"

good=$(date +%s.%3N)
db 'rm /a/text; echo bad >/b/stops'
orc volume restore notes_a --at "$good" --stop
await "replica" db true
expect "the restored files" "old stop stop" "$(db 'cat /a/text /b/stops' | xargs)"
