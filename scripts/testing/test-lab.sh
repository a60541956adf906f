#!/usr/bin/env bash
# Runs integration tests against a lab that stays up. The lab is made anew if the programs have changed, or if the
# last test has failed. Until then a failed test's cluster can be examined with integration/lab.sh.
#   test-lab.sh -method '*name*'     ORC_LAB is the directory of the lab
set -uo pipefail
cd "$(dirname "$0")/../.."
[ $# -gt 0 ] || { echo "test-lab: choose tests, such as ARGS=\"-class *.JobTests\"" >&2; exit 2; }
. scripts/sdk.sh
. scripts/testing/suites.sh
unset ORC_TEST_LABS
shown=without_routine
export ORC_LAB=${ORC_LAB:-/srv/orc-test-lab} ORC_BIN=$PWD/out/plain
tests=integration/Orchestrator.Integration

scripts/setup.sh build test && scripts/images.sh busybox && scripts/runsc.sh >/dev/null &&
  scripts/publish.sh --plain || exit 1
dotnet build $tests -c Release -v quiet -nologo >"$work/build" 2>&1 || { cat "$work/build"; exit 1; }
if [ -e "$ORC_LAB/prefix" ] && [ -n "$(find "$ORC_BIN" -newer "$ORC_LAB/prefix" -print -quit)" ]; then
  integration/lab.sh down "$ORC_LAB"
fi
suite $tests "$@"
echo "To look at the lab: ORC_BIN=$ORC_BIN integration/lab.sh orc $ORC_LAB ps"
echo "To remove it: integration/lab.sh down $ORC_LAB"
summarize
