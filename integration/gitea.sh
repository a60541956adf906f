#!/usr/bin/env bash
# Runs a real Gitea beside the registry of a lab of lab.sh. Its user "ann" owns all repositories, which are private.
# It serves http://10.99.0.254:3000/ann/NAME.git and ssh://git@10.99.0.254:2222/ann/NAME.git, only within the lab.
#
#   gitea.sh up DIR [--https]            start it (again); DIR/laptop/gitea.token then has a token with all rights
#   gitea.sh stop DIR | down DIR         end it, or also delete its data; `lab.sh down` does so, too
#   gitea.sh repo DIR NAME               make a repository, and a clone of it in DIR/laptop/NAME
#   gitea.sh git DIR NAME ARGS...        run git in that clone
#   gitea.sh push DIR NAME MESSAGE       commit all files of the clone, push them, and print the commit
#   gitea.sh deploy-key DIR NAME KEY     let a public key read the repository
#   gitea.sh webhook DIR NAME URL SECRET send a signed webhook after each push, and each change of a pull request
#   gitea.sh pull DIR NAME BRANCH        open a pull request into main, and print its number; a fork has OWNER:BRANCH
#   gitea.sh close DIR NAME NUMBER       close a pull request
#   gitea.sh statuses DIR NAME COMMIT    print the context, state, link and description of each status
#   gitea.sh host-key DIR [--replace]    print the fingerprint of its SSH key; a new key counts from the next start
#   gitea.sh token DIR SCOPES            print a new token, such as one for read:repository
#   gitea.sh api DIR METHOD PATH [JSON]  call its API below /api/v1
# With --https, the port 3000 has TLS, and DIR/laptop/gitea-ca.pem is its CA. The password of ann is "a long password".
set -euo pipefail

root=$(cd "$(dirname "$0")/.." && pwd)
verb=${1:?usage: gitea.sh VERB DIR ...; see the head of this file}
dir=$(cd "${2:?gitea.sh $verb: the directory of a lab is needed}" && pwd)
shift 2
home=$dir/gitea laptop=$dir/laptop address=10.99.0.254 user=65534
client=(nsenter "--net=/run/netns/$(cat "$dir/prefix")-client" --)
# Gitea refuses to run as root.
gitea=("${client[@]}" setpriv --reuid $user --regid $user --clear-groups
  env -i -C "$home" PATH=/usr/bin:/bin USER=git "HOME=$home" "$home/gitea" --work-path "$home" --config "$home/app.ini")

url() { sed -n 's|^ROOT_URL = \(.*\)/$|\1|p' "$home/app.ini"; }
request() { "${client[@]}" curl -sS --fail-with-body --max-time 60 --noproxy '*' --cacert "$home/tls.pem" "$@"; }
api() { # METHOD PATH [JSON]
  request -X "$1" "$(url)/api/v1/$2" -H "authorization: token $(<"$home/token")" ${3:+--json "$3"}
}

create() { # SCHEME
  [ -x "$root/.cache/gitea/bin/gitea" ] || { echo "gitea.sh: run scripts/conda.sh git first" >&2; exit 1; }
  mkdir -p "$home" "$laptop"
  # Its user may not be allowed to read the clone.
  cp "$root/.cache/gitea/bin/gitea" "$home/"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj /CN=gitea \
    -addext "subjectAltName=IP:$address" -keyout "$home/tls.key" -out "$home/tls.pem" 2>/dev/null
  ssh-keygen -q -t ed25519 -N '' -f "$home/host-key"
  configure "$1"
  chown -R $user:$user "$home"
  "${gitea[@]}" migrate >>"$home/log" 2>&1
  "${gitea[@]}" admin user create --username ann --password 'a long password' --email ann@example.com --admin \
    --access-token --access-token-scopes all | sed -n 's/^Access token was successfully created... //p' >"$home/token"
  install -m 644 "$home/token" "$laptop/gitea.token"
  install -m 644 "$home/tls.pem" "$laptop/gitea-ca.pem"
}

