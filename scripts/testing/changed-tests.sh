#!/usr/bin/env bash
# Prints the files of the tests that the changes since a commit touch. A change of a folder in src/ touches the tests
# in the folder of that name, and those that import its namespace.
#   changed-tests.sh COMMIT
set -euo pipefail
. "$(dirname "$0")/../releases.sh"
git rev-parse --verify --quiet "$1^{commit}" >/dev/null || { echo "SINCE=$1: there is no such commit" >&2; exit 2; }

tests_in() { find "$@" -name '*Tests.cs' 2>/dev/null || true; } # PATH...
tests_with() { grep -rlE --include='*Tests.cs' "$1" tests integration || true; } # PATTERN

tests_of_source() { # DIRECTORY
  local folder=${1#src/Orchestrator.}
  folder=${folder/#Protos/Model}
  tests_in tests/*.Tests/"$folder"
  tests_with "^using Orchestrator\.${folder//\//\\.};"
}

tests_of() { # FILE
  case ${1/Orchestrator./} in
    *.md) tests_in tests/Orchestrator.Cli.Tests/Docs ;;
    src/Web/Dashboard/*) ;;
    src/Model/*) tests_of_source "${1%/*}"; tests_in tests/Orchestrator.Simulation/SeedTests.cs ;;
    src/Runtime/*) tests_of_source "${1%/*}"; tests_in tests/Orchestrator.Conformance ;;
    src/*/*) tests_of_source "${1%/*}" ;;
    *Tests.cs) tests_in "$1" ;;
    tests/*.cs | integration/*.cs) tests_with "\b$(basename "$1" .cs | sed 's/Attribute$//')\b" ;;
    tests/*/*/*) tests_in "$(cut -d/ -f1-3 <<<"$1")" ;;
    manifests/*) tests_in tests/*.Tests/Manifests ;;
    deploy/*) tests_in tests/*.Tests/Deploy ;;
    *) tests_with "\b${1##*/}\"" ;;
  esac
}

changed_files "$1" | while read -r file; do tests_of "$file"; done | sort -u
