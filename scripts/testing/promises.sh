# Sourced by test.sh: runs the examples and scripts of the last release, unchanged, on today's programs.

# The release gets the images and tools that are here already. Its packages get the version of today's programs.
# With another list of npm's packages, its scripts would empty the shared node_modules.
unpack_release() { # DIRECTORY
  [ ! -d "$1" ] || return 0
  git rev-parse --verify --quiet "${last_release:?}^{commit}" >/dev/null ||
    fail "this clone lacks the release $last_release; run: git fetch --unshallow" || return
  mkdir "$1" && git archive "$last_release" | tar -C "$1" -x && ln -s "$PWD"/{.cache,out,node_modules} "$1" &&
    cp Directory.Build.props package.json package-lock.json "$1"
}

as_released() { # DIRECTORY OPTION...
  unpack_release "${work:?}/release" &&
    ORC_TREE=$work/release differences=tests/expected-differences.txt suite "$@"
}

# Each command line of the manual is parsed, and each compose file is planned. This needs no cluster.
read_released_examples() {
  as_released tests/Orchestrator.Cli.Tests -class '*.CommandExampleTests' -class '*.ComposeExampleTests'
}

check_frozen_outcomes() { as_released tests/Orchestrator.Model.Tests -trait Part=frozen; }

# These classes run an example or a script. The upgrades build their own releases, and arm64 needs other programs.
part_promises() { # [OPTION...]
  local classes tests=integration/Orchestrator.Integration
  mapfile -t classes < <(grep -lE '"integration|\.sh"|Manual\.|ApplyExampleAsync|WebPrograms' $tests/*Tests.cs |
    grep -vE '/(Upgrade|Arm64)' | as_class_options)
  # The script of a release cannot know the data that this release has written.
  suite_seconds=9900 as_released $tests "${classes[@]}" -method- '*.The_data_of_the_last_release_opens_whole' "$@"
}
