#!/usr/bin/env bash
# Builds with Docker's default builder against the machine of machine.sh in DIR, which is up. Each check runs with the
# newest buildx and Compose, and with those of Debian 13.
#   buildkit.sh DIR [CHECK...]
set -euo pipefail
dir=$(realpath "${1:?usage: buildkit.sh DIR [CHECK...]}")
shift
[ $# -gt 0 ] || set -- files cache mounts outputs failures bake compose devcontainer
. "$(dirname "$0")/common.sh"
unset DOCKER_BUILDKIT
work=$dir/buildkit cli=$root/.cache/docker-cli/bin/docker
export HOME=$work/home DOCKER_CONFIG=$dir/docker DOCKER_HOST=unix://$socket DOCKER_CLI_HINTS=false

build() { docker build --progress plain "$@" 2>&1; }
run() { docker run --rm --pull never "$@"; }
dockerfile() { printf '%s\n' "FROM $image" "$@" >Dockerfile; }
refuses() { local said; ! said=$("${@:2}" 2>&1) && [[ $said =~ $1 ]] || fail "${*:2} does not fail with $1: $said"; }

check_files() {
  mkdir -p src/skipped locked more
  echo one >src/a && ln src/a src/hard && ln -s /etc/shadow src/out && ln -s src/a link && : >"src/é, empty"
  echo no | tee src/b.log src/skipped/c locked/d >/dev/null
  echo kept >src/keep.log && echo extra >more/e && chmod 4750 src/a && mkfifo src/pipe
  printf '%s\n' '# comment' /locked '**/*.log' '!src/keep.log' ./src/skipped >.dockerignore
  chmod 0 locked
  dockerfile 'ARG WORD' 'COPY src link /app/' 'COPY --from=more e /app/' 'COPY . /all/' 'RUN echo $WORD >/word'
  # Without this right, the client fails if it is asked for the ignored directory.
  machine inside setpriv --bounding-set -dac_override,-dac_read_search "$cli" build -q -t files:1 -t files:2 \
    --build-arg WORD=argued --label team=a --build-context more=more . >id
  prints "a e hard keep.log link out é, empty" run files:2 sh -c 'cd /app; echo *'
  prints "one one extra argued 4750 /etc/shadow" run "$(<id)" sh -c \
    'echo $(cat /app/hard /app/link /app/e /word) $(stat -c %a /app/a) $(readlink /app/out)'
  prints a docker inspect -f '{{.Config.Labels.team}}' files:1
  tar -c --exclude pipe Dockerfile src link more | build -t files:3 --build-context more=more - >/dev/null
  prints one run files:3 cat /app/a
  printf '%s\n' "FROM $image" 'RUN echo piped >/result' | build -t files:4 - >/dev/null
  prints piped run files:4 cat /result
}

check_cache() {
  head -c 5000000 /dev/urandom >large
  echo first >small
  dockerfile 'COPY large /' 'COPY small /'
  says "transferring context: 5.00MB" build -t cache:1 .
  echo other >small
  build -t cache:1 . >log
  ! grep -q "context: .*MB" log || fail "an unchanged file is sent again"
  grep -q CACHED log
  prints other run cache:1 cat /small
  says "inline cache has no effect" build --cache-to type=inline --ulimit nofile=9 .
  says Total docker builder prune -af
}

check_mounts() {
  echo hunter2 >token
  ssh-keygen -qt ed25519 -N "" -f key
  # The agent answers a request for its keys with the type 12.
  dockerfile 'RUN --mount=type=secret,id=token wc -c </run/secrets/token >/size' \
    'RUN --mount=type=secret,id=absent ! test -e /run/secrets/absent' \
    'RUN --mount=type=ssh,required --mount=from=host,source=ask,target=/ask /ask >/answer'
  mkdir host
  cc -static -o host/ask -x c - <<'C'
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
int main(void) {
  struct sockaddr_un address = {AF_UNIX};
  char message[5] = {0, 0, 0, 1, 11};
  int agent = socket(AF_UNIX, SOCK_STREAM, 0);
  strcpy(address.sun_path, getenv("SSH_AUTH_SOCK"));
  return connect(agent, (void *)&address, sizeof address) || write(agent, message, 5) != 5
    || recv(agent, message, 5, MSG_WAITALL) != 5 || printf("%d\n", message[4]) < 0;
}
C
  refuses 'SSH agent "default" is missing' build --no-cache --secret id=token,src=token --build-context host=host .
  build -t mounts:1 --secret id=token,src=token --ssh default=key --build-context host=host . >/dev/null
  prints "8 12" run mounts:1 sh -c 'echo $(cat /size /answer)'
}

check_outputs() {
  dockerfile 'RUN mkdir -p /o/d /o/d-2 && head -c 9000000 /dev/zero >/o/d/big && ln -s d/big /o/link && : >/o/d-2/no' \
    'FROM scratch' 'COPY --from=0 /o /'
  build -o files . >/dev/null
  prints "9000000 0" eval 'stat -Lc %s files/link files/d-2/no | xargs'
  build -o type=tar,dest=all.tar . >/dev/null
  prints 9000000 eval 'tar -xOf all.tar d/big | wc -c'
  dockerfile "RUN echo $RANDOM >/pushed"
  build --push -t 127.0.0.1:5000/pushed:1 . >/dev/null
  says "Digest: sha256" docker pull 127.0.0.1:5000/pushed:1
}

check_failures() {
  dockerfile 'RUN echo words of the step; exit 3'
  refuses "words of the step.*exit code 3" build .
  refuses "no such file" build -f Absent .
  dockerfile 'COPY absent /'
  refuses absent build .
  dockerfile 'RUN sleep 611'
  "$root/integration/machine.sh" inside "$dir" "$DOCKER_CONFIG/cli-plugins/docker-buildx" build -q . &
  await "start of the step" pgrep -fx "sleep 611"
  kill -KILL $!
  wait $! 2>/dev/null || true
  await "end of the step" eval '! pgrep -fx "sleep 611"'
}

check_bake() {
  echo shared >file
  dockerfile 'COPY file /base'
  printf '%s\n' 'FROM base' 'COPY file /own' 'RUN cat /base /own >/both' >app.Dockerfile
  cat >docker-bake.json <<'JSON'
{"group": {"default": {"targets": ["app", "other"]}},
 "target": {"base": {}, "other": {"tags": ["baked:other"]},
            "app": {"dockerfile": "app.Dockerfile", "contexts": {"base": "target:base"}, "tags": ["baked:app"]}}}
JSON
  docker buildx bake --progress quiet
  prints "shared shared" run baked:app sh -c 'echo $(cat /both)'
  prints shared run baked:other cat /base
}

check_compose() {
  dockerfile 'ARG WORD' 'RUN echo $WORD >/result' 'CMD cat /result'
  echo 'services: {a: {build: {context: ., args: {WORD: one}}}, b: {build: {context: ., args: {WORD: two}}}}' \
    >compose.yml
  docker compose up --build >log 2>&1
  grep -q '| one' log && grep -q '| two' log || fail "compose: $(tail -n 5 log)"
  docker compose --progress quiet down --rmi local
}

check_devcontainer() {
  mkdir .devcontainer
  dockerfile 'RUN echo developed >/result && echo ID=busybox >/etc/os-release'
  echo '{"build": {"dockerfile": "../Dockerfile"}}' >.devcontainer/devcontainer.json
  devcontainer up >log 2>&1 || fail "devcontainer: $(tail -n 5 log)"
  prints developed devcontainer exec cat /result
  docker rm -f "$(docker ps -q --filter "label=devcontainer.local_folder=$PWD")" >/dev/null
}
devcontainer() {
  machine inside timeout 100 "$root/node_modules/.bin/devcontainer" "$1" --docker-path "$cli" --workspace-folder . \
    "${@:2}"
}

# conda-forge's buildx does not know its own version, and Compose asks for it.
use_newest() {
  ln -s "$root/.cache/docker-compose/bin/docker-compose" "$plugins/"
  printf '%s\n' '#!/bin/sh' "buildx=$root/.cache/docker-buildx/bin/docker-buildx" \
    '[ "$1" = docker-cli-plugin-metadata ] || exec "$buildx" "$@"' \
    '"$buildx" "$@" | sed s/0.0.0+unknown/0.34.1/' >"$plugins/docker-buildx"
  chmod +x "$plugins/docker-buildx"
}
use_debian() { ln -s "$peer"/docker-{buildx,compose} "$plugins/"; }

trap 'rm -rf "$work" "$DOCKER_CONFIG"/{cli-plugins,buildx}' EXIT
peer=$("$root/scripts/docker-peer.sh")/cli-plugins plugins=$DOCKER_CONFIG/cli-plugins
for use in use_newest use_debian; do
  rm -rf "$work" "$plugins"
  mkdir -p "$HOME" "$plugins"
  $use
  for name; do
    mkdir "$work/$name"
    cd "$work/$name"
    "check_$name"
    echo "buildkit: $name passes with the ${use#use_} clients"
  done
done
