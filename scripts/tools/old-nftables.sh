#!/usr/bin/env bash
# Runs a command with nftables 0.9.8 of Debian 11, which stands in for the older versions of other distributions. Its
# files cover those of this machine only in a mount namespace.
#   old-nftables.sh COMMAND...
set -euo pipefail
[ "${1:-}" = --inside ] || exec unshare --mount --propagation private "$0" --inside "$@"
. "$(dirname "$0")/../debian.sh"
old=$(unpacked bullseye "$native" libnftables1 nftables libnftnl11)
for file in /usr/sbin/nft "/usr/lib/$(triplet_of "$native")"/{libnftables.so.1,libnftnl.so.11}; do
  mount --bind "$old$file" "$file"
done
[[ $(/usr/sbin/nft --version) = *v0.9.8* ]] || { echo "old-nftables: nft has another version" >&2; exit 1; }
exec "${@:2}"
