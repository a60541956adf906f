# Sourced by scripts that test a lab in $dir.
lab() { "$root/integration/lab.sh" "$1" "$dir" "${@:2}"; }
fail() { echo "$(basename "$0" .sh): $*" >&2; exit 1; }
await() { # WHAT CMD...
  local deadline=$((SECONDS + ${patience:-90}))
  until "${@:2}" >"$dir/await.log" 2>&1; do
    [ $SECONDS -lt $deadline ] || fail "no $1: $(tail -n 3 "$dir/await.log")"
    sleep 0.3
  done
}
refused() { # WORDS CMD...
  local said
  ! said=$("${@:2}" 2>&1) || fail "${*:2} has succeeded"
  [[ $said = *"$1"* && $said != *Exception* ]] || fail "${*:2} does not say \"$1\": $said"
}
