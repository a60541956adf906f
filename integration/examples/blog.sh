#!/usr/bin/env bash
# Runs manifests/blog with Debian's WordPress and MariaDB, and with a certificate from Pebble. See lib.sh.
# shellcheck source=integration/examples/lib.sh
. "$(dirname "$0")/lib.sh"
host=blog.example.com holder=mariadb.1
variables+=("BLOG_HOST=$host")

offer_images() {
  local added=$root/integration/examples/images
  push_with wordpress:6-apache wordpress "$added/wordpress" --entrypoint docker-entrypoint.sh --stop-signal SIGWINCH \
    --env PHP_INI_SCAN_DIR=:/usr/local/etc/php/conf.d
  push_with mariadb:11 mariadb "$added/mariadb" --entrypoint docker-entrypoint.sh
  start_authority
}

start_authority() {
  local certificate=$dir/laptop/pebble.pem
  start_peer names pebble-challtestsrv -defaultIPv4 '' -defaultIPv6 '' -dns01 $outside:53 \
    -http01 '' -https01 '' -tlsalpn01 '' -management 127.0.0.1:8055
  await "name server" web 127.0.0.1:8055/add-a -d "{\"host\": \"$host\", \"addresses\": [\"$(address_of agent1)\"]}"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 1 -subj /CN=pebble \
    -addext "subjectAltName=IP:$outside" -keyout "$dir/key.pem" -out "$certificate" 2>/dev/null
  cat >"$dir/pebble.json" <<END
{"pebble": {"listenAddress": "$outside:14000", "managementListenAddress": "$outside:15000", "httpPort": 80,
 "certificate": "$certificate", "privateKey": "$dir/key.pem", "certificateValidityPeriod": 7776000}}
END
  start_peer authority env PEBBLE_VA_NOSLEEP=1 pebble -config "$dir/pebble.json" -dnsserver $outside:53
  await authority web --cacert "$certificate" -o "$dir/root.pem" https://$outside:15000/roots/0
  orc cluster set acme-directory=https://$outside:14000/dir "acme-root=$certificate"
}

visit() { # PATH OPTIONS...
  web --cacert "$dir/root.pem" --resolve "$host:443:$(address_of agent1)" -b "$dir/cookies" "https://$host$1" "${@:2}"
}
# All calls use the cookie of the first login, so each step also shows that the login has survived.
api() { # ROUTE OPTIONS...
  visit "/?rest_route=/wp/v2/$1" -H "X-WP-Nonce: $(visit '/wp-admin/admin-ajax.php?action=rest-nonce')" "${@:2}"
}

set_up() {
  await "certificate" visit /wp-admin/install.php
  visit '/wp-admin/install.php?step=2' -d "weblog_title=Cakes&user_name=ann&admin_email=ann@example.com" \
    -d "admin_password=$password&admin_password2=$password" | grep 'Success!'
  visit /wp-login.php -c "$dir/cookies" -d "log=ann&pwd=$password"
  api users/me | jq -e '.name == "ann"'
}

# Publishes a post that links to an upload. The first one is far above PHP's own limit.
add() { # NAME
  local file=$dir/$1.txt size=100K url
  [ "$1" != first ] || size=20M
  head -c $size /dev/urandom | base64 >"$file"
  url=$(api media -F "file=@$file" | jq -er .source_url) &&
    api posts -d "status=publish&slug=$1&title=$1" --data-urlencode "content=$url" | jq -e .id
}

has() { # NAME
  local path
  path=$(visit "/?rest_route=/wp/v2/posts&slug=$1" | jq -er '.[0].content.rendered' | grep -o '/wp-content/.*\.txt') &&
    visit "$path" | cmp - "$dir/$1.txt"
}

# MariaDB keeps its first password, so a rotation must not look like a success.
wrong_password() {
  orc secret rotate blog/password --detach 2>&1 | grep 'keeps its old password'
  await "word of the failure" eval 'orc ps blog | grep "not ready: HTTP 500"'
  orc rollback blog --yes
  recovers wrong-password
}

live first_apply update wrong_password drain power_cut server_reboot restore
