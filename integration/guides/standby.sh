# The volume is younger than that of a reader.
orc() { command orc "${@/10m/0s}"; }
before() {
  case $1 in
    "orc volume history"*) until [[ $(orc volume ls) = *behind* ]]; do sleep 0.1; done ;;
  esac
}
