before() {
  case $1 in
    "orc volume ls"*)
      write_compose 'volumes: ["data:/data"]'
      printf 'volumes:\n  data:\n' >>compose.yaml
      # The guide moves the volume to this node, so it must be on another one.
      orc node drain agent2 --wait
      orc apply -f compose.yaml
      orc node activate agent2
      ;;
    "orc volume rm"*) orc stack rm shop --wait ;;
  esac
}
