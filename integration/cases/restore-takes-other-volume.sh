#!/usr/bin/env bash
# A service has uploads and orders in two volumes, and both have the default schedule. A script restores the uploads.
# Right: the uploads return, and the orders since the backup stay.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
cluster 1
apply <<<"services: {web: {$idle, volumes: ['uploads:/uploads', 'orders:/orders']}}
volumes: {uploads: , orders: }"
must inside shop/web 'echo picture >/uploads/logo; echo first >/orders/list'
must schedule shop_orders
must schedule shop_uploads
must inside shop/web 'rm /uploads/logo; echo second >>/orders/list'
orc volume backup restore shop_uploads --stop >/dev/null 2>&1 && wrong "the script has not had to choose"
as_before orc volume backup restore shop_uploads --alone --stop
within 40 "inside shop/web true" || missing "the service does not return"
[ "$(inside shop/web 'cat /uploads/logo')" = picture ] || wrong "the uploads are not restored"
orders=$(inside shop/web 'echo $(cat /orders/list)') || missing "the service does not answer"
[ "$orders" = "first second" ] && right "only the named volume was restored"
wrong "the restore of shop_uploads has ended with 0, and has also taken the newest order out of shop_orders"
