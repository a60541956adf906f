#!/usr/bin/env bash
# Runs the conformance tests of the container runtime on an emulated arm64 machine.
#   arm64-runtime.sh DIR 4k|16k [OPTION OF XUNIT...]
set -euo pipefail
. "$(dirname "$0")/nspawn.sh"
. "$root/integration/arm64-machine.sh"

add_tests() { # TREE
  mkdir "$1/project"
  cp -r "$root/out/conformance-arm64" "$1/project/tests"
  cp "$root"/{Orchestrator.sln,out/bin-arm64/orc-runtime} "$1/project/"
}

# The tests are compiled to machine code, because the JIT compiler is very slow in the emulator.
[ -n "${BUILT:-}" ] || {
  "$root/scripts/publish.sh" --for arm64 orc-runtime
  dotnet publish "$root/tests/Orchestrator.Conformance" -c Release -r linux-arm64 --self-contained \
    -p:PublishReadyToRun=true -o "$root/out/conformance-arm64" -v quiet -nologo
}
lab net 0 0
make_laptop
start_arm "$2" add_tests
[ "$(on 9 'uname -m; getconf PAGESIZE' | xargs)" = "aarch64 $((${2%k} * 1024))" ] || fail "this is another machine"
# The runs with runc check only the tests themselves, and take most of the time.
on 9 "ORC_RUNTIME=/project/orc-runtime ORC_WITHOUT_RUNC=1 \
  DOTNET_EnableWriteXorExecute=0 /project/tests/Orchestrator.Conformance -noLogo -noColor -trait- 'Part=*' ${*:3}"
