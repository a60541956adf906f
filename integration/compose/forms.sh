#!/usr/bin/env bash
# Types the most common forms of `docker compose` as `orc compose`, and checks their effects. It prints one line for
# each form and then their sum, and ends with 0 (all right), 1 or 77 (not tried).
#   forms.sh [PATTERN]                   only the forms whose titles match
#   COMPOSE="docker compose" forms.sh    the same with the real Compose and dockerd, where all must be right
# shellcheck source=integration/compose/lib.sh
. "$(dirname "$0")/lib.sh"
pattern=${1:-}
start_lab

box="image: '$registry/app:1', init: true, stop_grace_period: 1s"
probe="test: [CMD, wget, -qO, /dev/null, 'http://127.0.0.1/start'], interval: 1s, retries: 8"
cat >"$work/compose.yaml" <<END
services:
  db: { $box, command: [serve, db], ports: ["\${DB_PORT:-8081}:80"],
    volumes: ["data:/data", "./files:/files", /cache], healthcheck: { $probe } }
  web: { $box, command: [serve, web], ports: ["8080:80"],
    environment: { COLOR: "\${COLOR:-red}", DELAY: "\${DELAY:-0}" }, healthcheck: { $probe },
    depends_on: { db: { condition: service_healthy } } }
  worker: { $box, command: [serve, worker], deploy: { replicas: 2 } }
  tool: { $box, command: [echo, the tool ran], profiles: [tools] }
volumes: { data: {} }
END
edit() { user sed -i "$1" compose.yaml; }
in_db() { if [ $tool = orc ]; then user orc exec shop/db "$@"; else user docker exec shop-db-1 "$@"; fi; }
with_build() { # NUMBER, which web then shows as its release
  printf 'FROM %s\nCOPY release /release\n' "$registry/app:1" | put site/Dockerfile
  echo "$1" | put site/release
  edit "/^  web:/s|image: [^,]*,|build: ./site,|"
}
cp "$(type -P busybox)" "$work/binary"

# form TITLE any|empty|running 'STEPS'
form() {
  [[ $1 =~ $pattern ]] || return 0
  put compose.yaml <"$work/compose.yaml"
  user rm -rf .env copy more.yaml site
  case $2 in
    empty) wipe ;;
    running) { deploy || { wipe && deploy; }; } && (serves db web; has worker 2) ;;
  esac >"$work/log" 2>&1 </dev/null || missing "the preparation for \`$1\` fails: $(tail -n 2 "$work/log" | one_line)"
  judge "$1" "$3"
}

form 'version' any 'c version; holds "grep [0-9] $out" "it prints no version"'
form 'config --services' any 'c config --services; sort -o "$out" "$out"; prints "$(printf "db\nweb\nworker")"'
form '-f A -f B before the verb' any '
  echo "services: { web: { environment: { COLOR: green } } }" | put more.yaml
  c -f compose.yaml -f more.yaml config; holds "grep COLOR:.*green $out" "the second file is ignored"'

form 'up -d' empty 'c up -d; serves db web; has worker 2; has tool 0'
form 'up -d after an edit' running '
  note db web; c up -d; is_same db web
  echo COLOR=blue | put .env; c up -d; shows web color blue; is_same db'
form 'up -d SERVICE leaves the others alone' running '
  note db; echo COLOR=blue | put .env; edit "s/replicas: 2/replicas: 1/"
  c up -d web; shows web color blue; is_same db; has worker 2'
form 'up -d --force-recreate SERVICE' running 'note db web; c up -d --force-recreate web; is_new web; is_same db'
form 'up -d --remove-orphans' running '
  edit "/^  worker:/d"; c up -d; c up -d --wait; has worker 2; c up -d --remove-orphans; has worker 0'
form 'up --wait' running '
  printf "COLOR=blue\nDELAY=3\n" | put .env; c up --wait
  holds "page web color | grep blue" "it returns before the new web is healthy"
  edit "s/\[serve, web\]/[sh, -c, exit 3]/"; refuses up --wait --wait-timeout 20'

