#!/usr/bin/env bash
# Lets the cluster update a database to an image that ruins its data and crashes, and follows the alert's remedy.
#   update.sh LAB BUSYBOX_TAR
set -euo pipefail
dir=$1 tar=$2
. "$(dirname "$0")/common.sh"

push() { # SCRIPT
  mkdir -p "$dir/update"
  echo "$1" >"$dir/update/main"
  cp "$tar" "$dir/update.tar"
  tar -rf "$dir/update.tar" -C "$dir/update" --owner=0 --group=0 ./main
  lab push ledger:1 "$dir/update.tar" >/dev/null
}
stack() { # UPDATE
  apply <<END
name: ledger
services:
  db:
    image: $registry/ledger:1
    command: [sh, /main]
    volumes: ["data:/data"]
    deploy: {update_config: {monitor: 3s}}
    x-orc-update: $1
volumes: {data: {x-orc-standby: {every: ${2:-1h}, keep: 1m}}}
END
}
db() { orc exec ledger/db.1 sh -c "$1"; }
await_long() { # WHAT CMD...
  local end=$((SECONDS + 240))
  until "${@:2}" >/dev/null 2>&1; do ((SECONDS < end)) || fail "no $1: $(orc image outdated 2>&1)"; sleep 1; done
}
serve='trap exit TERM; sleep 1000 & wait'

push "$serve"
stack false
await "copy" has_copy ledger_data
# The standby's next regular copy is an hour away, so the update must ask for one.
db 'echo precious >/data/text'
push 'echo converted >/data/text; exit 1'
stack '{min_age: 5s}'
orc image outdated

await_long "rollback" mentions 'the update of ledger/db .* was rolled back' orc doctor
await "replica" db true
expect "the data after the failed update" converted "$(db 'cat /data/text')"
remedy=$({ orc doctor -o json || true; } | jq -r '.. | objects | select(.subject? == "rollout") | .remedy')
step "$remedy"
[[ $remedy = *'`orc rollback ledger/ --with-data`'* ]] || fail "the remedy lacks the way back"
orc image outdated
orc stack history ledger
before=$(orc stack history ledger -o json | jq '.[] | select(.saved).number - 1')
mentions 'cluster:update' orc stack history ledger || fail "the history lacks the update"

# Without its mark, the snapshot would be gone a minute after the next one.
stack '{min_age: 5s}' 1s
replaced=$SECONDS
while ((SECONDS < replaced + 90)); do db 'date >/data/busy'; sleep 1; done
orc rollback ledger/ --with-data --to "$before"
await "replica" db true
expect "the restored data" precious "$(db 'cat /data/text')"
mentions 'skips it' orc image outdated || fail "the failed digest is planned again"

push "echo mended >/mended; $serve"
orc image update ledger/db
expect "the new image" "mended precious" "$(db 'cat /mended /data/text' | xargs)"
