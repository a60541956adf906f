# Sourced by peers.sh: the part "daily". A system has daily_prepare, and a function for each job that it can do. The
# system "tools" does the same jobs with ssh, tar and rsync.
# shellcheck disable=SC2154,SC2034 # rows.sh describes the shared variables.
: "${ROUNDS:=3}" "${SIZE:=1}"
log_line='10.0.0.1 - - [08/Jan/2027:14:00:00 +0000] GET /api/orders/12345 HTTP/1.1 200 512 Mozilla/5.0 (X11)'
write_log="yes '$log_line' | head -n $((SIZE * 100000)) >/proc/1/fd/1"

make_daily_files() {
  local n
  mkdir large many
  head -c $((SIZE * 50))000000 /dev/urandom | split -b 1000 -a 5 - many/
  head -c $((SIZE * 100))000000 /dev/urandom >large/file
  for n in $(seq $((SIZE * 100))); do
    mkdir -p "site/$n"
    head -c 200000 /dev/urandom | split -b 2000 - "site/$n/"
  done
}

# The client's time counts, too, so it runs in the system's cgroup.
time_job() { # JOB ROW [LEAST_BYTES_OF_OUTPUT]
  local round before start
  has "$1" && [[ " ${JOBS:-$1} " = *" $1 "* ]] || return 0
  for ((round = 0; round < ROUNDS; round++)); do
    echo "$EPOCHREALTIME" >>site/1/aa
    sync
    before=$(cpu_used) start=$EPOCHREALTIME
    (join_cgroup laptop; "${system}_$1") >output 2>>"$dir/cli.log" || die "$system: $1: $(tail -n 3 "$dir/cli.log")"
    echo "$start $EPOCHREALTIME $before $(cpu_used)" >>"$1.times"
    [ "$(stat -c %s output)" -ge "${3:-0}" ] || die "$system: $1 has printed too little"
  done
  note "$2 (s)" "$(awk '{ printf "%.3f\n", $2 - $1 }' "$1.times" | median)"
  note "$2 (s of CPU time)" "$(awk '{ printf "%.3f\n", ($4 - $3) / 1e9 }' "$1.times" | median)"
}
median() { sort -n | sed -n "$(((ROUNDS + 1) / 2))p"; }

measure_daily() {
  make_cgroup "$cgroup/$system/laptop"
  cd "$HOME" || exit
  make_daily_files
  its daily_prepare || die "$system: $(tail -n 3 "$dir/cli.log")"
  sleep 11 # Each system watches new replicas for some seconds.
  time_job logs "$((SIZE * 100000)) log lines" $((SIZE * 100000 * ${#log_line}))
  time_job no_logs "no log line, by --until"
  time_job copy "copy $((SIZE * 100)) MB in"
  time_job dump "exec that prints $((SIZE * 100)) MB" $((SIZE * 100000000))
  time_job sync "1 edit in $((SIZE * 10000)) files"
  time_job snapshot "snapshot of $((SIZE * 50000)) files" $((SIZE * 50000000))
  time_job few_ports "plan of 2000 ports"
  time_job many_ports "plan of 20000 ports"
}

ours_daily_prepare() {
  local base="image: '$image', stop_signal: SIGKILL"
  cat >compose.yaml <<END
name: daily
services:
  daily: {$base, volumes: ['data:/data', 'many:/many'], logging: {options: {max-size: 500m}}}
volumes: {data: , many: }
END
  echo "{name: site, services: {site: {$base, volumes: ['./site:/site:ro']}}}" >site.yaml
  orc apply && orc apply -f site.yaml && orc exec daily/daily sh -ec "$write_log" &&
    orc cp many/. daily/daily:/many
}
ours_logs() { orc logs daily/daily; }
ours_no_logs() { orc logs daily/daily --until 1h; }
ours_copy() { orc cp large daily/daily:/data/; }
ours_dump() { orc exec daily/daily cat /data/large/file; }
ours_sync() { orc compose -f site.yaml up -d; }
ours_snapshot() { orc volume snapshot daily_many -o -; }
ours_few_ports() { plan_ports 10000-11999; }
ours_many_ports() { plan_ports 10000-29999; }
plan_ports() { # RANGE
  echo "{name: turn, services: {turn: {image: '$image', ports: ['$1:$1/udp']}}}" >ports.yaml
  orc plan -f ports.yaml
}

kubernetes_daily_prepare() {
  kubectl run daily --image "$image" && kubectl wait --for condition=Ready --timeout 120s pod/daily &&
    kubectl exec daily -- sh -ec "mkdir /data; $write_log"
}
kubernetes_logs() { kubectl logs daily; }
kubernetes_copy() { kubectl cp large daily:/data/; }
kubernetes_dump() { kubectl exec daily -- cat /data/large/file; }

# Docker is called through its local socket, so it has neither TLS nor a second machine.
swarm_daily_prepare() { docker run -d --name daily -v data:/data "$image" && docker exec daily sh -ec "$write_log"; }
swarm_logs() { docker logs daily; }
swarm_no_logs() { docker logs daily --until 1h; }
swarm_copy() { docker cp large daily:/data/; }
swarm_dump() { docker exec daily cat /data/large/file; }

tools_start() {
  ssh-keygen -q -t ed25519 -N '' -f "$dir/key"
  printf '%s\n' "Hostname $(address_of worker1)" "IdentityFile $dir/key" "UserKnownHostsFile $dir/known" \
    "StrictHostKeyChecking accept-new" >"$dir/ssh.conf"
  on worker1 mkdir /run/sshd
  daemon worker1 env /usr/sbin/sshd -D -e -f /dev/null -h "$dir/key" -o "AuthorizedKeysFile $dir/key.pub" \
    -o "StrictModes no"
  await 30 'remote true'
}
remote() { ssh -F "$dir/ssh.conf" worker "$@"; } # COMMAND...
tools_daily_prepare() { tar -c many | remote "mkdir /var/lib/data && tar -x -C /var/lib" && tools_sync; }
tools_copy() { tar -c large | remote tar -x -C /var/lib/data; }
tools_dump() { remote cat /var/lib/data/large/file; }
tools_sync() { rsync -a -e "ssh -F $dir/ssh.conf" site worker:/var/lib/data/; }
tools_snapshot() { remote tar -c -C /var/lib/many .; }
