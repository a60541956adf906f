permits=()
before() {
  case $1 in
    # An earlier guide may have removed a stack of this name, and a role on that would be a risk.
    "orc user add olga "*) write_compose 'init: true' && orc apply ;;
    "orc stack allow shop port:443") permits+=(port:443) ;;
    "orc stack allow shop "*network:proxy*) permits+=(network:proxy 'image:ghcr.io/acme/*') ;;
  esac
}
after() { orc stack deny shop "${permits[@]}"; }
