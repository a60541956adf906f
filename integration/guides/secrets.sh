# A reader types the key that the last lock has shown.
orc() {
  case "$*" in
    "cluster lock" | "cluster lock --rotate") command orc "$@" | tee lock.txt ;;
    "cluster unlock") grep -o 'ORC-1-unlock-.*' lock.txt | command orc "$@" ;;
    *) command orc "$@" ;;
  esac
}
before() {
  case $1 in
    "orc secret create"*) echo secret >password.txt ;;
  esac
}
after() {
  [ -e password.txt ] || return 0
  command orc secret rm smtp_password
  command orc stack rm shop --wait
  command orc secret rm shop/db
}
