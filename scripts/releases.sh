# To be sourced: the last release, and what has changed since then.
last_release=2152d27c

# Prints the files that differ from a commit. Changes that are not committed count, too.
changed_files() { # COMMIT
  git diff --name-only --no-renames "$1" -- && git ls-files --others --exclude-standard
}

# Prints the files that the linter and the analyzers have not seen in a release. It fails if they must see all files,
# because their rules have changed, or because the clone has no history.
unreleased_files() {
  local rules=('*.editorconfig' '*Directory.*.props' global.json)
  git diff --quiet --ignore-matching-lines='<Version>' $last_release -- "${rules[@]}" 2>/dev/null &&
    changed_files $last_release
}
