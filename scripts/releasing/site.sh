#!/usr/bin/env bash
# Makes the manual as a site, in out/site. A link without a file or a heading fails it.
set -euo pipefail
cd "$(dirname "$0")/../../site"
export PYTHONDONTWRITEBYTECODE=1
said=$(/usr/bin/python3 -m unittest 2>&1) || { echo "$said" >&2; exit 1; }
said=$(/usr/bin/python3 -m mkdocs build 2>&1) || { echo "$said" >&2; rm -rf ../out/site; exit 1; }
echo out/site/index.html
