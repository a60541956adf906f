#!/usr/bin/env bash
# Follows docs/tutorial.md on three minimal Debian machines: writes its files, types its commands, and compares their
# output. The lab stands in for Docker Hub, Debian's mirror, DNS, Let's Encrypt, a mail server and a shared directory.
#   tutorial.sh DIR
set -euo pipefail
image=worker backups=/mnt/backups
. "$(dirname "$0")/nspawn.sh"
page=docs/tutorial.md outside=10.99.0.254 site=guestbook.example.com
home=$dir/laptop peers=() differences=0 owner=
trap 'status=$?; set +e; kill "${peers[@]}"; wait; (exit $status); end' EXIT

start_peer() { # NAME CMD...
  "$root/integration/lab.sh" run "$dir" client "${@:2}" >>"$dir/$1.log" 2>&1 &
  peers+=($!)
}

start_names() {
  start_peer names pebble-challtestsrv -defaultIPv4 $outside -defaultIPv6 '' -dns01 $outside:53 \
    -http01 '' -https01 '' -tlsalpn01 '' -management 127.0.0.1:8055
  await "name server" lab run client curl -sf 127.0.0.1:8055/add-a \
    -d "{\"host\": \"$site\", \"addresses\": [\"10.99.0.1\", \"10.99.0.2\", \"10.99.0.3\"]}"
}

start_authority() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 -subj /CN=pebble \
    -addext "subjectAltName=IP:$outside" -keyout "$dir/key.pem" -out "$home/pebble.pem" 2>/dev/null
  cat >"$dir/pebble.json" <<END
{"pebble": {"listenAddress": "$outside:14000", "managementListenAddress": "$outside:15000", "httpPort": 80,
 "certificate": "$home/pebble.pem", "privateKey": "$dir/key.pem", "certificateValidityPeriod": 7776000}}
END
  start_peer authority env PEBBLE_VA_NOSLEEP=1 pebble -config "$dir/pebble.json" -dnsserver $outside:53
  await "authority" lab run client curl -sf --cacert "$home/pebble.pem" -o "$home/root.pem" \
    https://$outside:15000/roots/0
}

start_mail() {
  start_peer mail "$root/integration/mail-server.py" $outside 587 "$dir"
  await "mail server" grep ready "$dir/mail.log"
}

offer_images() {
  mkdir "$dir/mirror"
  tar -C "$dir/mirror" -xf "$root/.cache/images/tutorial.tar" --strip-components=3 ./srv/packages
  start_peer mirror busybox httpd -f -p $outside:8099 -h "$dir/mirror"
  lab push library/debian:12 "$root/.cache/images/tutorial.tar" >/dev/null
  install -D "$root/integration/postgres-entrypoint.sh" "$dir/postgres/usr/local/bin/docker-entrypoint.sh"
  cp "$root/.cache/images/postgres.tar" "$dir/"
  tar -C "$dir/postgres" -rf "$dir/postgres.tar" ./usr/local
  lab push library/postgres:17 "$dir/postgres.tar" --entrypoint docker-entrypoint.sh --cmd postgres \
    --env PATH=/usr/local/bin:/usr/lib/postgresql/15/bin:/usr/sbin:/usr/bin:/sbin:/bin >/dev/null
}