form 'exec SERVICE COMMAND' running '
  ends_with 7 exec web sh -c "echo \$COLOR; echo noise >&2; exit 7"; prints red; refuses exec nosuch true'
form 'exec -T SERVICE COMMAND >FILE' running '
  c exec -T db cat /bin/busybox; holds "cmp $out $work/binary" "the dump differs"'
form 'exec [-T] SERVICE COMMAND <FILE' running '
  c exec db sh -c "cat >/data/one" <"$work/binary"
  holds "page db data/one | cmp - $work/binary" "it ends with 0, but the input has not arrived"
  c exec -T db sh -c "cat >/data/two" <"$work/binary"
  holds "page db data/two | cmp - $work/binary" "the input has not arrived with -T"'
form 'exec -u -e -w' running '
  c exec -u 7 -e A=b -w /tmp web sh -c "echo \$(id -u) \$A \$PWD"; prints "7 b /tmp"'

form 'run --rm SERVICE COMMAND' running '
  note web; echo COLOR=blue | put .env
  ends_with 7 run --rm web sh -c "echo \$COLOR \$(wget -qO- db/release); echo noise >&2; exit 7"
  prints "blue $(page db release)"; is_same web'
form 'run --rm -T SERVICE COMMAND <FILE >FILE' running '
  c run --rm -T db cat <"$work/binary"; holds "cmp $out $work/binary" "it ends with 0, but the bytes differ"'
form 'run --rm SERVICE of a profile' running 'c run --rm tool; prints "the tool ran"'

form 'logs [--tail N] [SERVICE]' running '
  c logs; for one in db web; do grep -q "$one.*| $one is ready" "$out" || fail "$one or its prefix is missing"; done
  c logs --tail=1 web; holds "grep web.is.ready $out && ! grep -e db.is -e begins $out" "it prints other lines"'
form 'logs -f' running '
  user sh -c "timeout 6 \$COMPOSE logs -f db" >"$out" 2>"$err"; code=$?
  holds "[ $code = 124 ] && grep db.is.ready $out" "it ends with $code: $(head -n 1 "$err")"'
form 'ps [SERVICE]' running '
  c ps; holds "grep db $out && grep web $out" "a service is missing"
  c ps web; holds "grep web $out && ! grep worker $out" "it does not list just web"'
form 'ps -q, and its ids in exec and cp' running '
  c ps -q; holds "[ \$(wc -l <$out) = 4 ]" "it prints $(wc -l <"$out") ids, not 4"
  c ps -q web; id=$(<"$out")
  holds "user $tool exec $id cat /tmp/www/color | grep red" "exec does not take the id"
  holds "user $tool cp $id:/tmp/www/color copy && user grep red copy" "cp does not take the id"'
form 'cp' running '
  c cp db:/bin/busybox copy; c cp copy db:/data/copied
  holds "page db data/copied | cmp - $work/binary" "the copy differs"'
form 'restart SERVICE' running '
  note db web; echo COLOR=blue | put .env; c restart web; is_new web; shows web color red; is_same db'

form 'stop SERVICE, start SERVICE' running '
  note db; c stop web worker; is_off web worker; is_same db; c ps -q web; prints ""
  c logs web; holds "grep web.is.ready $out" "the log of the stopped service is gone"
  c start worker; has worker 2; is_off web; c start web; serves web'
form 'stop, start' running '
  in_db sh -c "echo kept >/data/row"; c stop; is_off db web worker; c start; serves web; shows db data/row kept'
form 'rm -sf SERVICE' running '
  note db web; c rm -f; c rm -sf worker; is_off worker; is_same db web; c up -d; has worker 2'
form 'down' running '
  in_db sh -c "echo still >/data/row"; c down; is_off db web worker; c down; c ps -q; prints ""
  c up -d; shows db data/row still'
form 'down -v' running '
  in_db sh -c "echo old | tee /data/row >/cache/row; echo mine >/files/row"; c down -v; is_off db web worker
  c up -d; shows db files/row mine; holds "! page db data/row" "the named volume has kept its file"
  holds "in_db test ! -e /cache/row" "the anonymous volume has kept its file"'

