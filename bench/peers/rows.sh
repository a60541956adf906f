# Sourced by peers.sh: the measurements, which are the same for all systems. Each system has these functions, with its
# name before theirs:
#   start     returns when three workers accept work, and sets $list to the command that lists the service "many"
#   submit    NAME REPLICAS RELEASE [PORT] creates or changes a service, and does not wait
#   remove    NAME
#   running   NAME prints the number of replicas by the system's own account
# It may have boot (for each host), pull HOST, tune on|off, and front (which starts a balancer).
# shellcheck disable=SC2154 # The other files set work, cgroup, system, dir, workers and list.
: "${REPLICAS:=60}" "${IDLE:=30}" "${POWER_CAP:=65}" "${PARTS:=idle deploy tuned update crash power}"

probe() { bench/Orchestrator.Bench/bin/Release/net10.0/Orchestrator.Bench peers "$@"; }
since() { awk "BEGIN { printf \"%.1f\", ${2:-$EPOCHREALTIME} - $1 }"; } # START [END]
wanted() { [[ " $PARTS " = *" $1 "* ]]; } # PART
has() { declare -F "${system}_$1" >/dev/null; } # FUNCTION
its() { "${system}_$1" "${@:2}" >>"$dir/cli.log" 2>&1; } # FUNCTION ARGS...
note() { printf '%s\t%s\t%s\n' "$system" "$1" "$2" >>"$work/results"; say "$system: $1: $2"; } # ROW VALUE
detail() { echo "$system, $*" >>"$work/details"; }
note_version() { note version "v$("$@" | grep -oE '[0-9]+\.[0-9]+\.[0-9]+' | head -n 1)"; } # COMMAND...
cpu_used() { cat "/sys/fs/cgroup/cpuacct/$cgroup/$system/cpuacct.usage"; }

# Runs a command, and waits until exactly so many replicas run, all of this release. It sets $began and $took, which is
# empty if the time is over. The probe starts first, so that its own start does not count.
time_until() { # SECONDS SERVICE REPLICAS RELEASE COMMAND...
  local watch ended
  exec {watch}< <(probe await "$2" "$3" "$4" "$1")
  read -r -u "$watch" _ || die "the probe does not start"
  began=$EPOCHREALTIME took=
  "${@:5}"
  ! read -r -u "$watch" ended || took=$(since "$began" "$ended")
  exec {watch}<&-
}

submit() { # NAME REPLICAS RELEASE [PORT]
  time_until 400 "$1" "$2" "$3" its submit "$@"
  [ -n "$took" ] || die "$system: $2 replicas of $1 do not come to run"
}
remove() { time_until 400 "$1" 0 0 its remove "$1"; } # NAME

measure_memory() { # LABEL
  local pss anonymous programs
  read -r pss anonymous programs < <(probe memory)
  note "memory, $1 (MB of PSS)" "$pss"
  note "its anonymous part, $1 (MB)" "$anonymous"
  detail "$1, processes and MB: $programs"
}

measure_idle() { # LABEL
  local before start
  wanted idle || return 0
  sleep 15
  before=$(cpu_used) start=$EPOCHREALTIME
  sleep "$IDLE"
  note "idle CPU time, $1 (% of a core)" \
    "$(awk "BEGIN { printf \"%.2f\", $(($(cpu_used) - before)) / 1e7 / $(since "$start") }")"
  measure_memory "$1"
}

measure_deploy() { # NAME LABEL
  local before
  before=$(cpu_used)
  submit "$1" "$REPLICAS" 1
  await 180 "[ \"\$(${system}_running $1)\" = $REPLICAS ]"
  note "start $2 (s)" "$took"
  note "start $2 (s of CPU time)" "$(since 0 $(($(cpu_used) - before))e-9)"
  detail "$2: $(probe places "$1" | xargs)"
}

measure_many() {
  measure_deploy many "$REPLICAS replicas"
  measure_idle "$REPLICAS replicas"
  note "list $REPLICAS replicas (ms)" "$(probe latency "${list[@]}")"
  remove many
}

measure_tuned() {
  its tune on
  measure_deploy tuned "$REPLICAS replicas, tuned"
  measure_memory "$REPLICAS replicas, tuned"
  remove tuned
  its tune off
}

# The visits go on until their input ends. A system without a balancer gets none.
begin_visits() {
  [ -n "$balances" ] || return 0
  exec {visiting}> >(probe visit 30080 >"$dir/visits")
  visitor=$!
  await 30 "test -s $dir/visits"
  sleep 2
}

end_visits() {
  [ -n "$balances" ] || return
  echo >&"$visiting"
  exec {visiting}>&-
  wait "$visitor" || die "the probe has failed"
  read -r visits failed last_failure < <(tail -n 1 "$dir/visits")
  rm "$dir/visits"
}

measure_update() {
  begin_visits
  submit web 10 2 30080
  note "update 10 replicas (s)" "$took"
  sleep 3
  end_visits || return 0
  note "update 10 replicas: failed requests" "$failed"
  detail "update: $failed of $visits requests failed"
}

# The first worker stays, because it gets the requests.
measure_power_loss() { # RELEASE
  local victim lost avoided
  read -r victim lost < <(probe places web | grep -v worker1) || die "$system: all replicas are on the first worker"
  begin_visits
  time_until "$POWER_CAP" web 10 "$1" cut_power "$victim"
  note "power loss: 10 replicas run again (s)" "${took:->$POWER_CAP}"
  sleep 4
  end_visits || return 0
  avoided=$(since "$began" "$last_failure")
  [ "$failed" != 0 ] || avoided=0
  awk "BEGIN { exit $EPOCHREALTIME - $last_failure < 4 }" || avoided=">$avoided"
  note "power loss: last failed request (s)" "$avoided"
  detail "power loss: $victim had $lost of 10 replicas; $failed of $visits requests failed"
}

measure_under_requests() {
  local release=1
  ! has front || its front
  submit web 10 1 30080
  submit one 1 1 30081
  [ -z "$balances" ] || await 60 'curl -sfm 1 http://10.99.0.11:30080/ && curl -sfm 1 http://10.99.0.11:30081/'
  sleep 11 # Each system watches new replicas for some seconds.
  if wanted update; then measure_update; release=2; fi
  if wanted crash && [ -n "$balances" ]; then note "a killed replica answers again (s)" "$(probe crash one 30081)"; fi
  if wanted power; then sleep 8; measure_power_loss $release; fi
}

measure() {
  local start host balances=1
  export HOME=$dir/home CHECKPOINT_DISABLE=1
  mkdir -p "$HOME"
  make_lab
  start=$EPOCHREALTIME
  "${system}_start"
  if wanted daily; then measure_daily; return; fi
  note "from nothing to three ready workers (s)" "$(since "$start")"
  measure_idle empty
  for host in "${workers[@]}"; do ! has pull || its pull "$host"; done
  submit warm 3 1
  remove warm
  if wanted deploy; then measure_many; fi
  if wanted tuned && has tune; then measure_tuned; fi
  if wanted update || wanted crash || wanted power; then measure_under_requests; fi
}
