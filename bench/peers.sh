#!/usr/bin/env bash
# Gives the same work to several orchestrators in turn, each on one control node and three workers, and prints a table.
#   peers.sh [ours] [kubernetes] [nomad] [swarm] [tools]
# docs/reference/benchmarks.md explains the rows and the settings.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/sdk.sh
. bench/peers/hosts.sh
. bench/peers/rows.sh
. bench/peers/ours.sh
. bench/peers/kubernetes.sh
. bench/peers/nomad.sh
. bench/peers/swarm.sh
. bench/peers/daily.sh
systems=(ours kubernetes nomad swarm)
cache=$PWD/.cache/orchestrators

say() { printf '%(%T)T %s\n' -1 "$*" >&2; }
die() { say "bench-peers: $*"; exit 1; }

await() { # SECONDS 'COMMAND'
  local end=$((SECONDS + $1))
  until eval "$2" >"$dir/await.log" 2>&1; do
    [ $SECONDS -lt $end ] || die "$system: no success within $1 s: $2: $(tail -n 3 "$dir/await.log")"
    sleep 0.2
  done
}

check_machine() { # SYSTEM...
  local name
  for name; do [[ " ${systems[*]} tools " = *" $name "* ]] || die "unknown system $name; expected: ${systems[*]}"; done
  [ "$(id -u)" = 0 ] || die "root is needed"
  for name in "${controllers[@]}"; do
    [ -e "/sys/fs/cgroup/$name/cgroup.procs" ] || die "the hosts need hybrid cgroups with $name"
  done
}

# The server stops listening at SIGTERM, and gives open requests a moment. Its page differs after each start.
make_image() {
  local tree=$work/image
  mkdir -p "$tree/www"
  tar -C "$tree" -xf .cache/images/busybox.tar
  cat >"$tree/bin/serve" <<'END'
#!/bin/sh
read -r id </proc/sys/kernel/random/uuid
echo "release $RELEASE $id" >/www/index.html
trap 'kill $!; sleep 0.2; exit 0' TERM
/bin/httpd -f -p 80 -h /www &
wait
END
  chmod +x "$tree/bin/serve"
  tar -C "$tree" -cf "$work/image.tar" .
}

make_work() {
  work=$(mktemp -d -t peers.XXXXXX)
  export work cgroup=peers-${work##*.}
  trap clean EXIT
  trap 'exit 130' INT TERM
  chmod 755 "$work"
  mkdir "$work/bin"
  touch "$work"/{results,details}
  # A copy shares its pages with no other lab on this machine, which would lower its PSS.
  cp -rL "${ORC_BIN:-out/bin}"/* "$work/bin/"
  make_image
  make_cgroup "$cgroup"
}

clean() {
  [ -z "${lab:-}" ] || { kill -9 "$lab" && wait "$lab"; } 2>/dev/null || true
  remove_cgroups
  [ -z "${LOGS:-}" ] || { mkdir -p "$LOGS"; (cd "$work" && cp --parents ./*/*.log "$LOGS") || true; }
  rm -rf "$work"
}

# The end of the lab's first process ends all others.
run_lab() { # SYSTEM
  local status=0
  mkdir "$work/$1"
  echo "$1, load of the machine before: $(cut -d ' ' -f 1-3 /proc/loadavg)" >>"$work/details"
  PATH=$work/bin:$cache/bin:$cache/conda/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    unshare --net --mount --pid --fork --kill-child --mount-proc bench/peers.sh --lab "$1" &
  lab=$!
  wait $lab || { status=1; echo "$1: FAILED before its end; LOGS=DIR keeps the logs" >>"$work/details"; }
  lab=
  return $status
}

# Less is better in each row. The last column names the peers that are ahead of us.
print_table() { # SYSTEM...
  awk -F '\t' -v names="$*" '
    !($2 in seen) { seen[$2]; rows[++count] = $2 }
    { value[$2, $1] = $3 }
    function is_number(text) { return text ~ /^[0-9]+(\.[0-9]+)?$/ }
    END {
      columns = split(names, name, " ")
      printf "%-50s", ""
      for (c = 1; c <= columns; c++) printf "%12s", name[c]
      print "  ahead of ours"
      for (r = 1; r <= count; r++) {
        printf "%-50s", rows[r]
        ours = value[rows[r], "ours"]; ahead = ""
        for (c = 1; c <= columns; c++) {
          its = value[rows[r], name[c]]
          printf "%12s", its == "" ? "-" : its
          if (is_number(its) && is_number(ours) && its + 0 < ours + 0) ahead = ahead " " name[c]
        }
        print " " ahead
      }
    }' "$work/results"
  echo
  cat "$work/details"
}

main() { # [SYSTEM...]
  local name status=0
  [ $# -gt 0 ] || set -- "${systems[@]}"
  check_machine "$@"
  scripts/setup.sh orchestrators
  scripts/images.sh busybox
  [ "$*" = ours ] || scripts/tools/orchestrators.sh
  [ -n "${ORC_BIN:-}" ] || scripts/publish.sh
  [ "$PARTS" = daily ] || compiler dotnet build bench/Orchestrator.Bench -c Release -v quiet -nologo
  make_work
  for name; do run_lab "$name" || status=1; done
  print_table "$@"
  return $status
}

case ${1:-} in
  --lab) system=$2 dir=$work/$2; unset "${!http_@}" "${!https_@}" "${!HTTP_@}" "${!HTTPS_@}"; measure ;;
  --host) system=$2 dir=$work/$2; be_host "$3" ;;
  *) main "$@" ;;
esac