prepare_machine() { # NUMBER
  local tree=$dir/server$1/root
  make_machine "$1"
  sed -i "s|--insecure-registry|--registry-mirror docker.io=http://$registry &|" "$tree"/etc/orchestrator/*.env
  cat "$dir/mail.pem" >>"$tree/etc/ssl/certs/ca-certificates.crt"
}

# The files are where an installation from source leaves them.
install_orc() {
  mkdir -p "$home/.local/share/orchestrator"
  cp -rL "$ORC_BIN" "$home/.local/bin"
  mv "$home/packages" "$home/.local/share/orchestrator/"
  laptop mkdir guestbook
}

volume() { orc volume ls -o json | jq -er ".[] | select(.copy.leftBehind | not) | $1"; } # FILTER
has_copy_since() { volume "select($(date +%s%3N) - (.standby.lagMs | tonumber) > $1)"; } # MS
await_copy() { await "copy on the standby" has_copy_since $(($(date +%s%3N) + 2000)); }
visit() { laptop curl -sf -m 20 --cacert root.pem https://$site/; }
mails() { grep '^\["' "$dir/mail.log" | jq -r '.[0], .[2]'; }

cut_power() {
  await_copy
  owner=$(volume .hostname)
  lab power-off "${owner/machine/server}"
  patience=180 await "failover" volume "select(.hostname != \"$owner\")"
  patience=180 await "page after the failover" visit
  patience=180 await "alert" eval "mails | grep '$owner: the agent does not answer'"
}

restore_power() {
  lab heal "${owner/machine/server}"
  boot "${owner#machine}"
  await "three nodes" nodes_are 3
  patience=180 await "end of the alert" eval "mails | grep '^Resolved: $owner'"
}

# Does what the page asks for in words.
before() { # COMMAND
  case $1 in
    *"orc secret create"*)
      orc cluster set acme-directory=https://$outside:14000/dir acme-root=pebble.pem >/dev/null
      ;;
    "orc service ls") await "certificate" visit ;;
    "orc volume ls") await_copy ;;
    "curl https://$site/") await "page" visit ;;
  esac
}

# Leaves out what differs between runs: ids, numbers, units of time and size, and the widths of columns.
comparable() {
  sed -E 's/\b([a-z0-9]{12}|[a-f0-9]{8})\b/ID/g; s/[0-9]+([.][0-9]+)?( ?(ms|s|m|min|[KMG]i?B)\b)?/N/g
    s/\s+/ /g; s/^ | $//g'
}

compare() { # OUTPUT SHOWN-LINE
  [[ -z $2 || $2 = ... ]] || grep -qxF -- "$(comparable <<<"$2")" <(comparable <<<"$1") ||
    { echo "tutorial: the output lacks this line of $page: $2" >&2; differences=$((differences + 1)); }
}

# A command that asks for a password reads that of the mail server.
type_command() { # COMMAND
  before "$1" </dev/null
  echo "\$ $1"
  output=$(laptop env -C guestbook "PATH=$home/.local/bin:$PATH" "CURL_CA_BUNDLE=$home/root.pem" \
    timeout 400 bash -eo pipefail -c "curl() { command curl -sS \"\$@\"; }; $1" <<<"letter box" 2>&1) ||
    fail "$1 has failed: $output"
  grep -v '^#[0-9]' <<<"$output" || true
}

# A file's name is the last code in the text before it. A block of text is a mail.
follow_page() { # [LINES, as an address of sed]
  local line block= file= command= output=
  while IFS= read -r -u 3 line; do
    case $block:$line in
      :'```'*) block=${line#'```'} ;;
      :*'**Cut the power'*) cut_power ;;
      :*'**Switch the machine on'*) restore_power ;;
      :*) [[ ! $line =~ \`([^\`]+)\`:$ ]] || file=$home/guestbook/${BASH_REMATCH[1]} ;;
      *:'```') block= ;;
      'console:$ '*\\) command=${line:2:-1} ;;
      'console:$ '*) type_command "${line:2}" ;;
      console:*)
        if [ -n "$command" ]; then type_command "$command$line"; else compare "$output" "$line"; fi
        command=
        ;;
      text:*) compare "$(mails)" "$line" ;;
      *) printf '%s\n' "$line" >>"$file" ;;
    esac
  done 3< <(sed -n "${1:-1,\$}p" "$root/$page")
}

prepare_lab() { # HOSTS
  lab net "$1" 0
  make_laptop
  install_orc
  start_names
  start_authority
  start_mail
  offer_images
  for number in 1 2 3; do prepare_machine $number; done
}

# total-loss.sh goes on from the tutorial's cluster.
[ "${BASH_SOURCE[0]}" = "$0" ] || return 0
prepare_lab 3
follow_page
mails
[ $differences -eq 0 ] || fail "$differences lines differ"
echo "the tutorial works as shown"
