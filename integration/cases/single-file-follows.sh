#!/usr/bin/env bash
# A program keeps its database in one mounted file, and its worker is drained.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 2
laptop sh -c 'echo empty >app.db'
apply <<<"services: { app: { $idle, volumes: ['./app.db:/app.db'] } }"
must inside shop/app 'echo orders >/app.db'
within 40 "orc volume ls -o json | grep PATH_CHANGED_FILE" || missing "the cluster does not notice the file"
home=$(runs_on app.1)
as_before orc node drain "$home"
within 40 "inside shop/app true" || wrong "the service does not run again"
[ "$(runs_on app.1)" != "$home" ] || wrong "the service has stayed on $home"
[ "$(inside shop/app 'cat /app.db')" = orders ] || wrong "the file has stayed behind"
right "the file has followed its service"
