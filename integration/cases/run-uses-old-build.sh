#!/usr/bin/env bash
# A user builds a release, and runs its migration before the deploy. Later the stack comes from other compose files.
# Right: `orc run --service` has the new build and exact streams, but never the settings of the wrong file.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1
run() { orc run --service shop/web --rm "$@" 2>"$work/errors"; }
laptop sh -c "printf 'FROM $box\nCOPY release /\n' >Dockerfile; echo first-code >release"
apply <<<"services: { web: { build: ., $waits, environment: { DB: test } } }"
[ "$(run cat /bin/busybox | md5sum)" = "$(md5sum <"$work/image/bin/busybox")" ] || wrong "binary output is altered"
laptop sh -c 'echo second-code >release'
must orc compose build
[ "$(run cat /release)" = second-code ] || wrong "the run lacks the new code: $(one_line <"$work/errors")"
laptop sh -c 'echo "services: { web: { environment: { DB: production } } }" >production.yaml'
must orc apply -f compose.yaml -f production.yaml
[ "$(run sh -c 'echo $DB')" = production ] || wrong "the run has the settings of the usual file"
laptop sh -c 'echo third-code >release'
must orc compose build
run cat /release >/dev/null && wrong "the run succeeds, although it cannot know the files of the new build"
grep -q 'orc compose run web' "$work/errors" || wrong "the run names no remedy: $(one_line <"$work/errors")"
right "the run has the new build, and the settings of its stack"
