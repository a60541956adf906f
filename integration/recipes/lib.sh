# Sourced by the test of each recipe in docs/recipes. It runs the recipe's own blocks and files with the real programs.
# It needs root, and the images that the part `recipes` makes. examples/lib.sh explains the steps:
#   ORC_BIN=$PWD/out/bin integration/recipes/NAME.sh DIRECTORY [STEP...]
# shellcheck shell=bash disable=SC2034,SC2154
# shellcheck source=integration/examples/lib.sh
. "$(dirname "$0")/../examples/lib.sh"
project=$dir/laptop/$stack
patience=120

begin() {
  lab up 1 ${#workers[@]}
  mkdir "$project"
  [ ! -d "$root/manifests/$stack" ] || cp "$root/manifests/$stack"/* "$project/"
  chown -R 65534:65534 "$dir/laptop"
  lab push busybox:1 "$images/busybox.tar"
  offer_images
}
offer_images() { :; }
offer_nginx() { lab push nginx:1.27 "$images/nginx.tar" --entrypoint nginx --cmd '-g "daemon off;"'; }

# Lets a Dockerfile that begins with Debian 13 install its packages.
offer_debian() {
  mkdir "$dir/mirror"
  tar -C "$dir/mirror" -xf "$images/recipes.tar" --strip-components=3 ./srv/packages
  start_peer mirror busybox httpd -f -p $outside:8099 -h "$dir/mirror"
  cp "$images/recipes.tar" "$dir/image.tar"
  tar --delete -f "$dir/image.tar" ./srv/packages
  lab push debian:13 "$dir/image.tar"
}

# Prints a block of a recipe, with the images of the lab's registry.
block() { # PAGE LANGUAGE NUMBER
  awk -v fence="\`\`\`$2" -v wanted="$3" '
    /^```/ { inside = $0 == fence && ++seen == wanted; next }
    inside' "$root/docs/recipes/$1.md" | sed -E "s#image: (registry.example.org/)?#image: $registry/#" | grep ''
}

# Runs the standard input in the project's directory on the laptop, and stops at the first line that fails.
type_in() { # VARIABLE=VALUE...
  lab run laptop env -C "$project" "PATH=$ORC_BIN:$PATH" "${variables[@]}" "$@" timeout 420 bash -ec "$(cat)" </dev/null
}

# Runs the standard input like type_in, but with the token in the file `token` in place of the owner's context.
type_with_token() { type_in ORC_CONTEXT= "ORC_SERVERS=$(address_of server1)" "ORC_API_TOKEN=$(<"$project/token")"; }

# Applies the stack "site", whose replicas answer the host site.test and write their names to their logs.
apply_site() { # REPLICAS [KEY...]
  cat >"$project/site.yaml" <<END
name: site
services:
  web:
    image: $registry/busybox:1
    init: true
    command:
      - sh
      - -c
      - |
        echo ok >/tmp/index.html; echo 'cakes_total 7' >/tmp/metrics; httpd -p 8080 -h /tmp
        while sleep 1; do echo "line \$\$((n += 1)) of \$\$(hostname)"; done
    x-orc-http: { host: site.test, port: 8080 }
    deploy: { replicas: $1 }
$(printf '    %s\n' "${@:2}")
END
  orc apply -f site.yaml
}

status_at() { # ADDRESS [PATH]
  lab run client curl -s --noproxy '*' -m 3 -o /dev/null -w '%{http_code}' -H 'Host: site.test' "http://$1${2:-/}"
}
answers() { [ "$(status_at "${@:2}")" = "$1" ]; } # STATUS ADDRESS [PATH]
