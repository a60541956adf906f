# Sourced by the scripts that record and check stored data: runs the programs in $bin on the lab in $dir, at a fixed
# date. Each host keeps its data in the usual place on its own disk.
disk=${dir:?}/disks/server1/root
registry=10.99.0.254:5000

day() { date -ud "${first_day:?} + $1 days" +%F; } # NUMBER
lab() { "${root:?}/integration/lab.sh" "$1" "$dir" "${@:2}"; }
fail() { echo "stored data: $*" >&2; exit 1; }

# The programs run at a fixed date, because the recorded certificates would otherwise expire.
set_date() { # DATE
  local offset
  printf -v offset %+d $(($(date -d "$1" +%s) - $(date +%s)))
  at_date=(env -C /srv FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0
    "LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketimeMT.so.1)" "FAKETIME=$offset")
}
orc() { lab run server1 "${at_date[@]}" "${bin:?}/orc" "$@" </dev/null; }
start() { # HOST ARGS of orcd...
  "$root/integration/lab.sh" run "$dir" "$1" "${at_date[@]}" "$bin/orcd" "${@:2}" --insecure-registry $registry \
    </dev/null >>"$dir/$1/log" 2>&1 &
  echo $! >"$dir/$1/pid"
  disown
}
start_node() { start "$@" --run-dir "$dir/$1/run" --cgroup-parent "$(cat "$dir/prefix")-$1"; } # HOST ARGS of orcd...
start_server() { start "$1" server --advertise "10.99.0.${1#server}" "${@:2}"; } # HOST FLAGS...
start_worker() { start_node "$1" agent --join 10.99.0.1:4600 --pool-size 256M "${@:2}"; } # HOST FLAGS...
token() { orc cluster info --tokens -o json | jq -r ".${1}Token"; } # server|agent
join() { start_worker "$1" --token "$(token agent)"; } # HOST

expect() { # PATTERN ARGS of orc...
  local deadline=$((SECONDS + 60)) said
  until said=$(orc "${@:2}" 2>&1) && [[ $said =~ $1 ]]; do
    [ $SECONDS -lt $deadline ] || fail "orc ${*:2}: expected $1, found: $said"
    sleep 0.2
  done
}

# The doctor's exit code does not matter here, because the recorded stacks have their faults on purpose.
expect_question() { # TEXT
  local said
  said=$(orc doctor 2>&1) || true
  [[ $said = *"$1"* ]] || fail "expected the open question \"$1\", found: $said"
}

# The image has only one file. Services borrow the machine's busybox, so that the archives are small.
push_text_image() {
  printf 'image ' >"$dir/text"
  tar -C "$dir" -cf "$dir/text.tar" text
  ORC_BIN=$bin lab push text:1 "$dir/text.tar"
}

# Prints the keys of a service that only waits, for a mapping in braces.
waiting() { # [MOUNT]
  echo "image: '$registry/text:1', command: [/busybox, sleep, '100000'], stop_signal: SIGKILL," \
    "volumes: [${1:+"'$1', "}'/bin/busybox:/busybox:ro']"
}

apply_shop() { # EDITION
  printf 'a test secret' >"$disk/srv/password"
  cat >"$disk/srv/compose.yaml" <<END
name: shop
services:
  db: {$(waiting data:/data), environment: {EDITION: $1}, secrets: [password], configs: [motd]}
volumes: {data: }
secrets: {password: {file: ./password}}
configs: {motd: {content: "config "}}
END
  orc apply -f compose.yaml
}
record_shop() {
  apply_shop first
  apply_shop second
  orc exec shop/db.1 /busybox sh -c 'printf "volume " >/data/file'
}
expect_shop() { # EDITION
  expect "^$1 image volume config a test secret\$" \
    exec shop/db.1 /busybox sh -c 'echo $EDITION $(/busybox cat /text /data/file /motd /run/secrets/*)'
}

pack() { # ARCHIVE DIRECTORY PLACE...
  tar -C "$2" --xattrs --xattrs-include='*' --numeric-owner --sparse -czf "$1" "${@:3}"
}
unpack() { tar -C "$2" --xattrs --xattrs-include='*' --numeric-owner -xzf "$1"; } # ARCHIVE DIRECTORY
