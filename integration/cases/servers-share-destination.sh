#!/usr/bin/env bash
# Each server has a directory of the same name on its own disk, so each leader would write its backups elsewhere.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1 3
for server in server1 server2 server3; do must on $server mkdir -p /srv/backups; done
said=$(orc cluster backup schedule /srv/backups --password-file password 2>&1) && wrong "the schedule is accepted"
grep -q "lacks the leader's files" <<<"$said" || wrong "the refusal has another cause: $(errors)"
for server in server1 server2 server3; do
  [ -z "$(on $server ls -A /srv/backups)" ] || wrong "the refusal has left files on $server"
done
as_before orc cluster backup schedule /mnt/backups --password-file password
orc doctor 2>&1 | grep -q 'while this server leads' && wrong "the doctor complains of a shared directory"
right "only a directory that all servers share is accepted"
