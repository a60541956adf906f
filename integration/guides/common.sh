# GuideTests runs the commands of a guide in a shell that has read this file and the file of the guide, if there is one.
# Those files define the things that a reader has: `before LINE` runs before each command, and `after` at the end.
# A function with the name of another program, such as docker, stands for that program.
set -euo pipefail
before() { :; }
after() { :; }
trap after EXIT

# Runs a command as it stands in the guide. A program that asks for a password reads one.
step() { # PAGE:LINE COMMAND
  before "$2" >&2
  echo "+ $1: $2" >&2
  eval "$2" <<<"a long password"
}

image() { # NAME COMMAND...
  local name=$1
  shift
  orc image import "$IMAGE" "$REGISTRY/$name" --insecure-registry "$REGISTRY" --cmd "$*" >/dev/null
}

# Makes the images of all guides: busybox with the programs that the guides call. Some answer requests, others end.
make_images() {
  mkdir -p tree/etc tree/usr/bin tree/bin tree/www
  echo 'Welcome' >tree/etc/motd
  echo 'ready' >tree/www/index.html
  printf '#!/bin/sh\nexec wget -q -O- "$2"\n' >tree/usr/bin/curl
  printf '#!/bin/sh\nexit 0\n' | tee tree/manage.py >tree/bin/check
  chmod 755 tree/usr/bin/curl tree/manage.py tree/bin/check
  cp "$BUSYBOX" "$IMAGE"
  tar -rf "$IMAGE" -C tree --owner=0 --group=0 ./etc/motd ./usr ./bin/check ./manage.py ./www
  rm -r tree
  ! curl -fs -o /dev/null "http://$REGISTRY/v2/report/tags/list" || return 0
  local name
  for name in nginx:1.27 web:1 web:3 shop:7; do
    image "$name" httpd -f -p 80 -h /www
  done
  # One guide loads web:3 on a node. An image with the same digest would then count as made there.
  image postgres:17 httpd -f -p 80 -h /www/
  for name in debian:12 tool:1 backup:3 images:2 report:1; do
    image "$name" true
  done
}

# Writes a compose file with the service "web", which has further keys.
write_compose() { # KEY...
  { printf 'services:\n  web:\n    image: %s/web:3\n' "$REGISTRY"; printf '    %s\n' "$@"; } >compose.yaml
}
