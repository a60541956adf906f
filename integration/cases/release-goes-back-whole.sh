#!/usr/bin/env bash
# A release migrates, changes a site and its worker, drops a service, and mounts the directory of its own code. The site
# fails at once in one release, and only after 8 s in the next one.
# Right: each time all services return by themselves, and the earlier migration does not run again.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1
release() { # NUMBER COMMAND_OF_THE_SITE SERVICE
  laptop sh -c "mkdir -p releases/$1 && echo $1 >releases/$1/index.html"
  write <<END
services:
  migrate: { $base, volumes: ['rows:/rows'], restart: 'no', command: [sh, -c, 'echo $1 >>/rows/log'] }
  web: { $base, command: [sh, -c, '$2'], volumes: ['./releases/$1:/www'], x-orc-http: { host: shop.test, port: 80 },
    depends_on: { migrate: { condition: service_completed_successfully } } }
  worker: { $idle, environment: { RELEASE: '$1' }, volumes: ['rows:/rows:ro'] }
  $3: { $idle }
volumes: { rows: }
END
}
is_back() {
  [ "$(inside shop/worker 'echo $RELEASE')" = 1 ] && [ "$(inside shop/web 'cat /www/index.html')" = 1 ] &&
    inside shop/mailer true && ! inside shop/queue true
}
release 1 'exec httpd -f -p 80 -h /www' mailer
must orc apply
release 2 'exit 3' queue
said=$(orc apply 2>&1) && wrong "the apply of a broken release succeeds"
grep -q 'whole apply was rolled back' <<<"$said" || wrong "the apply does not tell of the rollback: $(errors)"
within 40 is_back || wrong "a part of the second release stays: $(orc ps shop | one_line)"
as_before orc rollback shop/
release 3 'httpd -p 80 -h /www; sleep 8; exit 3' queue
orc apply >/dev/null 2>&1
within 90 is_back || wrong "the release that crashes later stays: $(orc stack history shop | tail -n 1 | one_line)"
migrations=$(inside shop/worker 'cat /rows/log' | xargs)
[ "$migrations" = '1 2 3' ] || wrong "the migrations have run in the order $migrations"
orc stack history shop | grep -q 'rollback, because web.1 keeps crashing' || wrong "the history does not say why"
within 20 "orc alert ls | grep 'rolled back with its whole apply'" || wrong "no alert tells of the rollback"
right "both releases have gone back as a whole"
