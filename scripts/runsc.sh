#!/usr/bin/env bash
# Unpacks Debian 13's runsc into .cache/runsc, and prints that directory. With Debian 12's, downloads fail.
set -euo pipefail
. "$(dirname "$0")/debian.sh"
tree=$(unpacked trixie "$native" runsc)
ln -sfnr "$tree/usr/bin" "$debian_cache/../runsc"
echo "$tree/usr/bin"
