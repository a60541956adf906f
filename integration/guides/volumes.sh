write_stack() {
  write_compose 'volumes: ["data:/data"]'
  printf 'volumes:\n  data:\n' >>compose.yaml
}

before() {
  case $1 in
    "orc volume ls"*)
      write_stack
      # The guide moves the volume to this node, so it must be on another one.
      orc node drain agent2 --wait
      orc apply -f compose.yaml
      orc node activate agent2
      ;;
    "orc volume rm"*) orc stack rm shop --wait ;;
    "tar -xf"*)
      write_stack
      orc apply -f compose.yaml -n archived
      orc volume snapshot archived_data -o volume.tar
      orc stack rm archived --wait
      orc volume rm archived_data
      ;;
  esac
}
