#!/usr/bin/env bash
# A deployer's pipeline applies over HTTP, and reads only the status. Its second release fails in one of two services.
# Right: that call fails, and both services return. A misspelled parent fails the removal of a preview, too.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1
must orc api enable
token=$(orc token create pipeline --role shop=deployer 2>/dev/null) || missing "no token can be made"
orc api ca >"$work/ca.pem" || missing "the CA is not printed"
call() { # METHOD JSON
  on client curl -s --cacert "$work/ca.pem" --noproxy '*' -m 70 -H "authorization: Bearer $token" -o "$work/answer" \
    -w '%{http_code}' "https://10.99.0.1:4603/v1/Api/$1" -d "$2"
}
deploy() { # RELEASE COMMAND
  local file="services: {web: {$base, command: ['$2', '9999']}, worker: {$idle, environment: {RELEASE: '$1'}}}"
  call ApplyCompose "$(jq -n --arg file "$file" '{stack: "shop", compose: $file, wait: true}')"
}
within 30 '[ "$(call ListServices "{\"stack\": \"shop\"}")" = 200 ]' || missing "the HTTP API does not answer"
[ "$(deploy 1 sleep)" = 200 ] || wrong "a good release fails: $(one_line <"$work/answer")"
proved
[ "$(deploy 2 false)" = 424 ] || wrong "a failed release has another status: $(one_line <"$work/answer")"
holds '.verdict.message | contains("whole apply")' <"$work/answer" || wrong "the verdict is $(one_line <"$work/answer")"
within 30 "inside shop/worker env | grep RELEASE=1" || wrong "the worker stays at the failed release"
as_before orc preview rm --force --name shop gone
orc preview rm --force --name shpo gone 2>/dev/null && wrong "the removal accepts a misspelled parent"
right "each failure is one for the script"
