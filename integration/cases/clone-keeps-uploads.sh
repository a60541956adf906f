#!/usr/bin/env bash
# A laptop sends a site with its uploads before the first commit. A CI job applies a shallow clone of a later commit.
# Right: the uploads stay until the laptop deletes them, and a file that the commit has removed is gone.
# shellcheck source=integration/cases/lib.sh
. "$(dirname "$0")/lib.sh"
need git
cluster 1
git() { laptop git -c user.name=ann -c user.email=ann@example.com "$@"; }
files() { inside shop/web 'echo /public/*'; }
own=$project
laptop sh -c 'mkdir public; echo "*.jpg" >.gitignore; cd public; touch index.html old.html upload.jpg'
apply <<<"name: shop
services: {web: {$idle, volumes: ['./public:/public']}}"
must git init
must git add compose.yaml .gitignore public
must git commit -m "Add the site"
must orc apply
must git rm public/old.html
must git commit -m "Remove a page"
enter /home/ann/ci
must git clone --depth 1 "file://$own" job
project+=/job
said=$(orc apply --timeout 80s 2>&1) || wrong "the job stops: $(errors)"
[ "$(files)" = "/public/index.html /public/upload.jpg" ] || wrong "the job leaves $(files)"
project=$own
laptop sh -c 'rm public/upload.jpg'
must orc apply --timeout 80s
[ "$(files)" = /public/index.html ] || wrong "the laptop leaves $(files)"
right "only its own checkout has removed the upload"
