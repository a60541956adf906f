#!/usr/bin/env bash
# Unpacks Debian 13's criu into .cache/criu, and prints that directory. Debian 12's criu fails on new kernels.
# The script bin/criu runs the program with Debian 13's libraries.
set -euo pipefail
cd "$(dirname "$0")/../.."
mkdir -p .cache
criu=$(realpath .cache)/criu
if [ ! -e "$criu/bin/criu" ]; then
  echo "fetching Debian 13's criu (once, cached in .cache/criu)" >&2
  rm -rf "$criu" "$criu.new"
  mkdir -p "$criu.new/bin"
  mmdebstrap --quiet --variant=extract --include=criu trixie "$criu.new/root" >&2
  mv "$criu.new/root/usr/lib/x86_64-linux-gnu" "$criu.new/lib"
  mv "$criu.new/root/usr/sbin/criu" "$criu.new/lib/criu-program"
  rm -rf "$criu.new/root"
  cat >"$criu.new/bin/criu" <<'EOF'
#!/bin/sh
lib=${0%/*}/../lib
exec "$lib/ld-linux-x86-64.so.2" --library-path "$lib" "$lib/criu-program" "$@"
EOF
  chmod 755 "$criu.new/bin/criu"
  mv "$criu.new" "$criu"
fi
echo "$criu"
