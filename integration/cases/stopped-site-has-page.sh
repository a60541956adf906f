#!/usr/bin/env bash
# A team stops its stack for maintenance. One route has a page of its own.
# Right: Chromium shows that page, and a decent one for the other route. Programs get a line of text.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
need chromium-headless-shell
cluster 1
laptop sh -c 'echo "<h1>Back at noon, désolé</h1>" >away.html'
apply <<END
services:
  web: { $site, x-orc-http: { host: shop.test, port: 80, error_page: away } }
  blog: { $site, x-orc-http: { host: blog.test, port: 80 } }
configs:
  away: { file: away.html }
END
browse() {
  on client timeout 40 chromium-headless-shell --no-sandbox --no-proxy-server --user-data-dir="$work/browser" \
    --host-resolver-rules='MAP *.test 10.99.0.11, MAP * ~NOTFOUND' --dump-dom "http://$1" 2>/dev/null
}
browse shop.test/missing | grep -q '404 Not Found' || wrong "the program's answer is $(browse shop.test/x | one_line)"
before=$(orc ps shop -q)
laptop sh -c 'echo "<h1>Back at one, désolé</h1>" >away.html'
must orc apply
[ "$(orc ps shop -q)" = "$before" ] || wrong "a new page replaces the replicas"
must orc stack stop shop
within 10 'answers 10.99.0.11 503' || wrong "a stopped stack does not answer 503"
browse shop.test | grep -q '<h1>Back at one, désolé</h1>' || wrong "the browser shows $(browse shop.test | one_line)"
browse blog.test | grep -q '<h1>This site is not available' || wrong "the other page is $(browse blog.test | one_line)"
said=$(on client curl -s --noproxy '*' -H 'Host: shop.test' http://10.99.0.11/)
[ "$said" = "503: the service is stopped" ] || wrong "a program gets $said"
must orc stack start shop
within 10 'answers 10.99.0.11' || wrong "the site does not return"
right "a browser gets the page of a stopped site"
