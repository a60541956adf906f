# The image has no pg_dump.
orc() { command orc "${@/pg_dump -U postgres -f/touch}"; }
before() {
  case $1 in
    *"--at daily"*)
      echo "a long password" >password
      write_compose 'volumes: ["data:/data"]' 'stop_grace_period: 1s'
      printf 'volumes:\n  data:\n' >>compose.yaml
      orc apply -f compose.yaml
      ;;
  esac
}
