#!/usr/bin/env bash
# Runs tests of this directory on a new machine, and removes it.
#   run.sh NAME...    short, course, faults, checkpoint, clients or buildkit
set -euo pipefail
cd "$(dirname "$0")/../.."
. scripts/sdk.sh
[[ $* != *clients* && $* != *buildkit* ]] || scripts/conda.sh
[[ $* != *buildkit* ]] || scripts/npm.sh
[[ $* != *faults* && $* != *checkpoint* ]] || PATH=$(scripts/tools/criu.sh)/bin:$PATH
dir=$(mktemp -d /tmp/orc-docker-XXXX)
chmod a+rx "$dir"
trap '[ $? = 0 ] || tail -n 10 "$dir/orcd.log" >&2; integration/machine.sh down "$dir"' EXIT
integration/machine.sh up "$dir"
for name; do "integration/docker/$name.sh" "$dir"; done
