# Sourced by the scripts that test volumes with a standby. They get the directory of a running lab in $dir.
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
. "$root/integration/checks.sh"
registry=10.99.0.254:5000

orc() { lab orc "$@"; }
step() { echo "[$SECONDS s] $*"; }
now_ms() { date +%s%3N; }
expect() { [ "$2" = "$3" ] || fail "$1: expected <$2>, found <$3>"; } # WHAT EXPECTED FOUND
# The exit code does not count, because the doctor fails when it has a finding.
mentions() { [[ $("${@:2}" 2>&1 || true) =~ $1 ]]; } # PATTERN CMD...

apply() { # FLAG... <COMPOSE
  mkdir -p "$dir/laptop"
  cat >"$dir/laptop/standby.yaml"
  orc apply -f "$dir/laptop/standby.yaml" --timeout 180s "$@" >"$dir/apply.log" 2>&1 || fail "$(<"$dir/apply.log")"
}

# Sets owner, standby, lag_ms, received and problem.
read_volume() { # VOLUME
  IFS='|' read -r owner standby lag_ms received problem < <(orc volume ls -o json | jq -r --arg name "$1" '
    .[] | select(.name == $name and (.copy.leftBehind | not))
    | [.hostname, (.standby | .hostname, .lagMs, .receivedBytes, .problem)] | join("|")')
  echo "$1 is on $owner, with the standby <$standby> at <$lag_ms> ms: $problem"
}
has_copy() { read_volume "$1" && [ -z "$problem" ] && [ -n "$lag_ms" ]; } # VOLUME
has_problem() { read_volume "$1" && [[ $problem = *"$2"* ]]; } # VOLUME WORDS
has_left() { read_volume "$1" && [ "$owner" != "$2" ]; } # VOLUME HOST
has_copy_after() { local asked; asked=$(now_ms); has_copy "$1" && [ $((asked - lag_ms)) -gt "$2" ]; } # VOLUME MS
await_copy() { await "fresh copy of $1" has_copy_after "$1" "$(now_ms)"; } # VOLUME

power_on() { lab heal "$1" && lab start "$@"; } # HOST FLAG...
all_ready() { ! mentions ' down ' orc node ls && ! mentions ' silent ' orc node ls; }