configure() { # SCHEME
  cat >"$home/app.ini" <<EOF
RUN_USER = git
[server]
PROTOCOL = $1
ROOT_URL = $1://$address:3000/
LOCAL_ROOT_URL = $1://$address:3000/
HTTP_ADDR = $address
CERT_FILE = $home/tls.pem
KEY_FILE = $home/tls.key
START_SSH_SERVER = true
SSH_DOMAIN = $address
SSH_LISTEN_HOST = $address
SSH_PORT = 2222
SSH_SERVER_HOST_KEYS = $home/host-key
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
PATH = $home/gitea.db
SQLITE_JOURNAL_MODE = WAL
SQLITE_TIMEOUT = 30000
[security]
INSTALL_LOCK = true
[repository]
DEFAULT_BRANCH = main
[webhook]
ALLOWED_HOST_LIST = 10.99.0.0/24
SKIP_TLS_VERIFY = true
DELIVER_TIMEOUT = 15
[queue]
TYPE = channel
BATCH_LENGTH = 1
[indexer]
ISSUE_INDEXER_TYPE = db
[oauth2]
ENABLED = false
[actions]
ENABLED = false
[cron.update_checker]
ENABLED = false
[log]
LEVEL = warn
EOF
}

up() { # [--https]
  local deadline=$((SECONDS + 120))
  [ -s "$home/token" ] || create "$([ "${1:-}" = --https ] && echo https || echo http)"
  stop
  setsid "${gitea[@]}" web </dev/null >>"$home/log" 2>&1 9>&- &
  echo $! >"$home/pid"
  disown
  until api GET version >/dev/null 2>&1; do
    [ $SECONDS -lt $deadline ] || { echo "gitea.sh: Gitea does not answer" >&2; tail -5 "$home/log" >&2; exit 1; }
    sleep 0.2
  done
}

stop() { "$root/integration/lab.sh" kill "$dir" gitea; }

# Root may write the files of the clone, but they belong to the user of the laptop.
in_clone() { # NAME ARGS...
  "${client[@]}" env -i PATH=/usr/bin:/bin GIT_CONFIG_NOSYSTEM=1 \
    setpriv --reuid $user --regid $user --clear-groups git -C "$laptop/$1" "${@:2}"
}

make_repository() { # NAME
  api POST user/repos "$(jq -n --arg name "$1" '{$name, private: true}')" >/dev/null
  install -d -o $user -g $user "$laptop/$1"
  in_clone "$1" init -q -b main
  cat >>"$laptop/$1/.git/config" <<EOF
[user]
  name = Ann Lee
  email = ann@example.com
[http]
  sslCAInfo = $laptop/gitea-ca.pem
  extraHeader = authorization: token $(<"$home/token")
[remote "origin"]
  url = $(url)/ann/$1.git
  fetch = +refs/heads/*:refs/remotes/origin/*
[push]
  autoSetupRemote = true
EOF
}

push() { # NAME MESSAGE
  chown -Rh $user:$user "$laptop/$1"
  in_clone "$1" add -A
  in_clone "$1" commit -q --allow-empty -m "$2"
  in_clone "$1" push -q 2> >(grep -v "^remote: .*Process" >&2)
  in_clone "$1" rev-parse HEAD
}

host_key() { # [--replace]
  if [ "${1:-}" = --replace ]; then
    rm "$home"/host-key*
    ssh-keygen -q -t ed25519 -N '' -f "$home/host-key"
    chown $user:$user "$home"/host-key*
  fi
  ssh-keygen -l -f "$home/host-key.pub" | cut -d' ' -f2
}

case $verb in
  up) up "$@" ;;
  stop) stop ;;
  down) stop && rm -rf "$home" ;;
  repo) make_repository "$1" ;;
  git) in_clone "$@" ;;
  push) push "$1" "$2" ;;
  deploy-key)
    api POST "repos/ann/$1/keys" "$(jq -n --arg key "$2" '{$key, title: $key[-40:], read_only: true}')" >/dev/null
    ;;
  webhook)
    api POST "repos/ann/$1/hooks" "$(jq -n --arg url "$2" --arg secret "$3" \
      '{type: "gitea", active: true, events: ["push", "pull_request"],
        config: {$url, $secret, content_type: "json"}}')" >/dev/null
    ;;
  pull) api POST "repos/ann/$1/pulls" "$(jq -n --arg head "$2" '{$head, title: $head, base: "main"}')" | jq .number ;;
  close) api PATCH "repos/ann/$1/pulls/$2" '{"state": "closed"}' >/dev/null ;;
  statuses)
    api GET "repos/ann/$1/commits/$2/status" |
      jq -r '.statuses // [] | sort_by(.context)[] | "\(.context) \(.status) \(.target_url) \(.description)"'
    ;;
  host-key) host_key "$@" ;;
  token) "${gitea[@]}" admin user generate-access-token --username ann --token-name "$RANDOM" --scopes "$1" --raw ;;
  api) api "$@" ;;
  *) echo "gitea.sh: unknown verb $verb" >&2; exit 2 ;;
esac
