#!/usr/bin/env bash
# A user of Compose opens a shell with `orc exec web sh`, and loads a dump with `orc exec -T db psql <dump.sql`.
# Right: each gets its input, also without a flag.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
need script
cluster 1
apply <<<"services: { web: { $idle } }"
fed() { laptop timeout 100 "$ORC_BIN/orc" "$@" 2>&1; }
# The keys come only when the shell has shown its prompt.
touch "$work/screen"
{ within 60 "grep '# ' $work/screen"; printf 'echo $((6 * 7))\nexit\n'; within 60 "grep ^42 $work/screen"; } |
  laptop env -u CI SHELL=/bin/sh script -qec "'$ORC_BIN/orc' exec web sh" /dev/null >>"$work/screen" 2>&1
grep -q ^42 "$work/screen" || wrong "at a terminal, exec web sh gives no shell"
echo rows >"$work/dump"
[ "$(fed exec -T web cat <"$work/dump")" = rows ] || wrong "exec -T drops its input"
[ "$(fed exec web cat <"$work/dump")" = rows ] || wrong "a redirected file is dropped"
[ "$(echo rows | fed exec web cat)" = rows ] || wrong "the bytes of a pipe are dropped"
[ -z "$(fed exec web cat </dev/null)" ] || wrong "an empty input gets a note"
right "each command gets its input"
