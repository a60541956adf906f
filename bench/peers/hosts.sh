# Sourced by peers.sh: the fence around a system. Each host has its own network, mounts, PIDs, name and cgroup root.
# No host has a default route, and the lab has no link to this machine.
# shellcheck disable=SC2154 # peers.sh sets work, cgroup, system and dir.
registry=10.99.0.254:5000
image=$registry/web:1
workers=(worker1 worker2 worker3)
controllers=(cpu cpuacct cpuset memory devices freezer blkio pids systemd unified)
declare -A first_pids

address_of() { case $1 in control) echo 10.99.0.1 ;; *) echo "10.99.0.1${1#worker}" ;; esac; } # HOST

make_cgroup() { # PATH
  local name
  for name in "${controllers[@]}"; do mkdir "/sys/fs/cgroup/$name/$1"; done
  for name in cpus mems; do cat "/sys/fs/cgroup/cpuset/cpuset.$name" >"/sys/fs/cgroup/cpuset/$1/cpuset.$name"; done
}

join_cgroup() { # HOST
  local name
  for name in "${controllers[@]}"; do echo 0 >"/sys/fs/cgroup/$name/$cgroup/$system/$1/cgroup.procs"; done
}

remove_cgroups() {
  local name end=$((SECONDS + 30))
  while compgen -G "/sys/fs/cgroup/*/$cgroup" >/dev/null; do
    [ $SECONDS -lt $end ] || { say "the cgroups $cgroup remain"; return; }
    for name in "${controllers[@]}"; do
      find "/sys/fs/cgroup/$name/$cgroup" -depth -type d -exec rmdir {} + 2>/dev/null || sleep 0.03
    done
  done
}

on() ( # HOST COMMAND...
  join_cgroup "$1"
  exec nsenter -t "${first_pids[$1]}" -m -u -i -n -p -C \
    env -i "PATH=$PATH" HOME=/var/lib TMPDIR=/run/tmp CHECKPOINT_DISABLE=1 "${@:2}"
)
daemon() { on "$1" setsid -f "${@:2}" </dev/null >>"$dir/$1-$2.log" 2>&1; } # HOST PROGRAM ARGS...

mount_own_files() { # HOST
  local disk=$dir/$1 pair
  mkdir -p "$disk"/{lib,log,opt,etc,etc.work}
  mount -t overlay -o "lowerdir=/etc,upperdir=$disk/etc,workdir=$disk/etc.work" overlay /etc
  rm -f /etc/resolv.conf /etc/machine-id /etc/hosts
  echo "nameserver 10.99.0.254" >/etc/resolv.conf
  echo "127.0.0.1 localhost $1" >/etc/hosts
  tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
  for pair in lib:/var/lib log:/var/log opt:/opt; do mount --bind "$disk/${pair%:*}" "${pair#*:}"; done
  mount -t tmpfs -o mode=755 tmpfs /run
  mount -t tmpfs -o mode=755 tmpfs /dev/shm
  mkdir -m 1777 /run/tmp
  mount --bind /dev/null /dev/kmsg
}

mount_own_cgroups() {
  local name
  umount -l /sys
  mount -t sysfs sysfs /sys
  mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
  for name in "${controllers[@]}"; do
    mkdir "/sys/fs/cgroup/$name"
    case $name in
      unified) mount -t cgroup2 cgroup2 "/sys/fs/cgroup/$name" ;;
      *) mount -t cgroup -o "${name/systemd/none,name=systemd}" cgroup "/sys/fs/cgroup/$name" ;;
    esac
  done
}

# The files of the machine become read-only, and so do all kernel settings outside the host's network.
protect_machine() {
  local path
  for path in /proc/sys/net /sys/devices/virtual/net /proc/sys; do mount --rbind $path $path; done
  for path in /proc/sys /sys /; do mount -o remount,bind,ro $path; done
  [ ! -w /proc/sys/vm/swappiness ] && [ ! -w /sys/module/nf_conntrack/parameters/hashsize ] ||
    die "the host could change this machine"
}

# This is the first process of a host.
be_host() { # HOST
  [ $$ = 1 ] || die "this is not a namespace of its own"
  hostname "$1"
  mount_own_files "$1"
  mount_own_cgroups
  protect_machine
  ! has boot || "${system}_boot"
  mount --make-rshared /
  touch /var/log/booted
  exec tini-static -- sleep infinity
}

start_host() { # HOST
  local starter
  make_cgroup "$cgroup/$system/$1"
  (join_cgroup "$1"; exec unshare --net --mount --pid --uts --ipc --cgroup --fork --kill-child --mount-proc \
    bench/peers.sh --host "$system" "$1") 2>"$dir/$1.log" &
  starter=$!
  disown
  await 30 "test -e $dir/$1/log/booted"
  first_pids[$1]=$(pgrep -P $starter)
  ip link add "$1" up master sw type veth peer name eth0 netns "${first_pids[$1]}"
  on "$1" sh -ec "ip link set lo up; ip addr add $(address_of "$1")/24 dev eth0; ip link set eth0 up"
}

cut_power() { ip link set "$1" down; kill -9 "${first_pids[$1]}"; } # HOST

push() { # IMAGE COMMAND
  orc image import "$work/image.tar" "$1" --insecure-registry $registry --cmd "$2" >>"$dir/cli.log" 2>&1
}

start_registry() {
  printf 'version: 0.1\nstorage: {filesystem: {rootdirectory: %s}}\nhttp: {addr: "%s"}\n' "$dir/registry" $registry \
    >"$dir/registry.yml"
  docker-registry serve "$dir/registry.yml" >"$dir/registry.log" 2>&1 &
  await 30 "curl -sf http://$registry/v2/"
  push $image /bin/serve
  push $registry/pause:1 "/bin/sleep 9999999"
}

make_lab() {
  local host
  [ "$(ip -o link | wc -l)" = 1 ] && [ $$ = 1 ] || die "this is not a namespace of its own"
  echo "nameserver 10.99.0.254" >"$dir/resolv.conf"
  mount --bind "$dir/resolv.conf" /etc/resolv.conf
  ip link set lo up
  ip link add sw up address 02:99:00:00:00:fe type bridge
  ip addr add 10.99.0.254/24 dev sw
  start_registry
  make_cgroup "$cgroup/$system"
  for host in control "${workers[@]}"; do start_host "$host"; done
}
