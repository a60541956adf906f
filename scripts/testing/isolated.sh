# Sourced by scripts that start Docker, podman and Orchestrator side by side.

# Runs the calling script again in network, mount and PID namespaces of its own, and exits with its result. So the
# kernel ends all programs together with the script, even after kill -9. There, `dir` is a new directory, which is
# deleted at the end. Cgroups whose names contain NAME are removed, too.
isolate() { # NAME PARENT-DIRECTORY [ARGS OF THE SCRIPT...]
  local name=$1 parent=$2
  shift 2
  if [ "${1:-}" = inside ]; then
    dir=$2
    return
  fi
  [ "$(id -u)" -eq 0 ] || { echo "$(basename "$0" .sh): root is needed" >&2; exit 1; }
  [ -n "${ORC_BIN:-}" ] || scripts/publish.sh
  isolated_name=$name isolated_dir=$(mktemp -d "$parent/$name.XXXXXX") isolated_pid=
  trap end_isolation EXIT
  trap 'exit 1' INT TERM HUP
  setpriv --pdeathsig KILL unshare --net --mount --pid --fork --kill-child --mount-proc --propagation private \
    "$0" inside "$isolated_dir" &
  isolated_pid=$!
  wait "$isolated_pid"
  exit
}

end_isolation() {
  [ -z "$isolated_pid" ] || kill -9 "$isolated_pid" 2>/dev/null || true
  # A program that is still ending may make a file meanwhile.
  rm -rf "$isolated_dir" 2>/dev/null || { sleep 1; rm -rf "$isolated_dir"; }
  find /sys/fs/cgroup -depth -type d -path "*/$isolated_name*" -exec rmdir {} + 2>/dev/null || true
}
