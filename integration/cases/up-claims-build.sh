#!/usr/bin/env bash
# A user runs `orc up -d` twice, and edits the code in between. As with Compose, only the first one builds.
# Right: only the first one says that it builds.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1
laptop sh -c "printf 'FROM $box\nCOPY release /\n' >Dockerfile; echo first-code >release"
laptop sh -c 'cat >compose.yaml' <<<"services: { web: { build: ., $waits } }"
must orc up -d
grep -q 'building.* on node' <<<"$said" || wrong "the build does not name its node"
laptop sh -c 'echo second-code >release'
must orc up -d
! grep -q building <<<"$said" || wrong "it claims a build, but the old code runs"
right "only a real build is announced"
