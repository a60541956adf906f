#!/usr/bin/env bash
# In one night, a service leaks memory, answers with errors and is killed. Then its worker is retired.
# Right: a viewer with the right to logs finds the time, the cause and the failed requests, each of them once.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 2
mkdir -p "$work/image/etc/cgi-bin"
cat >"$work/image/etc/cgi-bin/cart" <<'END'
#!/bin/sh
[ -e /tmp/leak ] && echo 'HTTP/1.0 500 Internal Server Error'
printf 'Content-Type: text/plain\r\n\r\ncart\n'
END
cat >"$work/image/bin/shop" <<'END'
#!/bin/sh
httpd -p 80 -h /etc
echo "the shop is open"
until [ -e /tmp/leak ]; do sleep 0.2; done
echo "the cache of carts has no limit" >&2
while head -c 1000000 /dev/zero; do sleep 0.7; done | tail
END
chmod +x "$work/image/etc/cgi-bin/cart" "$work/image/bin/shop"
publish shop:1
must orc node drain agent2
apply <<END
services:
  web:
    { image: "$registry/shop:1", command: [shop], init: true, mem_limit: 48m, memswap_limit: 48m,
      x-orc-http: { host: shop.test, port: 80 } }
  other: { $site, x-orc-http: { host: other.test, port: 80 } }
END
must orc node activate agent2
cart() { on client curl -s --noproxy '*' -m 3 -o /dev/null -H 'Host: shop.test' "http://$1/cgi-bin/cart?id=$2"; }
within 30 'orc stats --since 1h shop/web | grep memory' || wrong "no load is stored: $(orc stats --since 1h | one_line)"
cart 10.99.0.11 good
began=$(date +%s)
must inside shop/web 'touch /tmp/leak'
for id in 1 1 2; do cart 10.99.0.11 $id; done
cart 10.99.0.12 3
within 90 'orc stats --since 1h shop/web | grep OOM' || wrong "no OOM kill is shown: $(orc stats --since 1h | one_line)"
ended=$(date +%s)
must orc node drain agent1 --wait
counts="$(orc logs shop/web 2>&1 | grep -c 'no limit') $(orc logs --grep 'no limit' 2>&1 | wc -l)"
[ "$counts $(orc logs --status 500 shop | wc -l)" = "1 1 4" ] ||
  wrong "lines are doubled or missing while two workers have them: $(orc logs --status 500 shop 2>&1 | one_line)"
lab stop agent1
must orc node rm agent1
lab power-off agent1

viewer=$(orc token create morning --role shop=viewer+logs 2>/dev/null) || missing "no token can be made"
look() { with_token "$viewer" "$@" </dev/null 2>&1; }
look events --since 12h | grep -q 'out of memory' || wrong "the events are $(look events --since 12h | one_line)"
load=$(look stats --since 1h shop/web -o json)
holds "[.[0].points[] | select(.values.oomKills > 0).time | fromdate] | .[0] > $began - 15 and .[0] <= $ended" \
  <<<"$load" || wrong "the time of the OOM kill is wrong: $(one_line <<<"$load")"
holds '[.[0].points[].peaks.memoryBytes] | max > 20e6 and .[0] < 10e6' <<<"$load" || wrong "the leak is not shown"
look stats --since 12h | grep -qE 'restarts .*K.* 1, 1 by OOM' || wrong "$(look stats --since 12h | one_line)"
for command in "logs --grep cache --since 12h" "logs web" "logs web --tail 5"; do
  # shellcheck disable=SC2086
  [ "$(look $command | grep -c 'has no limit')" = 1 ] || wrong "$command prints $(look $command | one_line)"
done
failed=$(look logs --requests --status 5xx --since 12h web -o json | jq -r '.request | "\(.node) \(.target)"' | sort)
[ "$(tr -d '\n' <<<"${failed//\/cgi-bin\/cart?id=/}")" = "agent1 1agent1 1agent1 2agent2 3" ] ||
  wrong "the failed requests are $(look logs --status 5xx web | one_line)"
[ "$(look logs --requests web | grep -c ' 200 .*id=good')$(look logs --requests other | grep -c cart)" = 10 ] ||
  wrong "the requests are $(look logs --requests web | one_line)"
orc stats --since 12h agent1 | grep -q disk || wrong "the load of the retired worker is gone"

blind=$(orc token create blind --role shop=viewer 2>/dev/null)
! with_token "$blind" logs --requests shop/web </dev/null 2>/dev/null | grep -q cart || wrong "requests need no right"
with_token "$viewer" logs --requests -f --tail 1 web </dev/null >"$work/followed" 2>&1 &
helper_pid=$!
within 10 "grep cart $work/followed" || wrong "following prints $(one_line <"$work/followed")"
for id in again again last; do cart 10.99.0.12 $id; done
within 10 "grep last $work/followed" && [ "$(wc -l <"$work/followed")" = 4 ] ||
  wrong "following prints $(one_line <"$work/followed")"
right "a viewer finds the leak, the OOM kill and the failed requests after the worker has gone"
