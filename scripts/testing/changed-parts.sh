#!/usr/bin/env bash
# Prints the slow parts that the changes since a commit concern. Changes that are not committed count, too.
#   changed-parts.sh COMMIT
set -euo pipefail
. "$(dirname "$0")/../releases.sh"
git rev-parse --verify --quiet "$1^{commit}" >/dev/null || { echo "SINCE=$1: there is no such commit" >&2; exit 2; }

marks_in() { grep -rhosE --include='*.cs' 'Slow\(Part\.\w+' "$1" | cut -d. -f2 | tr A-Z a-z || true; } # PATH

# A file that no rule names concerns all parts, so a new project is never left out.
parts_of() { # FILE
  case ${1/Orchestrator./} in
    docs/tutorial.md | docs/operating/recovery.md) echo release ;;
    docs/reference/isolation.md | src/Model/Isolating/Level*) echo cluster peers ;;
    docs/recipes/* | integration/recipes/*) echo recipes ;;
    README.md | docs/*) echo manual ;;
    manifests/*) echo shipped manual examples recipes ;;
    integration/examples/*) echo examples recipes ;;
    *.md | site/* | bench/* | tests/Lint/*) ;;
    src/*.csproj) echo shipped release ;;
    src/*/Standbys/* | src/*/Volumes/*) echo shipped search data cluster peers release ;;
    src/Protos/* | src/Daemon/*) echo shipped cluster release ;;
    src/Cli/Upgrading/* | src/Control/Upgrading/* | src/Upgrading/* | deploy/* | tests/cgroup-v2/*) echo release ;;
    src/*/Doctor/*Firewall*) echo shipped cluster release ;;
    src/Cli/Setup/* | src/Setup/*) echo release ;;
    src/Cli/Migrating/* | src/DockerSpecs/*) echo shipped cluster peers ;;
    src/Control/Alerts/* | src/Control/History/* | src/Control/Users/*) echo shipped cluster ;;
    src/Web/* | src/Control/Web/*) echo shipped cluster ;;
    integration/web/* | package*.json) echo shipped cluster ;;
    src/Cli/* | src/Compose/* | src/Display/* | src/Units/*) echo shipped cluster ;;
    src/Control/Store/* | src/Backups/*) echo store cluster release ;;
    src/Control/Backups/*) echo cluster peers release ;;
    src/Http/* | src/Passwords/*) echo cluster peers recipes ;;
    src/Model/Changes/* | src/Model/State/* | src/Model/*Changes.cs) echo search cluster release ;;
    src/Transport/* | src/Model/Fencing/* | src/Control/Dispatching/* | src/Control/Nodes/* | src/Agent/Session/*)
      echo shipped search data cluster weather ;;
    integration/Link/*) echo weather ;;
    integration/LoopFaults/*) ;;
    src/Model/* | src/Control/*) echo search cluster ;;
    src/Agent/Endpoints/* | src/Engine/Networks/* | src/Linux/Nftables.cs) echo shipped search cluster peers nftables ;;
    src/Agent/Egress/*) echo shipped cluster release nftables ;;
    src/Linux/Abi/* | src/Linux/Arm64/* | src/Oci/Runtime/Seccomp/* | */arm64-*) echo shipped peers arm ;;
    src/Agent/Sources/*) echo shipped cluster peers ;;
    src/Agent/*) echo shipped search cluster ;;
    src/DockerApi/* | integration/docker/*) echo shipped peers ;;
    src/Oci/* | src/Dockerfiles/* | src/Engine/* | src/Registry/*) echo shipped peers cluster ;;
    src/Runtime/* | src/Keeping/* | src/Linux/*) echo shipped peers release ;;
    tests/StoreHost/*) echo store ;;
    *Tests.cs) marks_in "$1" ;;
    tests/Testing/*) echo shipped cluster store search data peers release ;;
    tests/*/* | integration/*/*.cs) marks_in "$(cut -d/ -f1,2 <<<"$1")" ;;
    *) echo shipped cluster examples recipes store search data weather peers release arm nftables ;;
  esac
}

# The examples of the manual run on a cluster, so what concerns that part concerns them, too.
with_manual() { sed 's/cluster/& manual/'; }

changed_files "$1" | while read -r file; do parts_of "$file"; done | with_manual | tr ' ' '\n' | sort -u | xargs
