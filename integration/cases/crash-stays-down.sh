#!/usr/bin/env bash
# A plain file has one replica behind a route, and its third release crashes at once. Without any setting, no
# request fails. Each command with which a script goes back after a failed apply ends at the second release.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
release() { # COMMANDS
  echo "services: { web: { $base, x-orc-http: { host: shop.test, port: 80 },
    command: [sh, -c, '$1; exec httpd -f -p 80 -h /etc'] } }"
}
cluster 1
apply < <(release 'echo one >/etc/v')
apply < <(release 'echo two >/etc/v')
write < <(release 'echo fatal; exit 3')
while [ -d "$work" ] && [ ! -e "$work/enough" ]; do status_at 10.99.0.11; echo; sleep 0.1; done >"$work/answers" &
helper_pid=$!
for way in "rollout undo shop/web --wait" "rollback" "rollback web" "rollout abort shop/web --wait"; do
  orc apply >/dev/null 2>&1 && wrong "the apply of a crashing release succeeds"
  answers 10.99.0.11 || wrong "the site is down after the failed apply"
  read -ra words <<<"$way"
  as_before orc "${words[@]}"
  [ "$(inside web 'cat /etc/v')" = two ] || wrong "orc $way leads to release $(inside web 'cat /etc/v')"
done
touch "$work/enough"
wait $helper_pid
failed=$(grep -vx 200 "$work/answers") && wrong "requests have failed: $(one_line <<<"$failed")"
right "none of $(wc -l <"$work/answers") requests has failed, and each way back keeps the release before"
