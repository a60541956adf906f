# Sourced by the scripts that test three emulated workers with systemd. Their arguments are KERNEL INITRD DISK
# KERNEL-FLAGS.
kernel=$1 initrd=$2 disk=$3 flags=$4
dir=$(mktemp -d) machines=() visitor='' patience=240 cores=2
. integration/standby/common.sh
trap '[ $? = 0 ] || grep -ahv FAILED "$dir"/console* | tail -n 15
  { kill -9 $visitor "${machines[@]}"; wait; } 2>/dev/null; lab down' EXIT

in_lab() { exec nsenter "--net=/run/netns/$(<"$dir/prefix")-client" -- "$@"; }
is_ready() { mentions " worker$1 +ready " orc node ls; }
count_boots() { grep -c 'reboot: Restarting system' "$dir/console$1" || true; }
has_rebooted() { [ "$(count_boots "$1")" -gt 0 ]; }
on_worker() { # NUMBER SCRIPT
  (in_lab bash -c 'exec 3<>"/dev/tcp/$0/9999" && echo "{ $1; } 2>&1 </dev/null; exit" >&3 && cat <&3' \
    "10.99.0.2$1" "$2")
}

boot() { # NUMBER
  in_lab qemu-system-x86_64 -accel tcg,thread=multi -cpu qemu64 -m 1200 -smp "$cores" -nodefaults -no-user-config \
    -display none -kernel "$kernel" -initrd "$initrd" -append "console=ttyS0 quiet panic=-1 $flags worker=$1" \
    -serial "file:$dir/console$1" -drive "file=$dir/disk$1,if=virtio,format=raw,cache=unsafe" \
    -drive "file=$dir/token,if=virtio,format=raw,readonly=on" \
    -netdev "tap,id=net,ifname=guest$1,script=no,downscript=no" \
    -device "virtio-net-pci,netdev=net,romfile=,mac=52:54:00:00:00:0$1" </dev/null &
  machines[$1]=$!
}

start_workers() {
  local number
  lab up 1 0
  (umask 077; orc cluster info --tokens -o json | jq -r .agentToken >"$dir/token")
  truncate -s 512 "$dir/token"
  for number in 1 2 3; do
    cp --sparse=always "$disk" "$dir/disk$number"
    lab run client sh -c "ip tuntap add guest$number mode tap && ip link set guest$number master sw up"
    boot "$number"
  done
  for number in 1 2 3; do await "worker$number" is_ready "$number"; done
}
