#!/usr/bin/env bash
# Compiles the dashboard into the files that orcd embeds. The build of Orchestrator.Web calls it.
set -euo pipefail
cd "$(dirname "$0")/.."
source=src/Orchestrator.Web/Dashboard
target=src/Orchestrator.Web/obj/dashboard
scripts/npm.sh
rm -rf "$target"
node_modules/.bin/esbuild "$source/main.tsx" --bundle --splitting --minify --format=esm --log-level=warning \
  --outdir="$target"
for package in $(node -p 'Object.keys(require("./package.json").dependencies).join(" ")'); do
  printf '%s\n\n%s\n\n\n' "$package" "$(cat "node_modules/$package/LICENSE")"
done >"$target/licenses.txt"
cp "$source"/{icon.svg,index.html} "$target"
