#compdef orc
_orc() {
  local -a found
  found=(${(f)"$(command orc __complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
  if (( $#found )); then compadd -a found; else _files; fi
}
if [[ $funcstack[1] = _orc ]]; then _orc "$@"; else compdef _orc orc; fi
