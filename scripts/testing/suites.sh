# Sourced by scripts that run suites of tests: runs their programs in timed steps, and adds up the results.
# The counts are in files, because suites run in pipes and in the background.
results=out/test-results
work=$(mktemp -d)
trap 'remove_labs "$work"/labs*; rm -rf "$work"' EXIT
touch "$work"/{times,failures,counts,labs,close,missing}
export ORC_TEST_LABS=$work/labs
mkdir -p $results
short_lived

# A suite that is interrupted or killed cannot remove its hosts, so lab.sh and machine.sh list them here.
remove_labs() { # LIST...
  local script directory
  cat "$@" | while IFS=$'\t' read -r script directory; do
    [ ! -d "$directory" ] || "$script" down "$directory" </dev/null
  done
}

count() { echo "$1 $2 ${3:-0}" >>"$work/counts"; } # PASSED FAILED [SKIPPED]
fail() { echo "    $*" | tee -a "$work/failures"; count 0 1; return 1; }
failures_so_far() { awk '{ failed += $2 } END { print failed + 0 }' "$work/counts"; }

# The whole machine counts, because compiler servers, daemons and containers are no children of a step.
cpu_seconds() { awk -v hz="$(getconf CLK_TCK)" '/^cpu / { print int(($2 + $3 + $4 + $7 + $8) / hz) }' /proc/stat; }
cpu_at_start=$(cpu_seconds)

# Shows the output of a command only if it fails.
quietly() { # CMD...
  local log
  log=$(mktemp "$results/$(basename "$1")-XXX.log")
  "$@" >"$log" 2>&1 || { cat "$log"; return 1; }
}

check() { if quietly "$1"; then count 1 0; else fail "$1 has failed"; fi; } # SCRIPT

# A budget is for people to see where time goes. No step fails by it.
step() { # NAME BUDGET-SECONDS CMD...
  local began=$SECONDS cpu before status=0
  cpu=$(cpu_seconds)
  before=$(failures_so_far)
  echo "== $1"
  "${@:3}" || status=$?
  [ $status -eq 0 ] || [ "$(failures_so_far)" -gt "$before" ] || fail "the step \"$1\" has failed"
  printf '== %-36s %5d s, CPU %5d s, budget %5d s\n' "$1" $((SECONDS - began)) $(($(cpu_seconds) - cpu)) "$2" \
    >>"$work/times"
  [ "$(failures_so_far)" -eq "$before" ]
}

as_class_options() { sed -E 's|.*/(.*)\.cs|-class\n*.\1|'; } # The input names files of tests.

program_of() { echo "$1/bin/Release/net10.0/$(basename "$1")"; } # DIRECTORY

# The seed fixes the order of the tests. A suite that hangs fails at the limit, and its log names the test.
suite() { # DIRECTORY [OPTION...]
  local log labs
  log=$(mktemp "$results/$(basename "$1")-XXX.log")
  # Each suite has its own list, so that it removes no lab of a suite beside it.
  labs=$(mktemp "$work/labs-XXX")
  ORC_TEST_LABS=${ORC_TEST_LABS:+$labs} timeout --foreground --kill-after=30 "${suite_seconds:-1800}" \
    ${around:-} "$(program_of "$1")" :1 -noColor -noLogo -diagnostics -longRunning 30 -result-xml "${log%.log}.xml" \
    "${@:2}" 2>&1 | tee "$log" | ${shown:-failures_and_summary}
  remove_labs "$labs"
  sed -n 's/.*\[Close To Limit\] \(Orchestrator\.\w*\.\)\?/    /p' "$log" >>"$work/close"
  skips "$log" | grep -o 'this machine has no .*' >>"$work/missing"
  tally "$log" && check_skips "$log"
}

# The output of a failed test can be long, and stays in the log.
failures_and_summary() {
  sed -unE '/^    [^ ].*\[FAIL\]$/,+20 { /^      |\[FAIL\]$/p }; /^ +Orchestrator[.A-Za-z]* +Total: /p'
}

