# Sourced by test.sh: runs the programs of test suites, and adds up their results.
passed=0 failed=0 skipped=0
logs=$(mktemp -d)
failures=$logs/failures
trap 'rm -rf "$logs"' EXIT
rm -rf out/test-results
mkdir -p out/test-results

step() { # NAME CMD...
  local began=$SECONDS
  echo "== $1"
  "${@:2}"
  echo "== $1 took $((SECONDS - began)) s" | tee -a "$logs/times"
}

suite() { step "$(basename "$1")${2:+ ${*:2}}" run_and_tally "$@"; } # DIRECTORY [FILTER...]

run_and_tally() { # DIRECTORY [FILTER...]
  run "$@" | tee "$logs/suite"
  tally "$(basename "$1")" "$logs/suite"
}

# A suite that hangs is a failed suite, and the others still run.
run() { # DIRECTORY [FILTER...]
  local name
  name=$(basename "$1")
  timeout --kill-after=30 1500 "$1/bin/Release/net10.0/$name" -noColor -noLogo "${@:2}" \
    -result-xml "out/test-results/$name-$SECONDS.xml" 2>&1
}

# Prints the failed tests in a suite's log, with their reasons.
reasons() { awk '/^    [^ ].*\[FAIL\]$/ { left = 8 } /^ ? ? ? ?[^ ]/ && !/\[FAIL\]$/ { left = 0 } left-- > 0' "$1"; }

tally() { # PROJECT LOG
  local totals
  totals=$(grep -E "^ +$1 +Total: " "$2" | tail -1 | tr -d ',')
  reasons "$2" >>"$failures"
  if [[ $totals =~ Total:\ ([0-9]+)\ Errors:\ ([0-9]+)\ Failed:\ ([0-9]+)\ Skipped:\ ([0-9]+) ]]; then
    passed=$((passed + BASH_REMATCH[1] - BASH_REMATCH[3] - BASH_REMATCH[4]))
    failed=$((failed + BASH_REMATCH[2] + BASH_REMATCH[3]))
    skipped=$((skipped + BASH_REMATCH[4]))
  else
    { echo "    $1 ended without a summary, after:"; tail -5 "$2"; } | tee -a "$failures"
    failed=$((failed + 1))
  fi
}

# Times and failures are repeated at the end, because readers look for them there.
summarize() {
  cat "$logs/times"
  if [ -s "$failures" ]; then echo "== Failed"; cat "$failures"; fi
  echo "$passed passed, $failed failed, $skipped skipped"
  [ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]
}
