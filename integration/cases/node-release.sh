#!/usr/bin/env bash
# A Node.js server without a handler for SIGTERM gets a good and a crashing release, without any setting.
# No request fails at its route or its port. With uploads in a volume, none fails at its route.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
need node
cluster 1
node=$(readlink -f "$(type -P node)")
{ echo "$node"; ldd "$node" | grep -oP '/[^ ]+(?= \(0x)'; } | xargs cp -L --parents -t "$work/image"
# Debian keeps some of the built-in modules in files.
for module in /usr/share/nodejs/{acorn*,cjs-module-lexer,undici}; do
  [ ! -e "$module" ] || cp -rL --parents -t "$work/image" "$module"
done
cat >"$work/image/server.js" <<'END'
const server = require("http").createServer((request, response) =>
  setTimeout(() => response.end(process.env.RELEASE), request.url === "/slow" ? 15000 : 0));
server.keepAliveTimeout = 0;
setTimeout(() => process.env.RELEASE === "bad" ? require("missing") : server.listen(3000), 1000);
END
publish node:1

release() { # NAME [KEYS]
  local common="image: '$registry/node:1', command: [$node, /server.js], environment: { RELEASE: $1 }"
  echo "services:
    web: { $common, ports: ['8080:3000'], x-orc-http: { host: shop.test, port: 3000 }, ${2:-} }
    files: { $common, volumes: ['uploads:/uploads'], x-orc-http: { host: files.test, port: 3000 } }"
  echo "volumes: { uploads: }"
}
# The line is written at once, because visits overlap.
visit() { # HOST PORT[/PATH]
  local line
  line=$(on client curl -sS --noproxy '*' -m 60 -w ' %{http_code}' -H "Host: $1" "http://10.99.0.11:$2" 2>&1)
  echo "$line"
}
visit_often() {
  until [ -e "$work/enough" ] || [ ! -d "$work" ]; do
    visit shop.test 80 >>"$work/route" &
    visit shop.test 8080 >>"$work/port" &
    visit files.test 80 >>"$work/uploads" &
    sleep 0.3 # This is the pace of the visitors.
  done
  wait
}

apply < <(release one)
within 30 'visit shop.test 80 | grep 200 && visit files.test 80 | grep 200' || missing "the site does not answer"
visit_often &
helper_pid=$!
apply < <(release two)
grep -q 'web\.1 .*killed.*; set .init: true' <<<"$said" || wrong "the apply does not advise an init"
write < <(release bad)
orc apply >/dev/null 2>&1 && wrong "the apply of a crashing release succeeds"
is_back() { orc rollout status "shop/$1" | grep 'version 2 is complete; rolled back from version 3'; }
within 60 'is_back web && is_back files' ||
  wrong "the crashing release is not rolled back: $({ orc rollout status shop/files; orc rollout status shop/web; } |
    grep '^shop/' | one_line)"
touch "$work/enough"
wait $helper_pid
for entry in route port uploads; do
  failed=$(grep -vxE '(one|two) 200' "$work/$entry") && wrong "requests have failed ($entry): $(one_line <<<"$failed")"
done

# With an init, the stop signal ends the program, so only the drain lets the slow request finish.
apply < <(release two 'init: true')
on client bash -c 'exec 3<>/dev/tcp/10.99.0.11/8080; printf "GET / HTTP/1.1\r\nHost: a\r\n\r\n" >&3; cat <&3' \
  >/dev/null 2>&1 &
visit shop.test 8080/slow >"$work/slow" &
slow=$! began=$SECONDS
apply < <(release three 'init: true')
[ $((SECONDS - began)) -lt 30 ] || wrong "an idle connection has delayed the stop"
wait $slow
grep -qx 'two 200' "$work/slow" || wrong "an open request was cut: $(one_line <"$work/slow")"
right "none of $(cat "$work"/{route,port,uploads} | wc -l) requests has failed"
