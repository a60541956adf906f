#!/usr/bin/env bash
# Compiles the dashboard into the files that orcd embeds. The build of Orchestrator.Web calls it.
set -euo pipefail
cd "$(dirname "$0")/.."
source=src/Orchestrator.Web/Dashboard
target=src/Orchestrator.Web/obj/dashboard
scripts/npm.sh
rm -rf "$target"
inputs=$target.json
node_modules/.bin/esbuild "$source/main.tsx" --bundle --splitting --minify --format=esm --log-level=warning \
  --loader:.yaml=text --loader:.yml=text --metafile=$inputs --outdir="$target"
# The list of inputs also has the packages that only other packages use.
packages=$(grep -oP '"\K(node_modules/(@[^/"]+/)?[^/"]+/)+' $inputs | sort -u)
for package in $packages; do
  license=$(cat "$package"LICENSE*)
  printf '%s\n\n%s\n\n\n' "$(sed 's|.*node_modules/||; s|/$||' <<<"$package")" "$license"
done >"$target/licenses.txt"
cp "$source"/{icon.svg,index.html} "$target"
