# To be sourced: the names of architectures, and Debian's packages of other releases and architectures.
case $(uname -m) in x86_64) native=amd64 ;; aarch64) native=arm64 ;; *) native=$(uname -m) ;; esac

triplet_of() { # ARCHITECTURE
  case $1 in
    amd64) echo x86_64-linux-gnu ;;
    arm64) echo aarch64-linux-gnu ;;
    *) echo "the architecture $1 is not supported; expected amd64 or arm64" >&2; return 2 ;;
  esac
}

runtime_of() { echo "linux-${1/amd64/x64}"; } # ARCHITECTURE

# Runs a program of apt with lists of its own, so that the machine's settings stay as they are.
other_apt() { # RELEASE ARCHITECTURE PROGRAM ARGUMENT...
  local state=$debian_cache/apt-$1-$2 keys=/usr/share/keyrings/debian-archive-keyring.gpg
  local settings=(-o "Dir::State=$state" -o "Dir::Cache=$state" -o Dir::State::status=/dev/null -o APT::Sandbox::User=
    -o "Dir::Etc::SourceList=$state/sources.list" -o Dir::Etc::SourceParts=/dev/null -o "APT::Architecture=$2"
    -o "APT::Architectures=$2" -o Acquire::Languages=none)
  if [ -z "$(find "$state/updated" -mtime -1 2>/dev/null)" ]; then
    mkdir -p "$state/lists/partial"
    echo "deb [arch=$2 signed-by=$keys] http://deb.debian.org/debian $1 main" >"$state/sources.list"
    apt-get "${settings[@]}" -qq --error-on=any update >&2 && touch "$state/updated" || return
  fi
  "$3" "${settings[@]}" "${@:4}"
}

# Prints a directory with the files of packages, which are not installed. They are fetched once.
unpacked() { # RELEASE ARCHITECTURE PACKAGE...
  local tree=$debian_cache/$3-$1-$2 file
  if [ ! -d "$tree" ]; then
    rm -rf "$tree.new"
    mkdir -p "$tree.new"
    (cd "$tree.new" && other_apt "$1" "$2" apt-get -qq download "${@:3}" >&2) || return
    for file in "$tree.new"/*.deb; do dpkg -x "$file" "$tree.new" && rm "$file" || return; done
    mv "$tree.new" "$tree"
  fi
  echo "$tree"
}

debian_cache=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)/.cache/debian
