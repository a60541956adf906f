#!/usr/bin/env bash
# Somebody builds a hotfix on the cluster, under the name that a pipeline pushes. The pipeline then pushes again.
# Right: each apply takes the later one of the two.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1
build() { # TAG TEXT [OPTION]
  laptop sh -c "printf 'FROM $box\nCOPY release /\n' >Dockerfile; echo $2 >release"
  must orc build -t "$registry/app:$1" "${@:3}" .
}
# The cluster must not see the pushed image under its final name, so only the registry gets that tag.
push() { # TEXT
  local url=http://$registry/v2/app/manifests type=application/vnd.oci.image.manifest.v1+json
  build "$1" "$1" --push
  must on client curl -sf --noproxy '*' -H "Accept: $type" -o "$work/manifest" "$url/$1"
  must on client curl -sf --noproxy '*' -X PUT -H "Content-Type: $type" --data-binary "@$work/manifest" "$url/latest"
}
expect() {
  apply <<<"services: { web: { image: '$registry/app:latest', $waits } }"
  [ "$(inside shop/web 'cat /release')" = "$1" ] || wrong "the apply has not taken the image '$1'"
}
push first
build latest hotfix
expect hotfix
push second
expect second
must orc up -d
[ "$(inside shop/web 'cat /release')" = second ] || wrong "up -d has returned to the hotfix"
right "the later image runs each time"
