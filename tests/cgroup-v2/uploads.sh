# Has the application of shared.sh, and its client.
push_images() {
  mkdir -p "$dir/image/uploads"
  echo 'from the image' >"$dir/image/uploads/seed"
  cat >"$dir/image/nginx.conf" <<'END'
pid /tmp/pid;
events {}
http {
  access_log off;
  client_body_temp_path /uploads/.parts;
  proxy_temp_path /tmp; fastcgi_temp_path /tmp; uwsgi_temp_path /tmp; scgi_temp_path /tmp;
  server { listen 8000; root /uploads; dav_methods PUT; autoindex on; client_max_body_size 0; }
}
END
  cp .cache/images/webdav.tar "$dir/webdav.tar"
  tar -C "$dir/image" --owner 33 --group 33 --append -f "$dir/webdav.tar" ./uploads ./nginx.conf
  lab push webdav:1 "$dir/webdav.tar" >/dev/null
}

deploy_site() { # RELEASE [VOLUME-KEY NETWORK-KEY]
  apply <<END
name: site
services:
  web:
    image: $registry/webdav:1
    command: [/usr/sbin/nginx, -e, stderr, -c, /nginx.conf, -g, "daemon off;"]
    user: "33:33"
    stop_signal: SIGQUIT
    environment: {RELEASE: "$1"}
    ports: ["8080:8000"]
    volumes: ["uploads:/uploads", "local:/local"]
    networks: [net$(($1 > 2))]
    deploy: {replicas: 3}
networks:
  net$(($1 > 2)): {${3:-}}
volumes:
  uploads: {x-orc-shared: true, ${2:-}}
  local: {x-orc-ephemeral: true}
END
}

ask() { (in_lab curl -sf -m 20 "http://10.99.0.2$entry:8080/$1" "${@:2}"); } # PATH [OPTION...]

# Each acknowledged upload is read at once, mostly from another replica.
upload() {
  local name
  while sleep 0.2; do
    name=u$(now_ms)
    if ! ask "$name" -X PUT --data "$name" >/dev/null; then
      echo "$name" >>"$dir/failed"
      continue
    fi
    echo "$name $(now_ms)" >>"$dir/acknowledged"
    [ "$(ask "$name" || [ $? = 22 ] || echo "$name")" = "$name" ] || echo "$name" >>"$dir/unseen"
  done
}
start_uploads() { # WORKER
  entry=$1
  : >"$dir/acknowledged" >"$dir/failed" >"$dir/unseen"
  upload &
  visitor=$!
  await_uploads
}
stop_uploads() { kill "$visitor" && { wait "$visitor" || true; } 2>/dev/null; visitor=; }
has_uploads() { [ "$(wc -l <"$dir/acknowledged")" -ge "$1" ]; }
await_uploads() { await "uploads" has_uploads $(($(wc -l <"$dir/acknowledged") + 6)); }

# Sets failures and report.
check_uploads() { # ALLOWED-LOSS-MS
  local lost_ms
  stop_uploads
  ask "" | grep -o 'href="u[0-9]*' | cut -c7- | sort >"$dir/present"
  lost_ms=$(join -v 1 "$dir/acknowledged" "$dir/present" |
    awk 'NR == 1 { first = $2 } END { print NR ? $2 - first + 1 : 0 }')
  [ "$lost_ms" -le "$1" ] || fail "the uploads of $lost_ms ms are lost"
  [ "$1" -gt 0 ] || expect "uploads that another replica did not see" "" "$(<"$dir/unseen")"
  expect "wrong files" "" "$(inside site/web.1 'cd /uploads; grep "" u*' | awk -F: '$1 != $2'; inside site/web.1 \
    'find /uploads -name "u[0-9]*" -size 0')"
  failures=$(wc -l <"$dir/failed")
  report="$(wc -l <"$dir/acknowledged") uploads, $failures failed, $lost_ms ms lost, longest gap $(awk \
    'NR > 1 && $2 - last > gap { gap = $2 - last } { last = $2 } END { print gap }' "$dir/acknowledged") ms"
}

check_encryption() {
  local node before
  node=$(other_than "$(primary)")
  count_sent() { on_worker "$node" 'cat /sys/class/net/orc-wg/statistics/tx_bytes'; }
  before=$(count_sent)
  inside "site/$(slot_on "$node")" 'head -c 2000000 /dev/zero >/uploads/large'
  [ $(($(count_sent) - before)) -gt 2000000 ] || fail "a file has not passed WireGuard"
  ok "the files of a service with an encrypted network pass WireGuard"
}
