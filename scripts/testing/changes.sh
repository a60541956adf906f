# Sourced by test.sh: runs the tests that a change touches, with programs that are not compiled ahead of time.

test_changes() { # COMMIT
  local files project classes parts
  files=$(scripts/testing/changed-tests.sh "$1") || exit 2
  ReleasedProjects=$(released_projects)
  export ReleasedProjects ORC_BIN=${work:?}/bin
  step lint 60 lint
  for project in $(cut -d/ -f1,2 <<<"$files" | sort -u); do
    mapfile -t classes < <(grep "^$project/" <<<"$files" | as_class_options)
    step "$(basename "$project")" 120 test_classes "$project" "${classes[@]}"
  done
  if changed_files "$1" | grep -qE '\.(tsx?|proto)$'; then step dashboard 60 test_dashboard; fi
  parts=$(scripts/testing/changed-parts.sh "$1")
  [ -z "$parts" ] || echo "== the change also concerns slow parts: make test-slow PART=\"$parts\""
}

test_classes() { # DIRECTORY OPTION...
  compiler quietly dotnet build "$1" -c Release -v quiet -nologo || return
  case $1 in integration/* | *.Node.Tests | *.Control.Tests | *.Conformance) prepare_programs || return ;; esac
  # All tests of a class may belong to a slow part.
  may_be_empty=1 ORC_ROUNDS=1 short "$@"
}

prepare_programs() { [ -d "$ORC_BIN" ] || { fetch_tools && publish plain; }; }

test_dashboard() {
  compiler quietly dotnet build src/Orchestrator.Daemon -c Release -v quiet -nologo && check_dashboard
}
