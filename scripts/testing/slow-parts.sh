# Sourced by test.sh: the slow parts, which use the programs as they ship. A failed part does not end the run.
parts=(shipped cluster manual examples recipes store search data weather peers release arm nftables)
declare -A budgets=([shipped]=360 [cluster]=1200 [store]=720 [search]=240 [data]=1500 [peers]=720 [release]=1080
  [manual]=600 [examples]=1200 [recipes]=780 [weather]=1320 [arm]=3600 [nftables]=600)

# Runs the tests that are marked for a part, in whichever project they are.
marked() { # PART
  local project
  for project in $(grep -rlF --include='*.cs' "Slow(Part.${1^})" tests integration | cut -d/ -f1,2 | sort -u); do
    suite "$project" -trait "Part=$1"
  done
}

part_shipped() { short integration/Orchestrator.Integration; marked shipped; }
part_cluster() { marked cluster; }
part_manual() { marked manual; }
part_examples() { marked examples; }
part_recipes() { marked recipes; }
part_store() { marked store; }
part_data() { marked data; }
part_weather() { marked weather; }
part_peers() { ORC_LAUNCHES=${ORC_LAUNCHES:-300} marked peers; }
part_release() { marked release; emulated_machines; }
part_arm() { suite_seconds=9900 marked arm; }

# CI's tests of networks and of the cluster run again, with the oldest libnftables that we support.
part_nftables() {
  local around=scripts/tools/old-nftables.sh
  short tests/Orchestrator.Node.Tests -namespace Orchestrator.Tests.Engine.Networks \
    -namespace Orchestrator.Tests.Agent.Endpoints -namespace Orchestrator.Tests.Agent.Networking \
    -namespace Orchestrator.Tests.Agent.Egress
  short integration/Orchestrator.Integration
}

part_search() {
  local project classes
  marked search
  for project in tests/*.Tests; do
    mapfile -t classes < <(grep -rlF --include='*Tests.cs' --exclude=SeedsTests.cs '.Seeded()' "$project" |
      as_class_options)
    [ ${#classes[@]} -eq 0 ] || ORC_SEARCH=1 suite "$project" "${classes[@]}"
  done
}

emulated_machines() {
  local log=$results/emulated-machines.log
  scripts/testing/test-v2.sh 2>&1 | tee $log
  grep '^not ok' $log >>"$work/failures"
  if [[ $(grep '^version 2:' $log) =~ ([0-9]+)\ passed,\ ([0-9]+)\ failed ]]; then
    count "${BASH_REMATCH[1]}" "${BASH_REMATCH[2]}"
  else
    fail "the emulated machines have ended without a summary"
  fi
}

fetch_for_parts() {
  local part
  fetch_tools || return
  for part in "${chosen[@]}"; do
    case $part in
      shipped) scripts/setup.sh peers ;;
      cluster | manual) scripts/setup.sh peers && scripts/images.sh debian postgres mariadb nginx flask &&
        scripts/conda.sh vault ;;
      examples) scripts/setup.sh peers demo &&
        scripts/images.sh postgres postgres17 python redis patroni wordpress mariadb prometheus ;;
      recipes) scripts/setup.sh peers recipes && scripts/images.sh postgres postgres17 nginx prometheus recipes &&
        scripts/conda.sh ;;
      data) scripts/setup.sh peers && scripts/images.sh postgres ;;
      peers) scripts/setup.sh peers && scripts/conda.sh && scripts/docker-peer.sh >/dev/null ;;
      arm) scripts/setup.sh arm64 machines && scripts/images.sh server && scripts/tools/arm64-image.sh >/dev/null ;;
      release) scripts/setup.sh v2 machines peers && scripts/images.sh guest storage server worker &&
        scripts/images.sh dnf guarded && scripts/conda.sh && scripts/conda.sh release &&
        scripts/images.sh nginx postgres tutorial && scripts/tools/release.sh last --single-files >/dev/null ;;
    esac || return
  done
}
publish_as_shipped() {
  compile && quietly scripts/publish.sh || return
  [[ " ${chosen[*]} " != *" arm "* ]] || quietly scripts/publish.sh --for arm64
}

run_parts() { # [PART...]
  local part names=$* suite_seconds=3000
  [ -n "$names" ] || names=$(scripts/testing/changed-parts.sh "${SINCE:-HEAD}") || exit 2
  [ -n "$names" ] || { echo "test: no change since ${SINCE:-HEAD} concerns a slow part; see SINCE and PART"; exit; }
  read -ra chosen <<<"$names"
  for part in "${chosen[@]}"; do
    [ -n "${budgets[$part]:-}" ] || { echo "test: unknown part $part; expected: ${parts[*]}" >&2; exit 2; }
  done
  echo "== slow parts: $names"
  export ORC_BIN=$PWD/out/bin
  step "programs as they ship" 720 together fetch_for_parts publish_as_shipped || return
  for part in "${chosen[@]}"; do step "part $part" "${budgets[$part]}" "part_$part"; done
}
