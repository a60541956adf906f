#!/usr/bin/env bash
# A pipeline pushes its image as "latest", and then commits the number of the release as a variable of that service.
# Right: the replica that the commit starts has the new image, and so has the worker with the same tag.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1
forge
release() {
  echo "$1" >"$work/image/release"
  publish app:latest
  commit <<<"services: {app: {image: '$registry/app:latest', $waits, environment: {RELEASE: '$1'}}, db: {$idle},
    worker: {image: '$registry/app:latest', $waits}}"
}
release 1
must orc git add "$repository" --every 1h
must orc git sync infra
release 2
as_before orc git sync infra
[ "$(inside infra/worker 'cat /release')" = 2 ] || wrong "the worker stays at the first release"
seen=$(inside infra/app 'echo "$RELEASE $(cat /release)"') || missing "the service does not answer"
[ "$seen" = "2 2" ] && right "the service runs the image of its commit"
wrong "the run has succeeded, but the replica with RELEASE=${seen% *} has the image of release ${seen#* }"
