#!/usr/bin/env bash
# Makes a release for tests in DIR/www, with new keys in DIR. It compiles nothing, and has stand-ins for the manual and
# for orc on macOS.
#   trial-release.sh DIR ADDRESS PROGRAMS...
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)
mkdir -p "$1"/{site,clients}
cd "$1"
export GNUPGHOME=$PWD/gnupg
mkdir -m 700 "$GNUPGHOME"
trap 'gpgconf --kill gpg-agent' EXIT
openssl ecparam -name prime256v1 -genkey -noout -out signing.pem
gpg --batch --quiet --passphrase '' --quick-generate-key Trial rsa2048 sign never 2>/dev/null
gpg --armor --export-secret-keys >openpgp.asc
echo manual >site/index.html
echo components >components.txt
printf '#!/bin/sh\necho orc for macOS\n' >clients/macos-arm64
SIGNING_KEY=$PWD/signing.pem OPENPGP_KEY=$PWD/openpgp.asc RELEASES_ADDRESS=$2 PROGRAMS=${*:3} RELEASE=$PWD/www \
  SITE=$PWD/site CLIENTS=$PWD/clients COMPONENTS=$PWD/components.txt COMPRESS=fast \
    "$root/scripts/releasing/make-release.sh"
