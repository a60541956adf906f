#!/usr/bin/env bash
# A project has an empty ./uploads, and its program does not run as root. A proxy starts first, and only reads it.
# Right: the program can write there, as with Docker. Directories outside the project belong to root.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1
must laptop mkdir uploads
must on agent1 mkdir -p /srv/disk
apply <<<"services:
  proxy: { $idle, volumes: ['./uploads:/uploads:ro'] }
  web: { $idle, user: '65534', depends_on: [proxy],
    volumes: ['./uploads:/uploads', '/srv/disk:/disk', '/srv/new:/new'] }"

inside shop/web 'echo picture >/uploads/a.txt' || wrong "the program cannot write to ./uploads"
[ "$(inside shop/proxy 'cat /uploads/a.txt')" = picture ] || wrong "the proxy does not see the upload"
[ "$(on agent1 stat -c %u /srv/disk)" = 0 ] || wrong "the node's own directory has got another owner"
[ "$(on agent1 stat -c %u /srv/new)" = 0 ] || wrong "a new directory outside the project does not belong to root"
right "the new directory belongs to the program's user"
