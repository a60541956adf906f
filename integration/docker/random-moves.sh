#!/usr/bin/env bash
# Makes containers with random options in the real Docker, and moves them. Each must look the same from inside and from
# the network afterwards, or the first step must have named the difference. Half of them come from Compose, and some of
# their files are edited after the start.
#   [SEED=1] [COUNT=16] random-moves.sh DIR
set -euo pipefail
# shellcheck source=integration/docker/hosts.sh
. "$(dirname "$0")/hosts.sh"
trap '[ -n "${KEEP:-}" ] || stop_machines' EXIT
state=${SEED:-1}
numbers=$(seq 10 $((9 + ${COUNT:-16})))
image=$registry/busybox:1
program='trap "exit 143" TERM; httpd -p 8000 -h /etc; sleep 9999 & wait'
probe=$(<"$root/integration/docker/random-probe.sh")
mapfile -t options < <(grep -v '^#' "$root/integration/docker/random-options.txt")
declare -A excuses

# Sets $rolled. The numbers of $RANDOM depend on the release of bash.
roll() { state=$(((state * 1103515245 + 12345) % 2147483648)); rolled=$((state / 65536 % $1)); } # SIDES
is_project() { [ $(($1 % 2)) = 1 ]; } # NUMBER

prepare() {
  "$root/scripts/images.sh" busybox
  start_cluster 1 2
  lab push busybox:1 "$root/.cache/images/busybox.tar" --cmd sh >/dev/null
  start_docker 2 '{"dns": ["10.99.0.254"]}'
  on 2 "mkdir -p /srv/media/photos /run/media/usb; ln -s media /srv/link
    for file in /srv/media/{,photos/}log /run/media/usb/log /srv/state; do
      echo old >\$file; chown 0:1000 \$file; chmod 664 \$file; done
    docker run -qd --name base -v /data -v common:/common $image sh -c '$program'" >/dev/null
}

# Writes the flags or the lines of a container to its file.
choose() { # NUMBER
  local topic flags line words taken=' '
  for _ in {1..12}; do
    roll ${#options[@]}
    IFS='|' read -r topic flags line words <<<"${options[rolled]//@/$1}"
    is_project "$1" || line=$flags
    [[ -n $line && $taken != *" $topic "* ]] || continue
    taken+="$topic "
    excuses[$1 $topic]=$words
    echo "    $line"
  done >"$dir/options.$1"
}

start_project() { # NUMBER
  on 2 "mkdir /srv/p$1; cd /srv/p$1; cat >compose.yaml; BIND=127.0.0.1 FROM_SHELL=own docker compose up -d" <<END
volumes: {common: {external: true}}
$(! grep -q secrets: "$dir/options.$1" || echo 'secrets: {key: {environment: FROM_SHELL}}')
services:
  c$1:
    image: $image
    container_name: c$1
    command: [sh, -c, '$program']
$(<"$dir/options.$1")
END
  roll 3
  [ "$rolled" != 0 ] || on 2 "sed -i '\$d' /srv/p$1/compose.yaml"
}

start() { # NUMBER
  choose "$1"
  if is_project "$1"; then start_project "$1"
  else on 2 "docker run -d --name c$1 $(tr '\n' ' ' <"$dir/options.$1") $image sh -c '$program'"; fi >/dev/null
}

in_docker() { on 2 "docker exec c$1 sh -c $(printf %q "$2") - docker"; } # NUMBER SCRIPT
in_cluster() { # NUMBER SCRIPT
  orc exec "$(is_project "$1" && echo "p$1" || echo containers-agent2)/c$1" -- sh -c "$2" - cluster </dev/null
}

# Each container writes to its data first, so the probes also show who shares data with whom.
observe() { # PLACE ADDRESS
  local number
  for number in $numbers; do "in_$1" "$number" "(echo \$1$number >>/data/log) 2>/dev/null || true"; done
  for number in $numbers; do
    "in_$1" "$number" "$probe" >"$dir/$1.$number"
    echo "port $(lab run client curl -sm 3 -o /dev/null -w '%{http_code}' "$2:80$number/hosts")" >>"$dir/$1.$number"
  done
}

# Prints what is wrong with a container. A note about a field that does move is wrong, too.
judge() { # NUMBER
  local topic seen words notes
  notes=$(grep "note: service c$1: " "$dir/review.log" || true)
  grep -q '^data ' "$dir/docker.$1" || echo "c$1: the probe has failed"
  while read -r topic seen; do
    [ -n "${excuses[$1 $topic]:-}" ] ||
      echo "c$1 had \"$topic $seen\", and has \"$(grep "^$topic " "$dir/cluster.$1")\""
  done < <(grep -vxFf "$dir/cluster.$1" "$dir/docker.$1")
  for topic in "${!excuses[@]}"; do
    words=${excuses[$topic]}
    [[ $topic = "$1 "* && -n $words ]] || continue
    [[ $notes = *"$words"* ]] || echo "c$1: no note says \"$words\""
    notes=$(grep -vF "$words" <<<"$notes" || true)
  done
  grep -E 'not carried over|is added|another value' <<<"$notes" || true
}

prepare
for number in $numbers; do start "$number"; done
observe docker 10.99.0.12
orc migrate root@10.99.0.12 | tee "$dir/review.log"
orc migrate root@10.99.0.12 --move
observe cluster 10.99.0.11
faults=$(for number in $numbers; do judge "$number"; done)
[ -z "$faults" ] || fail "with SEED=${SEED:-1}:"$'\n'"$faults"
left=$(on 2 'docker inspect -f "{{.State.Running}} {{.HostConfig.RestartPolicy.Name}}" $(docker ps -aq)' | sort -u)
[ "$left" = "false no" ] || fail "Docker may start a container again: $left"
echo "each container is as before, or a note has named the difference"
