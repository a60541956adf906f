#!/usr/bin/env bash
# Installs the packages of package-lock.json, unless they are there. It runs none of their scripts.
set -euo pipefail
cd "$(dirname "$0")/.."
exec 9<package-lock.json
flock 9
! cmp -s package-lock.json node_modules/.installed || exit 0
command -v npm >/dev/null || { echo "npm: Node.js 18 or later is needed; run scripts/setup.sh as root" >&2; exit 1; }
npm ci --ignore-scripts --no-audit --no-fund --no-update-notifier --loglevel=error >/dev/null
cp package-lock.json node_modules/.installed
