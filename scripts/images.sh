#!/usr/bin/env bash
# Makes the root file systems of the demo's and the tests' images from Debian itself, once: .cache/images/NAME.tar.
#   scripts/images.sh NAME...
# Names: busybox debian flask nginx redis python postgres tutorial guest storage server worker dnf guarded trixie
#        patroni postgres17 wordpress mariadb prometheus recipes webdav
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
cache=$root/.cache/images
mkdir -p "$cache"

make_busybox() {
  local tree
  tree=$(mktemp -d)
  chmod 755 "$tree"
  mkdir -p "$tree"/{bin,etc,tmp,var,proc,sys,dev,root}
  chmod 1777 "$tree/tmp"
  cp "$(type -P busybox)" "$tree/bin/busybox"
  local applet
  for applet in $("$tree/bin/busybox" --list); do
    [ "$applet" = busybox ] || ln -s busybox "$tree/bin/$applet"
  done
  printf 'root:x:0:0:root:/root:/bin/sh\nwww:x:33:33:www:/:/bin/sh\n' >"$tree/etc/passwd"
  printf 'root:x:0:\nwww:x:33:\n' >"$tree/etc/group"
  pack "$tree" "$1"
}

# Prints a new directory with busybox, with files of this machine, and with the libraries that these need.
borrow() { # PATH...
  local tree library
  "$0" busybox >&2
  tree=$(mktemp -d)
  tar -C "$tree" -xf "$cache/busybox.tar"
  tar -C / --exclude={'*/bitcode','llvmjit*','python3*/config-*'} -cf - "${@/#/.}" | tar -C "$tree" -xf -
  while read -r library; do
    mkdir -p "$tree$(dirname "$library")"
    cp -L "$library" "$tree$library"
  done < <(find "$tree/usr" -type f \( -executable -o -name '*.so' \) -exec ldd {} + 2>/dev/null |
    grep -oP '/[^ ]+(?= \(0x)' | sort -u)
  echo "$tree"
}
pack() { tar -C "$1" -cf "$2" . && rm -rf "$1"; } # DIRECTORY FILE

make_postgres() {
  local tree
  tree=$(borrow /usr/{lib,share}/postgresql/15 /usr/bin/{flock,setpriv} /usr/share/zoneinfo/Etc)
  echo 'postgres:x:70:70:postgres:/var/lib/postgresql:/bin/sh' >>"$tree/etc/passwd"
  echo 'postgres:x:70:' >>"$tree/etc/group"
  pack "$tree" "$1"
}

# The server is another name of a program of redis-tools. That package installs no service on this machine.
make_redis() {
  local tree
  tree=$(borrow /usr/bin/redis-{check-rdb,cli})
  ln -s redis-check-rdb "$tree/usr/bin/redis-server"
  pack "$tree" "$1"
}

make_webdav() { pack "$(borrow /usr/sbin/nginx /usr/bin/flock)" "$1"; }

make_python() {
  local tree python modules=(flask werkzeug jinja2 markupsafe itsdangerous click redis packaging)
  python=$(readlink -f /usr/bin/python3)
  tree=$(borrow /usr/bin/python3 "$python" "${python/bin/lib}" "${modules[@]/#//usr/lib/python3/dist-packages/}")
  pack "$tree" "$1"
}

debian() { # FILE PACKAGES [HOOK...]
  local file=$1 include=$2
  shift 2
  mmdebstrap --quiet --variant=minbase --include="$include" --dpkgopt='path-exclude=/usr/share/doc/*' \
    --dpkgopt='path-exclude=/usr/share/man/*' "$@" "${release:-bookworm}" "$file"
}

make_flask() { debian "$1" python3-flask,python3-redis; }

