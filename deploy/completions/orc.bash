_orc() {
  local words
  read -ra words <<<"${COMP_LINE:0:COMP_POINT}"
  [[ ${COMP_LINE:COMP_POINT-1:1} != ' ' ]] || words+=('')
  mapfile -t COMPREPLY < <(command orc __complete "${words[@]:1}" 2>/dev/null)
}
complete -o default -F _orc orc
