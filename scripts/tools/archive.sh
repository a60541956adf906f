#!/usr/bin/env bash
# Writes a directory as the archive of an image with one uncompressed layer, as `docker save` does.
#   archive.sh DIRECTORY NAME ARCHIVE
set -euo pipefail
root=${1:?usage: archive.sh DIRECTORY NAME ARCHIVE}
name=$2
archive=$3
work=$(mktemp -d "$archive.XXXX")
trap 'rm -rf "$work"' EXIT

case $(uname -m) in x86_64) machine=amd64 ;; aarch64) machine=arm64 ;; *) machine=$(uname -m) ;; esac
tar -C "$root" --sort=name -cf "$work/layer.tar" .
digest=$(sha256sum "$work/layer.tar" | cut -d' ' -f1)
cat >"$work/config.json" <<EOF
{"architecture": "$machine", "os": "linux", "config": {"Cmd": ["sh"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$digest"]}}
EOF
echo "[{\"Config\": \"config.json\", \"RepoTags\": [\"$name\"], \"Layers\": [\"layer.tar\"]}]" >"$work/manifest.json"
tar -C "$work" -cf "$archive" manifest.json config.json layer.tar