# Debian with a directory of packages, from which a build can install programs without the internet: a web server at
# the address in sources.list must serve /srv/packages.
offering() { # FILE PACKAGES [HOOK...]
  local source='deb [trusted=yes] http://10.99.0.254:8099/ ./'
  debian "$1" "${installed:-ca-certificates}" "${@:3}" --customize-hook="$0 packages-of \"\$1\" $2" \
    --customize-hook="rm -f \"\$1\"/etc/apt/sources.list.d/*; echo '$source' >\"\$1\"/etc/apt/sources.list"
}
make_debian() { offering "$1" "fortunes cowsay"; }
make_tutorial() { offering "$1" "gunicorn python3-flask python3-psycopg2"; }
make_patroni() { release=trixie offering "$1" "patroni postgresql python3-etcd etcd-server etcd-client"; }
make_recipes() { release=trixie offering "$1" "keepalived busybox rsyslog rsyslog-docker"; }
download_packages() { # ROOT PACKAGE...
  local file directory=$1/srv/packages
  shift
  mkdir -p "$directory"
  rm -f "$directory"/../../var/cache/apt/archives/*.deb
  APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get install -y --download-only -o APT::Install-Recommends=1 "$@" >/dev/null
  mv "$directory"/../../var/cache/apt/archives/*.deb "$directory/"
  cd "$directory"
  for file in *.deb; do
    dpkg-deb -f "$file"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' \
      "$file" "$(stat -c %s "$file")" "$(sha256sum "$file" | cut -d' ' -f1)"
  done >Packages
}
if [ "${1:-}" = packages-of ]; then
  shift
  download_packages "$@"
  exit
fi

# The entry point in integration/ expects the user of the other image.
make_postgres17() {
  release=trixie installed=postgresql-17 offering "$1" "pgbackrest ca-certificates" \
    --customize-hook='find "$1"/var/lib/postgresql -mindepth 1 -delete' \
    --customize-hook='chroot "$1" sh -c "usermod -u 70 postgres && groupmod -g 70 postgres"'
}
make_nginx() { debian "$1" nginx-light; }
# The tests of the examples add the entry points in integration/examples/images to these.
make_wordpress() { debian "$1" wordpress,wordpress-theme-twentytwentythree,libapache2-mod-php,php-mysql,curl; }
make_mariadb() { debian "$1" mariadb-server,gosu --customize-hook='find "$1"/var/lib/mysql -mindepth 1 -delete'; }
# The exporter is only unpacked, because its package would install a service on this machine.
make_prometheus() {
  local tree
  tree=$(borrow /usr/bin/prometheus)
  env -C "$tree/tmp" apt-get download -qq prometheus-node-exporter
  dpkg-deb --fsys-tarfile "$tree"/tmp/*.deb | tar -C "$tree" -xf - ./usr/bin/prometheus-node-exporter
  rm "$tree"/tmp/*.deb
  install -d -o 65534 -g 65534 "$tree/prometheus"
  pack "$tree" "$1"
}
# Not images: the disks of the emulated machines in scripts/testing/test-v2.sh.
machine=systemd,iproute2,nftables,libnftables1,procps,kmod,ca-certificates,btrfs-progs
make_guest() {
  debian "$1" "$machine,curl,docker-registry" \
    --customize-hook='rm "$1"/etc/systemd/system/*.wants/docker-registry.service'
}
# The machines of integration/machines.sh, which users reach by ssh.
server=systemd,libnftables1,libssl3,ca-certificates,openssh-server,sudo,iproute2
make_server() { debian "$1" $server; }
make_worker() { debian "$1" $server,btrfs-progs,wireguard-go; }
make_dnf() { debian "$1" $server,dnf,rpm; }
# The scripts of these packages run in an empty network namespace, so that they cannot change this machine's firewall.
make_guarded() {
  local install='apt-get install -qy --no-install-recommends ufw firewalld'
  debian "$1" $server,dbus,nftables,wireguard-go \
    --customize-hook="APT_CONFIG=\$MMDEBSTRAP_APT_CONFIG $install --download-only" \
    --customize-hook="unshare --net chroot \"\$1\" sh -c '$install && systemctl disable firewalld'"
}
make_storage() { debian "$1" "$machine,nfs-kernel-server,samba,apparmor"; }
make_trixie() { release=trixie debian "$1" "$machine"; }

for name in "$@"; do
  [ -s "$cache/$name.tar" ] && [ "$cache/$name.tar" -nt "$0" ] && continue
  echo "making image $name (once, cached in .cache/images)"
  "make_$name" "$cache/$name.tar.new.tar"
  mv "$cache/$name.tar.new.tar" "$cache/$name.tar"
done