form 'ps --format, and its names in inspect' running '
  within 20 "try ps --format {{.Health}} web && grep -x healthy $out" || fail "web is not healthy: $(<"$out")"
  c ps --format json worker; holds "[ \$(grep -c \"Service.:.worker\" $out) = 2 ]" "it lacks a line for each replica"
  c ps --format "{{.Name}} {{.State}} {{range .Publishers}}{{.PublishedPort}} {{end}}" db
  holds "grep \"^shop-db-1 running 8081\" $out" "it prints $(<"$out")"
  c ps -q web; for name in shop-web-1 "$(<"$out")"; do
    user $tool inspect --format "{{.State.Status}}" "$name" >"$out" 2>"$err"; prints running
  done
  user $tool ps --filter name=shop-db --format "{{.Names}}" >"$out"; prints shop-db-1'
form 'ls, images, volumes, port, stats' running '
  use_newest; c ls -q; prints shop; c ls --format json; holds "grep -F running\(4\) $out" "ls prints $(<"$out")"
  c images web; holds "grep shop-web-1.*app.*1 $out" "images prints $(<"$out")"
  c volumes -q; holds "grep -x shop_data $out" "volumes prints $(<"$out")"
  c port web 80; holds "grep :8080$ $out" "port prints $(<"$out")"
  c stats --no-stream --format "{{.CPUPerc}}" worker; holds "[ \$(grep -c %$ $out) = 2 ]" "stats prints $(<"$out")"
  user $tool images --format "{{.Repository}}" >"$out"; holds "grep /app$ $out" "the machines have no image"
  holds "user $tool system df -v | grep shop_data" "the volume is not measured"'
form 'the forms of config' any '
  use_newest; c config web; holds "grep ^..db: $out && ! grep worker: $out" "config SERVICE prints other services"
  c config --no-interpolate; holds "grep -F {COLOR:-red} $out" "a variable is expanded"
  c config --format json; holds "grep \"published.: .8080\" $out" "the JSON has no long form of a port"
  c config --variables; holds "grep DB_PORT.*false.*8081 $out" "a variable is missing"
  c config --hash web; holds "grep -Ex \"web [0-9a-f]{64}\" $out" "it prints no hash"
  c config -o copy; holds "user grep worker: copy" "it writes no file"
  c config --resolve-image-digests; holds "grep app:1@sha256: $out" "it adds no digest"'
form '--dry-run' running '
  note db web; echo COLOR=blue | put .env; c --dry-run up -d; c --dry-run stop; c --dry-run down; is_same db web'
form 'scale' running 'note web; c scale worker=3; has worker 3; c scale worker=1; has worker 1; is_same web'
form 'exec -d' running '
  c exec -d db sh -c "sleep 2; echo late >/data/late"; holds "! page db data/late" "it waits"; shows db data/late late'
form 'restart and stop keep the files of a container' running '
  note db; in_db sh -c "echo mine >/own"; c restart db; is_new db; c stop db; c start db; serves db
  holds "in_db grep mine /own" "the file is gone"
  c up -d --force-recreate db; serves db; holds "in_db test ! -e /own" "a new container has the file"'
# shellcheck disable=SC2034
slow="trap \"echo reloaded\" HUP; trap \"sleep 3; echo clean; exit\" TERM; echo on; while sleep 0.2; do :; done"
with_service() { echo "services: { $1: { $box, $2 } }" | put more.yaml; both=(-f compose.yaml -f more.yaml); }
logged() { within 20 "try ${both[*]} logs $1 && grep $2 $out" || fail "$1 has not logged $2"; } # SERVICE WORD
form 'kill, stop -t' empty '
  with_service slow "command: [sh, -c, '"'\$slow'"']"; c "${both[@]}" up -d slow; logged slow on
  c "${both[@]}" kill -s HUP slow; logged slow reloaded; has slow 1
  c "${both[@]}" stop -t 20 slow; logged slow clean
  c "${both[@]}" start slow; has slow 1; c "${both[@]}" kill slow; has slow 0; ends_with 0 "${both[@]}" down'
