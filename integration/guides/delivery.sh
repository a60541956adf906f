# The reader has a repository with a Dockerfile at a forge, and knows the addresses of the servers.
REPOSITORY=ssh://git@10.99.0.254:2222/ann/shop.git
SERVERS=10.99.0.1,10.99.0.2
printf 'FROM %s/web:3\nSTOPSIGNAL SIGKILL\n' "$REGISTRY" >Dockerfile
SERVER=10.99.0.1
gitea() { "${LAB%/*}/gitea.sh" "$1" "$DIRECTORY" "${@:2}"; }
before() {
  case $1 in
    'orc git add'*)
      gitea up
      gitea repo shop
      cp Dockerfile compose.yaml "$DIRECTORY/laptop/shop/"
      gitea push shop "Open the shop"
      ;;
    'orc git sync'*) gitea deploy-key shop "$(orc git deploy-key shop)" ;;
  esac
}
after() {
  gitea down
  orc git rm shop
}
