# The guide's directory is one in the lab, and the image has no pg_dump.
orc() {
  local words=("${@/\/mnt\/backups/$PWD/backups}")
  command orc "${words[@]/pg_dump -U postgres -f/touch}"
}
before() {
  case $1 in
    *"--at daily"*)
      mkdir backups
      echo "a long password" >password
      write_compose 'volumes: ["data:/data"]' 'stop_grace_period: 1s'
      printf 'volumes:\n  data:\n' >>compose.yaml
      orc apply -f compose.yaml
      ;;
  esac
}
after() {
  orc stack rm shop
  orc volume rm trial
  # The volume is in use until its replica has stopped. The guide on volumes needs it to be gone.
  until orc volume rm shop_data 2>/dev/null; do sleep 0.1; done
}
