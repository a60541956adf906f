permits=()
before() {
  case $1 in
    "orc stack allow shop port:443") permits+=(port:443) ;;
    "orc stack allow shop "*network:proxy*) permits+=(network:proxy 'image:ghcr.io/acme/*') ;;
  esac
}
after() { orc stack deny shop "${permits[@]}"; }