without_routine() {
  sed -uE '/\[SKIP\]$/,+1d; /^ +(Discover(ing|ed)|Starting|Finished): |^=== TEST|\[Long Running Test\]/d'
}

dashboard_suite() {
  local log=$results/dashboard.log passed
  scripts/testing/test-dashboard.sh >$log 2>&1 ||
    { cat $log; fail "the dashboard's unit tests have failed: see $log"; return; }
  passed=$(sed -n 's/^# pass //p' $log)
  echo "   Dashboard  Total: $passed, Failed: 0"
  count "$passed" 0
}

# Prints the failed tests in a suite's log, with their reasons. A property test has the cause in its inner stack trace.
reasons() {
  awk '/^    [^ ].*\[FAIL\]$/ { left = 8; failed = 1 } /^ ? ? ? ?[^ ]/ && !/\[FAIL\]$/ { left = failed = 0 }
    failed && /--- Inner Stack Trace/ { left = 8 } left-- > 0' "$1"
}

# A failed test that the file $differences names counts as skipped.
tally() { # LOG
  local total errors failed skipped explicit excused
  excused=$(grep -E '^    [^ ].*\[FAIL\]$' "$1" | grep -Ff <(grep '^[^#]' "${differences:-/dev/null}") | wc -l)
  read -r total errors failed skipped explicit _ \
    <<<"$(sed -nE 's/^ +Orchestrator[.A-Za-z]* +Total: //p' "$1" | tail -1 | tr -cd '0-9 ')"
  [ -n "$total" ] && [ $((errors + failed)) -eq "$excused" ] || reasons "$1" >>"$work/failures"
  [ -n "$total" ] || fail "a suite has ended without a summary; $1 ends with:"$'\n'"$(tail -5 "$1")" || return
  [ "$total" -gt 0 ] || [ -n "${may_be_empty:-}" ] || fail "a suite has found no test: see $1" || return
  count $((total - failed - skipped - explicit)) $((errors + failed - excused)) $((skipped + excused))
  [ $((errors + failed)) -eq "$excused" ]
}

skips() { sed -n '/\[SKIP\]$/ { N; s/ \[SKIP\]\n */: /p }' "$1"; } # LOG

# A missing tool must not pass for a passed test.
check_skips() { # LOG
  local unexpected
  unexpected=$(skips "$1" | grep -vFf <(grep '^[^#]' tests/expected-skips.txt))
  [ -z "$unexpected" ] || fail "these skips are not in tests/expected-skips.txt:"$'\n'"$unexpected"
}

# Lets the summary also count the run before this one.
add_earlier_results() {
  cp $results/summary/{times,counts,close,missing} "$work/" && read -r SECONDS cpu_at_start <$results/summary/clock
}

# Times and failures are repeated at the end, because readers look for them there.
summarize() {
  mkdir -p $results/summary
  cp "$work"/{times,counts,close,missing} $results/summary/
  echo $SECONDS "$cpu_at_start" >$results/summary/clock
  if [ -s "$work/times" ]; then
    echo
    cat "$work/times"
    printf '== %-36s %5d s, CPU %5d s\n' "in all" $SECONDS $(($(cpu_seconds) - cpu_at_start))
  fi
  [ ! -s "$work/close" ] || { echo "== These tests needed more than a quarter of a time limit"; cat "$work/close"; }
  [ ! -s "$work/missing" ] || { echo "== Tests that were skipped for a missing tool"; sort "$work/missing" | uniq -c; }
  [ ! -s "$work/failures" ] || { echo "== Failed"; cat "$work/failures"; }
  awk '{ passed += $1; failed += $2; skipped += $3 } END {
    if (skipped) print skipped " skipped"
    printf "%d passed, %d failed\n", passed, failed
    exit failed || !passed
  }' "$work/counts"
}
