#!/usr/bin/env bash
# Builds and runs unit tests as the present user, and installs nothing. Tests that lack root or a tool are skipped.
# Arguments choose tests: -class '*SchedulerTests', -method '*name*'. Only the projects with such a name are built.
# SUBJECT names projects instead: Model, Images, Control, Http, Node, Cli.
set -uo pipefail
cd "$(dirname "$0")/../.."
. scripts/sdk.sh
. scripts/testing/suites.sh
check_skips() { :; }
shown=without_routine

find_projects() { # ARGS...
  local subject name names=()
  for subject in ${SUBJECT:-}; do echo "tests/Orchestrator.$subject.Tests"; done
  [ -z "${SUBJECT:-}" ] || return
  while [ $# -gt 1 ]; do
    name=${2//\*/}
    case $1 in
      -class) names+=(-e "class \w*${name##*.}") ;;
      -method) names+=(-e "public \(async \)\?\(void\|Task\) \w*${name##*.}") ;;
    esac
    shift
  done
  grep -rli --include='*Tests.cs' "${names[@]:-.}" tests/*.Tests | cut -d/ -f1,2 | sort -u
}

[ $# -gt 0 ] || set -- -trait- 'Part=*'
projects=$(find_projects "$@")
[ -n "$projects" ] || { echo "unit: no unit test matches: $*" >&2; exit 2; }
for project in $projects; do
  [ -d "$project" ] ||
    { echo "unit: unknown SUBJECT \"$SUBJECT\"; expected Model, Images, Control, Http, Node or Cli" >&2; exit 2; }
  dotnet build "$project" -c Release -v quiet -nologo >"$work/build" 2>&1 || { cat "$work/build"; exit 1; }
  suite "$project" "$@"
done
summarize
