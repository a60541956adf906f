# Sourced by scripts that install from a release. It adds a web server to the machines of nspawn.sh.
. "$(dirname "$0")/nspawn.sh"
address=http://10.99.0.254:8098 www=$dir/release/www

serve_release() {
  "$root/integration/trial-release.sh" "$dir/release" $address "$ORC_BIN" >/dev/null
  version=$(<"$www/latest")
  nsenter --net="/run/netns/$(<"$dir/prefix")-client" busybox httpd -f -p "${address#*//}" -h "$www" \
    </dev/null >/dev/null 2>&1 &
  web_server=$!
  await "web server" lab run client curl -sf $address/latest
}
trap 'status=$?; set +e; [ -z "${web_server:-}" ] || kill $web_server; (exit $status); end' EXIT

# Makes $address/NAME, in which a command has changed one file.
mirror() { # NAME FILE CMD...
  mkdir "$www/$1"
  cp -al "$www"/{latest,"$version",apt,rpm} "$www/$1/"
  cp --remove-destination "$www/$2" "$www/$1/$2"
  "${@:3}" "$www/$1/$2"
}

download() { on "$1" "/usr/lib/apt/apt-helper -qq download-file $address/$2 $3 2>/dev/null"; } # NUMBER PATH FILE

installs_nothing() { # NUMBER WORDS SCRIPT
  refused "$2" on "$1" "$3"
  on "$1" '! ls /usr/bin/orc* /usr/local/bin/orc* /usr/share/orchestrator 2>/dev/null | grep .' ||
    fail "$3 has installed something"
}

has_release() { # NUMBER
  [ "$(on "$1" 'orcd --version; cat /usr/share/orchestrator/releases-address' | xargs)" = "$version $address" ] ||
    fail "machine $1 lacks the release or its address"
  ! on "$1" 'systemctl is-active orcd-server orcd-agent' >/dev/null || fail "the installation has started a unit"
}

# From here on, orc is the one that the install script has put into the home directory of the laptop's user.
install_on_laptop() {
  rm -r "$dir/laptop/packages"
  laptop sh -c "curl -fsSL $address/install.sh | sh"
  orc() { laptop timeout 300 "$dir/laptop/.local/bin/orc" "$@"; }
}
