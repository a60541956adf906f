# Sourced after nspawn.sh: an emulated arm64 machine with Debian 12, systemd and sshd. It is machine 9 of the lab.
. "$root/scripts/debian.sh"
arm=$dir/arm64 arm_pid=

# Prints the directory with the files of a kernel, whose pages have 4 or 16 KiB.
arm_kernel() { # 4k|16k
  local release=bookworm name=linux-image-cloud-arm64
  [ "$1" = 4k ] || release=trixie name=linux-image-arm64-16k
  unpacked $release arm64 "$(other_apt $release arm64 apt-cache depends $name | awk '/Depends:/ { print $2; exit }')"
}

make_arm_tree() { # KERNEL
  local tree=$arm/root unit
  mkdir -p "$tree"
  tar -C "$tree" -xf "$("$root/scripts/tools/arm64-image.sh")"
  cp -r "$(find "$1" -maxdepth 3 -type d -name modules)" "$tree/usr/lib/"
  depmod -b "$tree" "$(ls "$tree/usr/lib/modules")"
  echo arm >"$tree/etc/hostname"
  echo '127.0.0.1 localhost arm' >"$tree/etc/hosts"
  rm -f "$tree/etc/resolv.conf" "$tree"/etc/apt/sources.list{,.d/*} "$tree"/etc/systemd/system/timers.target.wants/*
  echo "nameserver 10.99.0.254" >"$tree/etc/resolv.conf"
  echo 'AuthorizedKeysFile /etc/ssh/keys' >"$tree/etc/ssh/sshd_config.d/keys.conf"
  install -m 644 "$dir/laptop/key.pub" "$tree/etc/ssh/keys"
  mkdir "$tree/etc/orchestrator"
  echo "ORCD_FLAGS=\"--insecure-registry $registry\"" >"$tree/etc/orchestrator/agent.env"
  # An emulated machine is so slow that it often misses heartbeats.
  echo "ORCD_FLAGS=--insecure-registry $registry --node-down-after 60s" >"$tree/etc/orchestrator/server.env"
  # Nobody logs in, and each of these costs seconds.
  for unit in getty-static getty@tty1 serial-getty@ttyAMA0 systemd-logind e2scrub_reap; do
    ln -s /dev/null "$tree/etc/systemd/system/$unit.service"
  done
}

# The machine has no udev, so its first program loads the drivers and gives it an address.
make_arm_initrd() {
  local tree=$arm/root files=$arm/initrd.d module count=10
  mkdir -p "$files"/{bin,dev,new}
  cp "$tree/bin/busybox" "$files/bin/"
  for module in $(modprobe -d "$tree" -S "$(ls "$tree/usr/lib/modules")" -a --show-depends \
    virtio_pci virtio_blk virtio_net crc32c_generic ext4 | awk '$1 == "insmod" && !seen[$2]++ { print $2 }'); do
    xz -dcf "$module" >"$files/$count.ko"
    count=$((count + 1))
  done
  install -m 755 /dev/stdin "$files/init" <<'END'
#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t devtmpfs dev /dev
for module in /*.ko; do insmod "$module"; done
ip addr add 10.99.0.9/24 dev eth0 && ip link set eth0 up && ip route add default via 10.99.0.254
until [ -e /dev/vda ]; do sleep 0.1; done
mount -t ext4 /dev/vda /new && umount /dev && exec switch_root /new /lib/systemd/systemd
END
  (cd "$files" && find . | cpio --quiet -o -H newc) >"$arm/initrd"
}

# Boots the machine. COMMAND may first add files to its disk, whose directory it gets as its last argument.
start_arm() { # 4k|16k [COMMAND...]
  local kernel processor=cortex-a72
  # Only newer processors have pages of 16 KiB.
  [ "$1" = 4k ] || processor=cortex-a76
  kernel=$(arm_kernel "$1")
  make_arm_tree "$kernel"
  [ $# -eq 1 ] || "${@:2}" "$arm/root"
  make_arm_initrd
  truncate -s 6G "$arm/disk"
  mke2fs -q -t ext4 -d "$arm/root" "$arm/disk"
  rm -rf "$arm/root"
  lab run client ip tuntap add tap-arm mode tap
  lab run client ip link set tap-arm master sw up
  nsenter "--net=/run/netns/$(cat "$dir/prefix")-client" -- qemu-system-aarch64 -M virt -accel tcg,thread=multi \
    -cpu $processor -m 3000 -smp 2 -nodefaults -no-user-config -display none -no-reboot -serial "file:$arm/console" \
    -kernel "$kernel"/boot/vmlinuz-* -initrd "$arm/initrd" -drive "file=$arm/disk,if=virtio,format=raw,cache=unsafe" \
    -append "console=ttyAMA0 quiet panic=-1 mitigations=off init_on_alloc=0 norandmaps apparmor=0" \
    -netdev tap,id=net,ifname=tap-arm,script=no,downscript=no -device virtio-net-pci,netdev=net,romfile= \
    </dev/null >"$arm/log" 2>&1 &
  arm_pid=$!
  patience=300 await "ssh to the arm64 machine" on 9 'systemctl is-active multi-user.target'
}

stop_arm() {
  [ -n "$arm_pid" ] || return 0
  kill "$arm_pid" && wait "$arm_pid" || true
  arm_pid=
  lab run client ip link del tap-arm
  rm -rf "$arm"
}

end_with_arm() {
  local status=$?
  [ $status -eq 0 ] || { tail "$arm"/{log,console}; on 9 'journalctl -n 15 -u "orcd-*"'; } >&2 || true
  [ -n "${KEEP:-}" ] || stop_arm
  set +e
  (exit $status)
  end
  exit $status
}
trap end_with_arm EXIT
