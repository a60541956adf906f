# Sourced by scripts that need machines with the real Docker Engine and sshd in a lab whose hosts share no disk.
# The script's first argument is the lab's directory.
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
export ORC_BIN=${ORC_BIN:-$root/out/bin} ORC_LAB_OWN_FILES=1
mkdir -p "$1"
dir=$(cd "$1" && pwd)
registry=10.99.0.254:5000
peer=$("$root/scripts/docker-peer.sh")
. "$root/integration/checks.sh"
laptop() { lab run laptop env "PATH=$ORC_BIN:$PATH" "$@"; }
orc() { laptop timeout 300 orc "$@"; }
# Runs a script on agentN, which has the address 10.99.0.1N.
on() { lab run "agent$1" env "PATH=$dir/agent$1/docker/bin:$PATH" bash -euc "$2"; } # NUMBER SCRIPT
root_of() { echo "/proc/$(<"$dir/disks/$1/pid")/root"; } # MACHINE

start_cluster() { # WORKERS MACHINES
  local number
  lab net 1 "$2"
  lab start server1
  await "cluster" test -s "$dir/server1/data/admin.json"
  cp "$dir/server1/data/admin.json" "$dir/admin.json"
  await "server" orc node ls
  for number in $(seq "$1"); do lab start "agent$number"; done
  await "workers" eval "[ \$(orc node ls -o json | grep -c NODE_READY) -eq $1 ]"
  laptop ssh-keygen -q -t ed25519 -N '' -f key
  printf '%s\n' "IdentityFile $dir/laptop/key" "UserKnownHostsFile $dir/laptop/known_hosts" "BatchMode yes" \
    "StrictHostKeyChecking accept-new" "LogLevel ERROR" >"$(root_of laptop)/etc/ssh/ssh_config"
}

# Lets root log in, and also the user "ops", who is in Docker's group.
start_docker() { # NUMBER [DAEMON.JSON]
  local home=$dir/agent$1/docker
  mkdir -p "$home"
  cp -r "$peer"/{bin,cli-plugins} "$home/"
  cp "$dir/laptop/key.pub" "$home/keys"
  echo "${2:-"{}"}" >"$home/daemon.json"
  on "$1" "mkdir -p /run/sshd /root/.docker; ln -s /run /var/run; ln -s $home/cli-plugins /root/.docker/
    groupadd -f docker; useradd -l -M -d / -G docker -p '*' ops; usermod -p '*' root
    echo '127.0.0.1 agent$1' >>/etc/hosts; mount --make-rshared /; ssh-keygen -q -t ed25519 -N '' -f $home/host-key
    /usr/sbin/sshd -f /dev/null -h $home/host-key -o AuthorizedKeysFile=$home/keys -o StrictModes=no -D </dev/null \
      &>$home/sshd.log &"
  start_dockerd "$1"
}

start_dockerd() { # NUMBER
  local home=$dir/agent$1/docker
  on "$1" "setsid $home/bin/dockerd --config-file $home/daemon.json --insecure-registry $registry \
    --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent /$(<"$dir/prefix")-agent$1-builds </dev/null &>>$home/log &"
  await "Docker on agent$1" on "$1" 'docker info'
}

# Docker's shims have no path of the lab in their command lines, so the lab would not find them.
stop_machines() {
  local machine
  for machine in "$dir"/agent*/docker; do
    [ -d "$machine" ] || continue
    ip netns pids "$(<"$dir/prefix")-$(basename "$(dirname "$machine")")" | xargs -r kill -9 2>/dev/null || true
  done
  lab down
}
