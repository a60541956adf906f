# Sourced by scripts that follow the manual.

# Returns the text of a page's example.
example() { # PAGE NUMBER
  awk -v wanted="$2" '
    /^```/ { if (inside || other) inside = other = 0; else if ($0 == "```sh") inside = ++count; else other = 1; next }
    inside == wanted' "$root/$1"
}
