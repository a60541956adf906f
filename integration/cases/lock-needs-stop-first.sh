#!/usr/bin/env bash
# A program takes a lock, so its new replica ends beside the old one. The failed apply names the key that it needs. With
# that key, the update succeeds, and so does the way back to the version without it.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
release() { # NAME [KEYS]
  # The program ends if another replica answers.
  local lock='timeout 2 wget -qO- --header "Host: shop.test" http://10.99.0.11/ && exit 3'
  echo "services: { web: { $base, x-orc-http: { host: shop.test, port: 80 },
    command: [sh, -c, '$lock; echo $1 >/etc/v; exec httpd -f -p 80 -h /etc'], ${2:-} } }"
}
advice='write `order: stop-first` in deploy.update_config'
cluster 1
apply < <(release one)
write < <(release two)
said=$(orc apply 2>&1) && wrong "the second replica runs beside the first one"
grep -qF "$advice" <<<"$said" || wrong "the apply does not name the key: $(errors)"
for view in "rollout status shop/web" "rollout history shop/web" doctor; do
  read -ra words <<<"$view"
  orc "${words[@]}" 2>&1 | tr -s '\n ' ' ' | grep -qF "$advice" || wrong "orc $view does not name the key"
done
write < <(release two 'deploy: { update_config: { order: stop-first } }')
as_before orc apply
[ "$(inside web 'cat /etc/v')" = two ] || wrong "the key does not bring the second release"
as_before orc rollback web
[ "$(inside web 'cat /etc/v')" = one ] || wrong "the rollback does not bring the first release"
right "the failed update names the key, and the key works"
