# Sourced by test.sh: checks that today's programs accept the examples in the manual of the last release.

# Each command line of that manual is parsed, and each compose file is planned. This needs no cluster.
read_released_examples() {
  local tree=${work:?}/release
  git rev-parse --verify --quiet "${last_release:?}^{commit}" >/dev/null ||
    fail "this clone lacks the release $last_release; run: git fetch --unshallow" || return
  mkdir "$tree" && git archive "$last_release" | tar -C "$tree" -x ||
    fail "the release $last_release cannot be unpacked" || return
  ORC_TREE=$tree differences=tests/expected-differences.txt \
    suite tests/Orchestrator.Cli.Tests -class '*.CommandExampleTests' -class '*.ComposeExampleTests'
}
