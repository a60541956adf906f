# Sourced by benchmarks: runs Docker Swarm on the three workers of the lab in $dir. They also set $lab and $registry.
# shellcheck disable=SC2154 # The caller sets dir, lab and registry.
swarm() { docker -H "unix://$dir/swarm$1/docker.sock" "${@:2}"; } # NUMBER ARGS...

start_swarm() { # manager|worker, the role of the second and third node
  local n token
  for n in 1 2 3; do
    mkdir -p "$dir/swarm$n"
    setsid "$lab" run "$dir" "agent$n" dockerd --data-root "$dir/swarm$n/data" --exec-root "$dir/swarm$n/exec" \
      -H "unix://$dir/swarm$n/docker.sock" --pidfile "$dir/swarm$n/dockerd.pid" --insecure-registry "$registry" \
      --dns 10.99.0.254 </dev/null >"$dir/swarm$n/log" 2>&1 &
  done
  for n in 1 2 3; do
    until swarm "$n" info >/dev/null 2>&1; do sleep 0.1; done
  done
  swarm 1 swarm init --advertise-addr 10.99.0.11 >/dev/null
  token=$(swarm 1 swarm join-token -q "$1")
  for n in 2 3; do
    swarm "$n" swarm join --advertise-addr "10.99.0.1$n" --token "$token" 10.99.0.11:2377 >/dev/null
  done
  for n in 1 2 3; do swarm "$n" pull -q "$registry/busybox:1" >/dev/null; done
}

stop_swarm() {
  local n pid
  for n in 1 2 3; do
    [ -s "$dir/swarm$n/dockerd.pid" ] || continue
    pid=$(cat "$dir/swarm$n/dockerd.pid")
    kill "$pid" 2>/dev/null || true
    until ! kill -0 "$pid" 2>/dev/null || [ "$(awk '{print $3}' "/proc/$pid/stat" 2>/dev/null)" = Z ]; do
      sleep 0.1
    done
    findmnt -rno TARGET | grep -F "$dir/swarm$n/" | sort -r | xargs -rn1 umount -l 2>/dev/null || true
  done
}
