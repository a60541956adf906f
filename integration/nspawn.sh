# Sourced by scripts that need minimal Debian machines with systemd and sshd, and a laptop that reaches them by ssh. The
# machines are containers of systemd-nspawn in the network of a lab. The script's first argument is the lab's directory.
root=$(cd "$(dirname "$0")/.." && pwd)
export ORC_BIN=${ORC_BIN:-$root/out/bin} ORC_LAB_OWN_FILES=1
mkdir -p "$1"
dir=$(cd "$1" && pwd)
registry=10.99.0.254:5000
. "$root/integration/checks.sh"
laptop() { lab run laptop env -u ORC_CONTEXT "PATH=$ORC_BIN:$PATH" "$@"; }
orc() { laptop timeout 200 orc "$@"; }
on() { laptop ssh "root@10.99.0.$1" "$2"; } # NUMBER SCRIPT

end() {
  [ $? -eq 0 ] || for number in 1 2 3; do
    on $number 'journalctl -n 15 -u "orcd-*"' || tail "$dir/server$number/log" || true
  done >&2
  [ -n "${KEEP:-}" ] || lab down
}
trap end EXIT

make_machine() { # NUMBER
  local tree=$dir/server$1/root
  mkdir "$tree"
  tar -C "$tree" -xf "$root/.cache/images/${image:-server}.tar"
  echo "machine$1" >"$tree/etc/hostname"
  rm -f "$tree/etc/resolv.conf" "$tree"/etc/apt/sources.list{,.d/*} "$tree"/etc/systemd/system/timers.target.wants/*
  echo "nameserver 10.99.0.254" >"$tree/etc/resolv.conf"
  printf '127.0.0.1 localhost machine%s\n' "$1" >"$tree/etc/hosts"
  useradd --prefix "$tree" -m -s /bin/bash -p '*' ops
  echo 'ops ALL=(ALL) NOPASSWD: ALL' >"$tree/etc/sudoers.d/ops"
  echo 'AuthorizedKeysFile /etc/ssh/keys' >"$tree/etc/ssh/sshd_config.d/keys.conf"
  install -m 644 "$dir/laptop/key.pub" "$tree/etc/ssh/keys"
  # The lab's registry has no certificate. The setup must keep these flags.
  mkdir "$tree/etc/orchestrator"
  echo "ORCD_FLAGS=\"--insecure-registry $registry\"" >"$tree/etc/orchestrator/agent.env"
  echo "ORCD_FLAGS=--insecure-registry $registry" >"$tree/etc/orchestrator/server.env"
  # nspawn mounts the cgroups read-only, and offers no loop devices.
  cat >"$tree/etc/rc.local" <<'END'
#!/bin/sh
mknod /dev/loop-control c 10 237; for number in $(seq 0 63); do mknod /dev/loop$number b 7 $number; done
for place in /sys/fs/cgroup/*/; do mount -o remount,bind,rw "$place"; done; true
END
  chmod +x "$tree/etc/rc.local"
  boot "$1"
}

# The machine runs in cgroups with the name of its host, so that lab.sh ends and removes all of it.
boot() { # NUMBER
  local name host=server$1
  name=$(cat "$dir/prefix")-$host
  (
    for hierarchy in $(findmnt -rno TARGET -t cgroup,cgroup2); do
      for group in "$hierarchy/$name" "$hierarchy/$name/machine"; do
        mkdir -p "$group"
        for file in cpuset.cpus cpuset.mems; do [ ! -e "$group/$file" ] || cat "$group/../$file" >"$group/$file"; done
      done
      echo $BASHPID >"$group/cgroup.procs"
    done
    SYSTEMD_SECCOMP=0 SYSTEMD_NSPAWN_LOCK=0 SYSTEMD_NSPAWN_API_VFS_WRITABLE=network exec setsid unshare --mount sh -c \
      'mkdir -p /run/systemd; mount -t tmpfs run /run/systemd; exec "$@"' - systemd-nspawn --quiet --boot --keep-unit \
      --register=no --console=pipe --capability=all --resolv-conf=off --link-journal=no --machine "machine$1" \
      --directory "$dir/$host/root" --network-namespace-path "/run/netns/$name" \
      ${DOTNET_ROOT:+--bind-ro "$DOTNET_ROOT"} ${backups:+--bind "$dir/backups:$backups"}
  ) </dev/null >>"$dir/$host/log" 2>&1 &
  disown
  await "ssh to machine $1" on "$1" 'systemctl is-active multi-user.target'
  # udev gives the device this mode. The machine has no udev, and its own file copies the mode of this host's.
  on "$1" '[ ! -e /dev/net/tun ] || mountpoint -q /dev/net/tun || chmod 666 /dev/net/tun' </dev/null
}

make_laptop() {
  laptop ssh-keygen -q -t ed25519 -N '' -f key
  cat >"/proc/$(<"$dir/disks/laptop/pid")/root/etc/ssh/ssh_config" <<END
IdentityFile $dir/laptop/key
UserKnownHostsFile $dir/laptop/known_hosts
StrictHostKeyChecking accept-new
BatchMode yes
LogLevel ERROR
END
  PROGRAMS=$ORC_BIN QUICK=1 PACKAGES=$dir/laptop/packages "$root/scripts/releasing/package.sh" >/dev/null
}

nodes_are() { [ "$(orc node ls -o json | grep -c NODE_READY)" -eq "$1" ]; }