form 'wait, events' empty '
  with_service test "restart: \"no\", command: [sh, -c, sleep 6; exit 3]"; c "${both[@]}" up -d test
  user sh -c "timeout 12 \$COMPOSE ${both[*]} events --json >events" >/dev/null 2>&1 &
  ends_with 3 "${both[@]}" wait test; wait
  holds "user grep action.:.die.*exitCode.:.3.*service.:.test events" "no die"'
form 'up --exit-code-from' empty '
  with_service test "depends_on: { web: { condition: service_healthy } }, command: [sh, -c, echo tried; exit \$CODE]"
  for code in 3 3 0; do
    echo CODE=$code | put .env; ends_with $code "${both[@]}" up --exit-code-from test
    holds "grep tried $out" "the log is missing"
  done
  is_off web'
form 'a verb takes the active profiles of its files' running '
  with_service extra "command: [serve, extra]"; c "${both[@]}" up -d extra; c --profile tools up -d tool
  c restart; c logs tool; holds "[ \$(grep -c tool.ran $out) = 1 ]" "the tool has run again"
  note web; c -f more.yaml down; has extra 0; is_same web'
form 'run --name --env-from-file --cap-drop' running '
  use_newest; echo A=b | put copy; c run --rm --no-deps --env-from-file copy web sh -c "echo \$A"; prints b
  refuses run --rm --no-deps --cap-drop CHOWN web chown 7 /tmp
  c run -d --rm --no-deps --name once web sleep 8; within 8 "user $tool exec once true" || fail "the name is unknown"'
form 'run IMAGE with input' running '
  echo piped | user $tool run --rm -i -v shop_data:/data "$registry/app:1" sh -c "cat >/data/piped" >"$out" 2>"$err"
  shows db data/piped piped'
form 'build, push' running '
  with_build 7; edit "/^  web:/s|build:|image: \"$registry/site:1\", build:|"; c build web; c push web
  holds "lab run client curl -sf http://$registry/v2/site/tags/list | grep 1" "the registry lacks the image"'

form 'pull, up -d' running '
  note db web; publish 2; c pull; is_same db web; c up -d; shows web release 2; shows db release 2'
form 'pull, run --rm' running '
  note db web; publish 3; c pull; c run --rm --no-deps web cat /release; prints 3; is_same db web'
form 'up -d and down, up -d without a pull' running '
  note db web; old=$(page db release); publish 4; c up -d; is_same db web
  c down; c up -d; shows db release "$old"'
form 'build [SERVICE], up -d' running '
  note web; with_build 5; c build; c build --pull web; is_same web; c up -d; shows web release 5'
form 'up -d --build' running 'with_build 6; c up -d --build; shows web release 6'

form 'run --rm before the first up' empty '
  c run --rm web wget -qO- db/start; prints "$(page db start)"; serves db; is_off web worker'
form 'run --rm --no-deps --entrypoint' empty '
  c run --rm --no-deps -e A=b --entrypoint "sh -c" web "echo \$A \$COLOR"; prints "b red"; is_off db web'
form 'up -d SERVICE as the first step' empty 'c up -d web; serves db web; is_off worker'
form 'up, and Ctrl-C' empty '
  user bash -c "set -m; \$COMPOSE up >up.log 2>&1 & job=\$!
    until grep -q web.is.ready up.log; do kill -0 \$job || { head -n 1 up.log; exit 1; }; sleep 0.5; done
    kill -INT -\$job; wait \$job; true" >"$out" 2>"$err" || fail "it shows no log: $(<"$out")"
  is_off db web worker'
form '-p NAME --env-file FILE' empty '
  echo DB_PORT=8082 | put other.env; ports[db]=8082
  c -p other --env-file other.env up -d db; serves db; has db 0
  c -p other down; holds "[ \$(replicas db other) = 0 ]" "the stack other still runs"'

verdict forms
